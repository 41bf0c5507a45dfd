package pulumi

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
)

// envProjects names a folder with an npm project. The process that starts the cluster fills it, because it has internet access.
const envProjects = "ETCDROLL_NPM_PROJECTS"

// installPackages installs our package as users do. The project "example" is examples/pulumi with the tarball. The project "oldest" has the
// oldest SDKs that we support, and the last commit through a git URL. The project "guide" has the newest SDKs, as a reader of
// docs/pulumi.md gets them. The folder "released" has the package of the last release.
const installPackages = `root=$1 dir=$2
npm() { command npm --no-audit --no-fund --prefer-offline --loglevel=error "$@"; }
if [ "$3" = true ]; then
  (cd "$root/pulumi" && npm pack --pack-destination "$dir")
  mkdir "$dir/example" && cd "$dir/example" && cp "$root"/examples/pulumi/*.* .
  npm install ../etcdroll-pulumi-*.tgz
else
  mkdir "$dir/oldest" && cd "$dir/oldest" && echo '{}' > package.json
  npm install @pulumi/pulumi@3.182.0 @pulumi/kubernetes@4.24.1 "git+file://$root"
  mkdir "$dir/guide" && cd "$dir/guide" && echo '{}' > package.json
  npm install @pulumi/pulumi @pulumi/kubernetes "git+file://$root"
  mkdir "$dir/released" && cd "$dir/released"
  git -C "$root" archive "$4" pulumi deploy/charts > source.tar || { echo 'In a shallow clone, run: git fetch --unshallow' >&2; exit 1; }
  tar -xf source.tar
  cd pulumi && ln -s "$root/pulumi/node_modules" . && npm run build
fi`

// installProjects returns a function that removes the projects.
func installProjects(ctx context.Context, example bool) (func(), error) {
	dir, err := os.MkdirTemp("", "etcdroll-npm-")
	if err != nil {
		return nil, err
	}
	remove := func() { _ = os.RemoveAll(dir) }
	root := filepath.Dir(pulumi.packages)
	if _, err := output(ctx, dir, "sh", "-ec", installPackages, "sh", root, dir, strconv.FormatBool(example), lastReleased); err != nil {
		remove()
		return nil, err
	}
	return remove, os.Setenv(envProjects, dir)
}

// useOldestPackages replaces the packages of this checkout with those of the project "oldest".
func (p *project) useOldestPackages() {
	p.Helper()
	must(p.T, os.RemoveAll(filepath.Join(p.dir, "node_modules")))
	p.link("node_modules", filepath.Join(os.Getenv(envProjects), "oldest", "node_modules"))
}

const lastReleased = "e249b329"

func releasedPackage() string {
	return filepath.Join(os.Getenv(envProjects), "released", "pulumi")
}

// usePackage replaces our package, and keeps the SDKs.
func (p *project) usePackage(dir string) {
	p.Helper()
	const link = "node_modules/@etcdroll/pulumi"
	must(p.T, os.Remove(filepath.Join(p.dir, link)))
	p.link(link, dir)
}
