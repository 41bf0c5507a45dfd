package revisions

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestAChangedScriptShowsItsChangedLine(t *testing.T) {
	const script = "set -e\nexec etcd \\\n  --name=a \\\n  --data-dir=/data\n"
	edit := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(script) }
	long := strings.Repeat("true; ", 50)
	for name, c := range map[string]struct{ from, to, want string }{
		"a value":          {script, edit("/data", "/other"), "line 4: --data-dir=/data -> line 4: --data-dir=/other"},
		"a lost backslash": {script, edit(`a \`, "a"), `line 3: --name=a \ -> line 3: --name=a`},
		"a space":          {script, edit(`etcd \`, `etcd \ `), `line 2: "exec etcd \\" -> line 2: "exec etcd \\ "`},
		"a new line":       {script, edit("exec", "sleep 1\nexec"), "(no line) -> line 2: sleep 1"},
		"a lost line":      {script, edit("set -e\n", ""), "line 1: set -e -> (no line)"},
		"two places":       {script, edit("-e", "-x", "=a", "=b"), "line 1: set -e -> line 1: set -x (and later lines)"},
		"a password":       {"a\netcdctl --user=me:one", "a\netcdctl --user=me:two", "line 2 (hidden) -> line 2 (hidden)"},
		"a token":          {"a\nx --token one", "a\nx --token two", "line 2 (hidden) -> line 2 (hidden)"},
		"on the next line": {"x --password \\\none", "x --password \\\ntwo", "line 2 (hidden) -> line 2 (hidden)"},
		"one long line":    {long + "etcd --name=a", long + "etcd --name=b", "true; etcd --name=b"},
	} {
		with := func(text string) corev1.Container { return corev1.Container{Command: []string{"sh", "-c", text}} }
		if got := Differences("", with(c.from), with(c.to)); len(got) != 1 || !strings.HasSuffix(got[0].String(), c.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestOtherLongTextsStayHidden(t *testing.T) {
	with := func(text string) corev1.EnvVar { return corev1.EnvVar{Name: "PEM", Value: "a\n" + text} }
	if got := Differences("", with("one"), with("two")); strings.Contains(got[0].String(), "two") {
		t.Error(got)
	}
}
