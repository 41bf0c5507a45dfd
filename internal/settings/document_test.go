package settings

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// These lines of docs/configuration.md are before and after the tables.
const (
	tablesBegin = "<!-- settings: written by `make generate` from internal/settings/keys.go, do not edit -->\n"
	tablesEnd   = "<!-- end of settings -->\n"
)

func TestDocumentationOfTheSettingsIsUpToDate(t *testing.T) {
	path := filepath.Join("..", "..", "docs", "configuration.md")
	have, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, hasBegin := strings.Cut(string(have), tablesBegin)
	_, after, hasEnd := strings.Cut(rest, tablesEnd)
	if !hasBegin || !hasEnd {
		t.Fatal("docs/configuration.md lacks the lines around the tables")
	}
	text := before + tablesBegin + settingsTables() + tablesEnd + after
	for _, k := range keys {
		if !strings.Contains(text, "\n| `"+k.path+"` |") {
			t.Errorf("%s is in no table: add it to settingsGroups", k.path)
		}
	}
	if golden.Updating() {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(have) != text {
		t.Error("docs/configuration.md is out of date: run make generate")
	}
}

// If config.yaml leaves out a setting, etcdroll looks for it in the StatefulSet. The StatefulSet of this test has all
// settings that can be found there. For exactly these, k.derived must tell the readers of the documentation where.
func TestDerivedSettingsAreDocumentedAsDerived(t *testing.T) {
	set := setWithTLS()
	etcd := &set.Spec.Template.Spec.Containers[0]
	etcd.Args = append(etcd.Args, "--advertise-client-urls=https://etcd:3379")
	etcd.Env = append(etcd.Env, corev1.EnvVar{Name: "ETCD_ROOT_PASSWORD", ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{}}})
	etcd.Env[len(etcd.Env)-1].ValueFrom.SecretKeyRef.Name = "etcd"
	s, problem := Configure(set, noConfigYAML, podspec.NoConfigMaps)
	if problem != nil {
		t.Fatal(problem.Message)
	}
	for _, k := range keys {
		if isDerived := s.OriginOf(k.path) != originDefault; isDerived != (k.derived != "") {
			t.Errorf("%s comes from %q and is documented as derived from %q", k.path, s.OriginOf(k.path), k.derived)
		}
	}
}

// settingsGroups has a title for each table, and the beginnings of the names of its settings.
var settingsGroups = []struct {
	title string
	names []string
}{
	{"Speed and limits", []string{"cooldown", "readyTimeout", "healthTimeout", "autoResume", "allowDowntime"}},
	{"The time of a restart", []string{"windows", "holdBeforeLastMember"}},
	{"Rehearsal and hooks", []string{"rehearse", "hooks."}},
	{"Connection to the members", []string{"clientPort", "tls.", "auth.", "serviceName"}},
	{"Gates", []string{"gates."}},
	{"Steps", []string{"steps."}},
	{"Name of the StatefulSet", []string{"stsName", "namespace"}},
}

// settingsTables returns the tables with all settings.
func settingsTables() string {
	var b strings.Builder
	s := Defaults()
	s.ServerName = defaultServerName
	for _, group := range settingsGroups {
		fmt.Fprintf(&b, "\n### %s\n\n| setting | meaning | default | allowed values |\n|---|---|---|---|\n", group.title)
		for _, name := range group.names {
			for _, k := range keys {
				if strings.HasPrefix(k.path, name) {
					fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", k.path, k.about, k.defaultText(&s), k.allowedValues(&s))
				}
			}
		}
	}
	return b.String() + "\n"
}

// defaultText is the text for this setting in the column "default" of docs/configuration.md. It says where etcdroll reads
// the value, and which one it uses if it finds none.
func (k key) defaultText(s *Settings) string {
	value := k.defaultValue(s)
	if k.derived != "" && value != "" {
		return k.derived + ", else " + value
	}
	return k.derived + value
}

// defaultValue is the default as a person would write it in config.yaml, in backquotes for docs/configuration.md.
func (k key) defaultValue(s *Settings) string {
	if k.read != nil {
		return ""
	}
	switch v := k.at(s).(type) {
	case *time.Duration:
		return fmt.Sprintf("`%d`", *v/k.unit)
	case *string:
		if *v == "" {
			return ""
		}
	}
	return "`" + k.text(s) + "`"
}

// allowedValues is the text for this setting in the column "allowed values" of docs/configuration.md.
func (k key) allowedValues(s *Settings) string {
	if k.values != "" {
		return k.values
	}
	switch k.at(s).(type) {
	case *string:
		return "text"
	case *bool:
		return "`true` or `false`"
	}
	return fmt.Sprintf("%v to %v", k.min, int64(k.max))
}
