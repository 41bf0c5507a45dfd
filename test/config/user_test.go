package config

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/metadata"

	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

// user is a person who types commands into a shell, in a checkout of this repository.
type user struct {
	*testing.T // of the present step
	ctx        context.Context
	profile    string // commands that the shell runs first
	checkout   string // directory of the shell
}

// newUser returns a user with an empty home directory. Helm is in it, because kubectl and Go
// are in the PATH already.
func newUser(t *testing.T) *user {
	t.Helper()
	root, err := cluster.RepoRoot(t.Context())
	must(t, err)
	home := t.TempDir()
	helm, err := cluster.BuildProgram(t.Context(), "helm")
	must(t, err)
	must(t, os.Mkdir(filepath.Join(home, "bin"), 0o755))
	must(t, os.Symlink(helm, filepath.Join(home, "bin", "helm")))
	profile := "export HOME='" + home + "'; PATH=\"$HOME/bin:$PATH\"\n"
	for _, name := range []string{"GOENV", "GOPATH", "GOMODCACHE", "GOCACHE"} { // these are in the real home directory
		value, err := exec.CommandContext(t.Context(), "go", "env", name).Output()
		must(t, err)
		profile += "export " + name + "='" + strings.TrimSpace(string(value)) + "'\n"
	}
	return &user{T: t, ctx: t.Context(), profile: profile, checkout: root}
}

// types runs a command, which must succeed, and returns its output.
func (u *user) types(command string) string {
	u.Helper()
	return u.typesAndGets(0, command)
}

// exitStop is the exit code of `kubectl etcdroll` for a problem that a person must solve first.
const exitStop = 2

// typesAndGets runs a command, which must end with this exit code, and returns its output.
func (u *user) typesAndGets(wantCode int, command string) string {
	u.Helper()
	out, code := u.tries(command)
	if code != wantCode {
		u.Fatalf("exit code %d, want %d\n$ %s\n%s", code, wantCode, command, out)
	}
	u.Logf("$ %s\n%s", command, out)
	return out
}

// tries runs a command, and returns its output and exit code.
func (u *user) tries(command string) (string, int) {
	u.Helper()
	out, err := shared.Shell(u.ctx, u.profile+"cd '"+u.checkout+"'\n"+command)
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		u.Fatalf("$ %s\n%v", command, err)
	}
	if exit != nil {
		return out, exit.ExitCode()
	}
	return out, 0
}

// records runs a command in a terminal until the returned function is called. That function returns the
// output with all codes for the terminal.
func (u *user) records(command string) (stop func() string) {
	ctx, cancel := context.WithCancel(u.ctx)
	output := make(chan string)
	go func() {
		out, _ := shared.Shell(ctx, u.profile+"exec env TERM=xterm LANG=C.UTF-8 script --quiet --command 'stty columns 80 rows 30; exec "+command+"' /dev/null")
		output <- out
	}()
	return func() string { cancel(); return <-output }
}

// reads checks that the text contains all of these parts.
func (u *user) reads(text string, wants ...string) {
	u.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			u.Errorf("%q is missing in:\n%s", want, text)
		}
	}
}

// block returns a block of the manual, for the namespace of the README.
func (u *user) block(name string) string {
	u.Helper()
	const inNamespace = "kubectl() { command kubectl \"$@\" --namespace=etcd; }\n"
	return inNamespace + blocks.Text(u, name)
}

// unimportant are kinds of objects in which the name of etcdroll may stay. Kubernetes deletes Events
// after an hour. It keeps the last revisions of a StatefulSet, each with a copy of the
// annotations that the StatefulSet then had, which nothing reads. Component statuses are not
// stored at all.
var unimportant = []string{"events", "controllerrevisions", "componentstatuses"}

// traces returns all objects of the cluster that name etcdroll in their metadata: in their
// name, in a label, in an annotation or as a field manager. The value is that part of the
// metadata.
func traces(t *testing.T) map[string]string {
	t.Helper()
	lists, err := shared.Client.Discovery().ServerPreferredResources()
	must(t, err)
	client, err := metadata.NewForConfig(shared.Config)
	must(t, err)
	found := map[string]string{}
	for _, list := range lists {
		group, err := schema.ParseGroupVersion(list.GroupVersion)
		must(t, err)
		for _, resource := range list.APIResources {
			if !slices.Contains(resource.Verbs, "list") || slices.Contains(unimportant, resource.Name) {
				continue
			}
			objects, err := client.Resource(group.WithResource(resource.Name)).List(t.Context(), metav1.ListOptions{})
			must(t, err)
			for _, object := range objects.Items {
				if text := aroundEtcdroll(t, object.ObjectMeta); text != "" {
					found[fmt.Sprintf("%s %s/%s", resource.Name, object.Namespace, object.Name)] = text
				}
			}
		}
	}
	return found
}

// aroundEtcdroll returns the part of the metadata that names etcdroll, or "" if there is none.
func aroundEtcdroll(t *testing.T, object metav1.ObjectMeta) string {
	t.Helper()
	const context = 100 // characters before and after
	text, err := json.Marshal(object)
	must(t, err)
	at := strings.Index(string(text), "etcdroll")
	if at < 0 {
		return ""
	}
	return string(text[max(0, at-context):min(len(text), at+context)])
}
