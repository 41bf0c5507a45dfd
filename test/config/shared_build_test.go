package config

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// A maintainer makes a release. A colleague, who has neither Go nor a clone, installs it and upgrades an etcd.
// The nodes pull the images that the release has pushed, and nothing else.
func TestAColleagueInstallsAReleaseWithoutGoAndRollsAnEtcd(t *testing.T) {
	if !shared.OnNodes() {
		t.Skip("the nodes of this cluster cannot pull from a test's registry")
	}
	registry, stop, err := shared.StartRegistry(t.Context())
	must(t, err)
	defer stop()
	u := newUser(t)
	u.profile += fmt.Sprintf("VERSION=v0.1.0-team.1 REGISTRY=%s/etcdroll NAMESPACE=%s\n", registry, readmeNamespace)
	u.removesReadmeNamespaceAtTheEnd()
	u.types(blocks.Text(t, "create-sample"))

	releaseFromACopy(u)
	leaveGoAndTheCheckout(u)
	installTheNpmPackage(u)

	install := strings.Replace(blocks.Text(t, "install-shared-build"), "linux_amd64", "linux_"+runtime.GOARCH, 1)
	u.types(helmWithoutTLS + install)
	u.reads(u.types("kubectl etcdroll --version"), "v0.1.0-team.1")
	images := u.types("kubectl get pods -n etcd --selector=app.kubernetes.io/part-of=etcdroll -o jsonpath='{..image}'")
	for _, program := range []string{"trigger", "roll-fn"} {
		u.reads(images, strings.TrimSpace(u.types("grep /"+program+": images.txt")))
	}

	u.types(blocks.Text(t, "adopt-sample"))
	u.types("kubectl etcdroll wait etcd -n etcd --timeout=5m")
	watch, err := observer.Start(t.Context(), shared.Client, readmeNamespace, "etcd")
	must(t, err)
	defer watch.Stop()
	begin := watch.Mark()
	u.types(blocks.Text(t, "set-image-and-wait"))
	if n := countUpdated(watch.View()); n != 3 {
		t.Errorf("%d pods were updated when the wait ended", n)
	}
	report, err := watch.Report(begin)
	must(t, err)
	if report.MaxPodsDown > 1 {
		t.Errorf("%d pods were down at the same time", report.MaxPodsDown)
	}
}

// helmWithoutTLS is for commands of Helm that pull from the test's registry.
const helmWithoutTLS = "helm() { command helm \"$@\" --plain-http; }\n"

// releaseFromACopy makes the release in a repository of its own, which has no remote. It keeps only the files of the
// release, in ~/downloads. The placeholder for npm is the matter of TestARelease in tools/release.
func releaseFromACopy(u *user) {
	u.Helper()
	npm := httptest.NewServer(http.HandlerFunc(acceptAnyPackage))
	defer npm.Close()
	// The nodes have no internet access, so npm takes all packages from the cache that make npm-modules has filled.
	cache, err := shared.Shell(u.ctx, "npm config get cache 2>/dev/null")
	must(u.T, err)
	u.types(fmt.Sprintf(`printf '%%s\n' 'cache=%s' prefer-offline=true fetch-retries=0 update-notifier=false \
		'%s/:_authToken=any' > ~/.npmrc`, strings.TrimSpace(cache), strings.TrimPrefix(npm.URL, "http:")))

	settings := fmt.Sprintf("export PLATFORMS=linux/%[1]s KREW_PLATFORMS=linux_%[1]s NPM_REGISTRY=%s\n", runtime.GOARCH, npm.URL)
	u.types(settings + `mkdir ~/copy
git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -cf - -T - | tar -xf - -C ~/copy --no-same-owner
cd ~/copy
sed -i "0,/^## .*/s//## $VERSION/" CHANGELOG.md
git init --quiet
git add --all
git -c user.name=maintainer -c user.email=maintainer@example.com commit --quiet --message "Release $VERSION"
git tag "$VERSION"
unset MAKEFLAGS DIST
` + blocks.Text(u, "share-build") + `
mv dist/release ~/downloads
mkdir ~/project
cp pulumi/package.json pulumi/package-lock.json ~/project
cd
rm -rf ~/copy`)
}

// acceptAnyPackage is an npm registry that has no package yet.
func acceptAnyPackage(w http.ResponseWriter, req *http.Request) {
	_, _ = io.Copy(io.Discard, req.Body)
	if req.Method != http.MethodPut {
		w.WriteHeader(http.StatusNotFound)
	}
	_, _ = io.WriteString(w, "{}")
}

// leaveGoAndTheCheckout moves the user to ~/downloads, with only a few programs in the PATH.
func leaveGoAndTheCheckout(u *user) {
	u.Helper()
	u.types(`for program in kubectl tar gzip grep diff node npm; do ln -s "$(command -v $program)" ~/bin/; done`)
	u.checkout = strings.TrimSpace(u.types("echo ~/downloads"))
	u.profile += "PATH=$HOME/bin\n"
	const commandNotFound = 127
	u.typesAndGets(commandNotFound, "go version")
}

// installTheNpmPackage adds the tarball to a project whose lock file has our versions of Pulumi's SDKs, because only
// those are in npm's cache. To resolve the peer dependencies again, npm would need the registry.
func installTheNpmPackage(u *user) {
	u.Helper()
	u.types(helmWithoutTLS + `cd ~/project
npm pkg set name=project
npm install --offline --legacy-peer-deps --ignore-scripts --no-audit --no-fund ~/downloads/etcdroll-pulumi-*.tgz
node -e 'assert.equal(typeof require("@etcdroll/pulumi").Etcdroll, "function")'
helm pull "oci://$REGISTRY/charts/etcdroll" --version "${VERSION#v}" --untar
diff -r etcdroll node_modules/@etcdroll/pulumi/dist/chart`)
}
