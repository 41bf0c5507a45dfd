// Package controllers lets the real Argo CD and Flux install etcdroll and deploy an etcd from Git, with the files of
// config/gitops. Their controllers run as processes beside the nodes. After `make test-argocd-flux` has prepared them,
// you can try a case of your own:
//
//	go test ./test/gitops/controllers -v -timeout 30m -script /path/to/case.sh
//
// The script runs once for each tool, in place of the changes, when etcd is healthy. It gets TOOL, NAMESPACE (of etcd),
// FLEET (the Git repository with etcd/etcd.yaml), and REFRESH (a command that makes the tool fetch your commits).
package controllers

import (
	"context"
	"flag"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/child"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

const (
	root = "../../../"
	// patience is far below the timeout and the interval of Flux's recipe, so that waiting for those fails a test.
	patience = 5 * time.Minute
)

var (
	keepLogs = flag.Bool("keep", false, "keep the scratch directory with all logs, also after success")
	script   = flag.String("script", "", "absolute path of a bash script that runs in place of the changes")

	shared *cluster.Cluster
)

func TestMain(m *testing.M) {
	flag.Parse()
	os.Exit(cluster.RunOnNodes(m, os.Stderr, *keepLogs, func(c *cluster.Cluster) { shared = c }))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// shell runs commands in the top directory, with the plugin that product.LoadImages has built.
func shell(commands string) (string, error) {
	return shared.Shell(context.Background(), commands, filepath.Join(shared.Dir, "shipped"))
}

func run(t *testing.T, commands string) string {
	t.Helper()
	out, err := shell(commands)
	if err != nil {
		t.Fatalf("%s: %v\n%s", commands, err, out)
	}
	return strings.TrimSpace(out)
}

func apply(t *testing.T, manifests string) {
	t.Helper()
	_, err := shared.Kubectl(t.Context(), []byte(manifests), "apply", "--server-side", "-f", "-")
	must(t, err)
}

func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !done(); time.Sleep(500 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("not within %s: %s", patience, what)
		}
	}
}

// edited returns a file with replacements, which are pairs of an old text and a new one. Each old text must occur.
func edited(t *testing.T, file string, replacements ...string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	for i := 0; i < len(replacements); i += 2 {
		if !strings.Contains(string(text), replacements[i]) {
			t.Fatalf("%s lacks %q", file, replacements[i])
		}
	}
	return strings.NewReplacer(replacements...).Replace(string(text))
}

func freeAddress(t *testing.T) (address, port string) {
	t.Helper()
	address, err := product.FreeAddress()
	must(t, err)
	return address, address[strings.LastIndex(address, ":")+1:]
}

// toolAccount is the ServiceAccount of a tool. It may do everything, as in the tools' own manifests.
const toolAccount = "controller"

// launcher starts the programs of one tool.
type launcher struct {
	bin string
	env []string
}

// newLauncher creates the CRDs, the namespace and the account of a tool.
func newLauncher(t *testing.T, tool, namespace string, env ...string) launcher {
	t.Helper()
	find := exec.CommandContext(t.Context(), "../build/tools.sh", tool)
	find.Stderr = os.Stderr
	out, err := find.Output()
	if err != nil {
		t.Fatalf("%v. The nodes have no internet access, so run test/gitops/build/tools.sh first", err)
	}
	dir := strings.TrimSpace(string(out))
	run(t, "CRDS='"+dir+"/crds' NS="+namespace+" ACCOUNT="+toolAccount+`
		kubectl create -f "$CRDS"
		kubectl create namespace $NS
		kubectl create serviceaccount $ACCOUNT -n $NS
		kubectl create clusterrolebinding $NS --clusterrole=cluster-admin --serviceaccount=$NS:$ACCOUNT
		kubectl wait --for=condition=Established -f "$CRDS"`)
	kubeconfig, err := shared.ServiceAccountKubeconfig(t.Context(), namespace, toolAccount)
	must(t, err)
	bin, home := filepath.Join(dir, "bin"), filepath.Join(shared.Dir, tool)
	must(t, os.Mkdir(home, 0o700))
	env = append(env, "KUBECONFIG="+kubeconfig, "HOME="+home, "TMPDIR="+home, "PATH="+bin+":"+os.Getenv("PATH"))
	return launcher{bin, env}
}

func (l launcher) start(t *testing.T, program string, args ...string) {
	t.Helper()
	process, err := child.Start(child.Command{Name: program, Path: filepath.Join(l.bin, program), Args: args, Env: l.env,
		Dir: shared.Dir, Log: filepath.Join(shared.Dir, program+".log")})
	must(t, err)
	t.Cleanup(func() {
		if !process.Alive() {
			t.Errorf("%s has ended: %v\n%s", program, process.Err(), process.Tail(20))
		}
		process.Kill()
	})
}

func waitListening(t *testing.T, address string) {
	t.Helper()
	eventually(t, "a program listens on "+address, func() bool {
		connection, err := net.Dial("tcp", address)
		return err == nil && connection.Close() == nil
	})
}
