package revisions

import (
	"fmt"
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
		"into a file":      {"a\necho one > /password", "a\necho two > /password", "line 2 (hidden) -> line 2 (hidden)"},
		"a path":           {"a\n--key-file=/secrets/a", "a\n--key-file=/secrets/b", "line 2: --key-file=/secrets/b"},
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

func TestAChangeShowsNamesAndPathsButNoPassword(t *testing.T) {
	words := func(args ...string) corev1.Container { return corev1.Container{Args: args} }
	variable := func(name, value string) corev1.Container {
		return corev1.Container{Env: []corev1.EnvVar{{Name: name, Value: value}}}
	}
	for _, c := range []struct {
		container corev1.Container
		want      string
	}{
		{words("-c", "etcdctl --user root:sesame get a"), "etcdctl --user root:(hidden) get a"},
		{words("-c", "echo sesame | etcdctl user add me"), "etcdctl user add me"},
		{words("--user", "me:open sesame"), "me:(hidden)"},
		{words("--user=me:sesame"), "me:(hidden)"},
		{words("--password", "open sesame"), "(set)"},
		{words("--password=open sesame"), "--password=(hidden)"},
		{words("user", "add", "me:sesame"), "me:(hidden)"},
		{words("--auth-token=jwt,priv-key=/token/key.pem"), "jwt,priv-key=/token/key.pem"},
		{variable("ETCDCTL_USER", "me:sesame"), "me:(hidden)"},
		{variable("ROOT_PASSWORD", "/sesame"), "(hidden)"},
		{variable("mykey", "open sesame"), "(hidden)"},
		{variable("BACKUP", "s3://me:sesame@bucket"), "s3://me:(hidden)@bucket"},
		{variable("ETCD_KEY_FILE", "/secrets/tls.key"), "/secrets/tls.key"},
	} {
		got := fmt.Sprint(Differences("", corev1.Container{}, c.container))
		if strings.Contains(got, "sesame") || !strings.Contains(got, c.want) {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}
