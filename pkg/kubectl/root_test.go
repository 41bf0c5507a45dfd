package kubectl

import (
	"bytes"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericiooptions"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// runMain runs the program without a kubeconfig, and returns its exit code and error output.
func runMain(t *testing.T, args ...string) (code int, errOut string) {
	t.Helper()
	t.Setenv("KUBECONFIG", "/nowhere/kubeconfig")
	t.Setenv("HOME", t.TempDir())
	var out, e bytes.Buffer
	code = Main(args, "v1 abc", genericiooptions.IOStreams{In: &bytes.Buffer{}, Out: &out, ErrOut: &e})
	return code, e.String()
}

// Every error is one line that says what is wrong or what to use instead.
func TestAnErrorIsOneHelpfulLine(t *testing.T) {
	for _, c := range []struct {
		args []string
		code int
	}{
		{[]string{"statsu"}, plugin.ExitError},
		{[]string{"status", "--otput=json"}, plugin.ExitError},
		{[]string{"status", "-o", "xml"}, plugin.ExitError},
		{[]string{"plan", "--server=http://127.0.0.1:1"}, plugin.ExitError},
		{[]string{"plan", "etcd", "--via=vpn"}, plugin.ExitError},
		{[]string{"wait", "--server=http://127.0.0.1:1"}, plugin.ExitCannotWait},
		{[]string{"wait", "etcd", "--timeout=soon"}, plugin.ExitCannotWait},
		{[]string{"adopt", "etcd", "--dry-run=maybe"}, plugin.ExitError},
		{[]string{"status", "--server=http://127.0.0.1:1"}, plugin.ExitError},
		{[]string{"wait", "etcd", "--server=http://127.0.0.1:1"}, plugin.ExitCannotWait},
		{[]string{"explain", "Blokced"}, plugin.ExitError},
	} {
		code, text := runMain(t, c.args...)
		if code != c.code || !strings.HasPrefix(text, "error: ") || strings.Count(text, "\n") != 1 || !golden.Matches(t, strings.Join(c.args, " "), text) {
			t.Errorf("%v: exit code %d, want %d: %s", c.args, code, c.code, text)
		}
	}
}

func TestWithoutANameAnEmptyNamespaceIsAnError(t *testing.T) {
	for command, want := range map[string]int{"plan": plugin.ExitError, "wait": plugin.ExitCannotWait} {
		if code, text := newTestCluster().run(t, command); code != want || !golden.Matches(t, command, text) {
			t.Errorf("%s: exit code %d, want %d: %s", command, code, want, text)
		}
	}
}

// listsExitCodes finds the codes 0 and 1, which every command has, each with an explanation.
var listsExitCodes = regexp.MustCompile(`(?s)\s0 +\w.*\s1 +\w`)

func TestEveryCommandDocumentsItsExitCodes(t *testing.T) {
	root := rootCommand(newTestCluster().cli(), "v1")
	names := []string{}
	for _, c := range root.Commands() {
		names = append(names, c.Name())
		paragraphs := strings.Split(c.Long, "\n\n")
		last := paragraphs[len(paragraphs)-1]
		if !listsExitCodes.MatchString(last) || !golden.Matches(t, c.Name(), last) || c.Example == "" || c.Short == "" {
			t.Errorf("%s does not document its exit codes, or has no example", c.Name())
		}
	}
	if got, want := strings.Join(names, " "), "adopt approve disarm doctor explain history pause plan remove replace-member restart resume status wait"; got != want {
		t.Errorf("commands %s, want %s", got, want)
	}
}

func TestTheShellCompletesNamesOfStatefulSets(t *testing.T) {
	cluster := newTestCluster(newStatefulSet())
	if code, text := cluster.run(t, "__complete", "status", "e"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	if !strings.HasPrefix(cluster.out.String(), "etcd\n") {
		t.Errorf("%s", cluster.out.String())
	}
}

// The programs that run in clusters must not contain packages that only the plugin
// needs.
func TestTheFunctionAndTheTriggerDoNotImportThePlugin(t *testing.T) {
	for _, program := range []string{"roll-fn", "trigger"} {
		out, err := exec.Command("go", "list", "-deps", "../../cmd/"+program).Output()
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.FieldsSeq(string(out)) {
			for _, forbidden := range []string{"k8s.io/cli-runtime", "github.com/spf13/cobra", "k8s.io/client-go/tools/portforward", "etcdroll/pkg/kubectl"} {
				if strings.Contains(line, forbidden) {
					t.Errorf("%s imports %s", program, line)
				}
			}
		}
	}
}

func TestTheHelpHasOneLineForTheFlagsOfKubectl(t *testing.T) {
	for line, own := range map[string]string{"--help": "--version", "wait --help": "--timeout"} {
		help := outputOf(t, newTestCluster(), strings.Fields(line)...)
		ours, rest, _ := strings.Cut(help, "Global Flags:\n")
		if !strings.Contains(ours, own) || !strings.Contains(rest, "--namespace") || strings.Contains(help, "--cache-dir") {
			t.Errorf("%s:\n%s", line, help)
		}
	}
}
