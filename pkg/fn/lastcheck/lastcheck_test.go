package lastcheck

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// twoPods has pod 0, which is to stop, and one other.
func twoPods(other snapshot.Pod, answered bool) *roll.Observed {
	var o roll.Observed
	o.Set.Replicas = 2
	o.Pods = []snapshot.Pod{{Exists: true, Owned: true, Ready: true, UID: "first"}, other}
	o.Members = []snapshot.Member{{Reached: true}, {Reached: answered}}
	return &o
}

func reading(other snapshot.Pod, leads bool) Reader {
	return Reader{
		Pods: func(indexes []int) (pods []snapshot.Pod) {
			for range indexes {
				pods = append(pods, other)
			}
			return pods
		},
		MayLead: func(int) bool { return leads },
	}
}

func TestEachPodThatTheDecisionCountsOnMustStillRun(t *testing.T) {
	ready := snapshot.Pod{Exists: true, Owned: true, Ready: true, UID: "other", Started: noon}
	unready, replaced := ready, ready
	unready.Ready, replaced.UID = false, "new"
	evicted, restarted := unready, unready
	evicted.Terminating, restarted.Started = true, noon.Add(time.Minute)
	for _, c := range []struct {
		name           string
		before, now    snapshot.Pod
		answered, want bool
	}{
		{"a Ready pod stays Ready", ready, ready, true, true},
		{"a Ready pod becomes unready", ready, unready, true, false},
		{"a Ready pod is replaced", ready, replaced, true, false},
		{"a Ready pod cannot be read", ready, snapshot.Pod{}, true, false},
		// Under the alarm NOSPACE, pods that are not Ready are part of the quorum.
		{"an unready pod whose member has answered runs on", unready, unready, true, true},
		{"an unready pod whose member has answered is evicted", unready, evicted, true, false},
		{"an unready pod whose member has answered restarts", unready, restarted, true, false},
		{"an unready pod whose member was silent is evicted", unready, evicted, false, true},
	} {
		decision := roll.Decision{Step: rollout.StepReplace}
		if !c.before.Ready {
			decision.Unready = []int{1}
		}
		if got := Passes(twoPods(c.before, c.answered), decision, reading(c.now, false)); got != c.want {
			t.Errorf("%s: passes %t, want %t", c.name, got, c.want)
		}
	}
}

func TestOnlyABlindEvictionStopsAMemberThatMayLead(t *testing.T) {
	other := snapshot.Pod{Exists: true, Owned: true, Ready: true, UID: "other"}
	blind := &rollout.Write{Record: rollout.Record{Blind: rollout.Blindness{Checked: noon}}}
	for _, c := range []struct {
		name     string
		decision roll.Decision
		want     bool
	}{
		{"an eviction", roll.Decision{Step: rollout.StepEvict, Write: &rollout.Write{}}, false},
		{"a blind eviction", roll.Decision{Step: rollout.StepEvict, Write: blind}, true},
		{"a blind step", roll.Decision{Step: rollout.StepReplace, Write: blind}, false},
	} {
		if got := Passes(twoPods(other, true), c.decision, reading(other, true)); got != c.want {
			t.Errorf("%s: passes %t, want %t", c.name, got, c.want)
		}
	}
}

func TestNobodyAsksWhoLeadsIfTheDecisionDoesNotRestOnIt(t *testing.T) {
	other := snapshot.Pod{Exists: true, Owned: true, Ready: true, UID: "other"}
	withoutNode, knownLeader := twoPods(other, true), twoPods(other, true)
	withoutNode.Pods[0].Trouble = snapshot.Unschedulable
	knownLeader.Members = []snapshot.Member{{Reached: true, ID: 1, Leader: 1}, {Reached: true, ID: 2, Leader: 1}}
	if !Passes(withoutNode, roll.Decision{Step: rollout.StepDelete}, reading(other, true)) {
		t.Error("a pod without a node is kept")
	}
	if !Passes(knownLeader, roll.Decision{Step: rollout.StepEvict, Write: &rollout.Write{}}, reading(other, true)) {
		t.Error("a drain that has given up the leader move is held")
	}
	if Passes(knownLeader, roll.Decision{Step: rollout.StepReplace}, reading(other, true)) {
		t.Error("a rollout stops the leader")
	}
}
