package stored

import (
	"slices"
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
)

// test/compat has recorded states of that version. These names are in none of them.
func TestTheRareNamesOfVersion1AreRead(t *testing.T) {
	r, err := parseRecord(`{"seq":1,"step":{"kind":"adopt"},"overrides":["Headroom: Soaked: no"],"last":{"overrides":["Soaked: hurry"]}}`)
	if err != nil || r.Step.Kind != rollout.StepAwaitMissingPod || !slices.Equal(r.Overrides, []string{"DatabaseBelowQuota: Soaked: no"}) ||
		!slices.Equal(r.Last().Overrides, []string{"ReadyLongEnough: hurry"}) {
		t.Errorf("%+v, %v", r, err)
	}
	if got := Status(map[string]string{keys.AnnotationReason: "MoveFailed"}).Reason; got != rollout.ReasonLeaderMoveFailed {
		t.Errorf("the reason is %s", got)
	}
}
