package charts

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

var keepLogs = flag.Bool("keep", false, "keep the scratch directory with all logs, also after success")

var shared *cluster.Cluster

func TestMain(m *testing.M) {
	flag.Parse()
	os.Exit(cluster.RunOnNodes(m, os.Stderr, *keepLogs, func(c *cluster.Cluster) { shared = c }, "helm"))
}

// prepare builds the plugin, and loads all images into the nodes.
func prepare(t *testing.T) {
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	must(t, product.LoadImages(t.Context(), shared))
	_, err := product.Build(t.Context(), bin(), "kubectl-etcdroll")
	must(t, err)
	must(t, shared.LoadBitnamiImages(t.Context(), "docker.io/bitnami/etcd:3.6.16-debian-12-r0", "docker.io/bitnamilegacy/etcd:3.6.16-debian-12-r0"))
	oldEtcd, newEtcd := etcdFile(t, "v3.6.16"), etcdFile(t, "v3.7.3")
	must(t, shared.NodesCommand(t.Context(), "load",
		"registry.example/etcd:v3.6.16="+oldEtcd+scripts(t),
		"registry.example/etcd:v3.7.3="+newEtcd+scripts(t)))
}

func bin() string { return filepath.Join(shared.Dir, "bin") }

// etcdFile builds a version of etcd, and returns it as the command "nodes load" expects a file:
// NAME:FILE.
func etcdFile(t *testing.T, version string) string {
	program, err := cluster.BuildProgram(t.Context(), "etcd-"+version)
	must(t, err)
	return "etcd:" + program
}

// scripts returns more files for an image, as the command "nodes load" expects them: ",NAME:FILE"
// for each. These are the scripts of testdata/image, and the shell with its libraries from this
// machine.
func scripts(t *testing.T) string {
	folder, err := filepath.Abs("testdata/image")
	must(t, err)
	list := fmt.Sprintf(",/init.sh:%[1]s/init.sh,/var/etcd/bin/bootstrap.sh:%[1]s/bootstrap.sh,/bin/sh:/bin/sh", folder)
	libraries, err := exec.CommandContext(t.Context(), "ldd", "/bin/sh").Output()
	must(t, err)
	for _, file := range regexp.MustCompile(`/\S+`).FindAllString(string(libraries), -1) {
		list += "," + file + ":" + file
	}
	return list
}

// run runs a command of the documents in a shell. In place of make install, which test/config runs, it installs the
// images that the nodes have: a build for each chart would starve the members of the others. It has only
// the protections that judge a template: rehearsals and Services.
func run(ctx context.Context, command string) (string, error) {
	if namespace, installs := strings.CutPrefix(command, "make install NAMESPACE="); installs {
		helm, err := cluster.BuildProgram(ctx, "helm")
		if err != nil {
			return "", err
		}
		command = helm + " upgrade --install etcdroll deploy/charts/etcdroll --namespace " + namespace +
			" --set recommended=false,jobs=true,repairPods=false"
	}
	return shared.Shell(ctx, command, bin())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
