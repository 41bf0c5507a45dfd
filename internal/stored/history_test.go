package stored

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// The long messages make the history lose its details, which must not make a real rollout look like a refused one.
func TestRefusedTemplatesDoNotPushRealRolloutsOutOfTheHistory(t *testing.T) {
	var history []rollout.Summary
	for _, target := range strings.Fields("1 2 3 4 5 6 7 8 refused revert refused revert refused revert") {
		next := rollout.Summary{Target: target, Superseded: target == "refused", Stops: []rollout.Stop{{Message: strings.Repeat("x", 900)}}}
		if len(target) == 1 {
			next.Pods = map[int]rollout.PodRecord{0: {}}
		}
		var err error
		if history, err = parseHistory(EncodeHistory(append(history, next))); err != nil {
			t.Fatal(err)
		}
	}
	var targets []string
	for _, r := range history {
		targets = append(targets, r.Target)
	}
	if got := strings.Join(targets, " "); got != "1 2 3 4 5 6 7 8 refused revert" {
		t.Error(got)
	}
}

func TestDrainsPushNoRolloutOutOfTheHistory(t *testing.T) {
	ended := time.Unix(1, 0)
	var history []rollout.Summary
	for _, target := range strings.Fields("0 1 2 3 4 5 6 7 8 9") {
		history = append(history, rollout.Summary{Target: target, Ended: ended, Restarted: true})
	}
	for range 20 {
		drain := rollout.Summary{Target: "9", Ended: ended, LeaderMoves: 1, Stops: []rollout.Stop{{Reason: rollout.ReasonForming}}}
		history, _ = parseHistory(EncodeHistory(append(history, drain)))
	}
	if len(history) != 13 || history[0].Target != "0" {
		t.Errorf("got %+v", history)
	}
}
