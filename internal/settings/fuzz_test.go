package settings

import (
	"os"
	"reflect"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// FuzzConfig checks that no text in the ConfigMap causes a panic or a limit that is out of
// bounds.
func FuzzConfig(f *testing.F) {
	shell, err := os.ReadFile("testdata/shell-rollout.yaml")
	if err != nil {
		f.Fatal(err)
	}
	for _, seed := range []string{
		string(shell), "", "tls: {enabled: true, secretName: s}", "gates: {caughtUp: {maxLag: 1e3}}", "a: &a [*a]", "cooldownSeconds: 1e99",
		"clientPort: 0x10", "tls:\n  enabled: !!str true", "? {a: b}\n: c", "\xff\xfe", "{\"stsName\": null}", "steps: {attempts: .inf}", "---\n---\n",
		"tls.enabled: true\ntls: {enabled: false}", "gates.templateSafe.acceptScripts: [sha256-0123456789abcdef01234567]", "gates:\n\ta: 1",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, set := range []*appsv1.StatefulSet{etcdSet(3), setWithTLS()} {
			s, problem := Configure(set, text, podspec.NoConfigMaps)
			again, problemAgain := Configure(set, text, podspec.NoConfigMaps)
			if !reflect.DeepEqual(problem, problemAgain) || s.Limits != again.Limits {
				t.Fatalf("the same text gives two results: %v, %v", problem, problemAgain)
			}
			if problem != nil && problem.Message == "" {
				t.Fatal("a problem without a message")
			}
			if problem != nil && len(problem.Message) > 16<<10 {
				t.Fatalf("a message of %d bytes", len(problem.Message))
			}
			if s.Port < 1 || s.Port > 65535 || s.Limits.Attempts < 1 || s.Limits.ReadyTimeout <= 0 || s.Limits.Cooldown < 0 {
				t.Fatalf("out of bounds: %+v", s)
			}
		}
	})
}
