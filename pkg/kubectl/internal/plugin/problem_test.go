package plugin

import (
	"errors"
	"fmt"
	"testing"

	"github.com/etcdroll/etcdroll/internal/advice"
)

func TestAProblemKeepsItsShapeAsAnError(t *testing.T) {
	p := Problem{
		What: "db/etcd is down", Code: "Crashes", Evidence: []string{"etcd-0 says:\nkubectl not found", "etcd-1 too", "etcd-1 too"},
		Etcd: "no quorum", Flags: " --context='a'",
		Advice: []advice.Advice{{}, advice.Say("Look.").Run("For that", "kubectl get pods"), advice.Say("").Run("Or", "kubectl get pods")},
	}
	const want = `step 2: db/etcd is down (Crashes)
  cause: etcd-0 says: kubectl not found
  also: etcd-1 too
  etcd: no quorum
  what to do: Look. For that, run: kubectl --context='a' get pods`
	err := fmt.Errorf("step 2: %w", p.Fail(ExitStop))
	var failure *Failure
	if got := ErrorText(err); got != want || !errors.As(err, &failure) || failure.Code != ExitStop {
		t.Error(got)
	}
}

func TestEachCommandGetsTheFlagsOnceAndQuotedTextNone(t *testing.T) {
	const flags = ClusterFlags(" --context='a'")
	for line, want := range map[string]string{
		"kubectl etcdroll pause x && kubectl get x": "kubectl etcdroll --context='a' pause x && kubectl --context='a' get x",
		`kubectl annotate 'it'\''s && kubectl x'`:   `kubectl --context='a' annotate 'it'\''s && kubectl x'`,
		"etcdctl alarm disarm":                      "etcdctl alarm disarm",
	} {
		if got := flags.Command(flags.Command(line)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
