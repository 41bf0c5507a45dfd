package lastcheck

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// twoPods has pod 0, which is to stop, and one other.
func twoPods(other guard.Pod, answered bool) *roll.Observed {
	var o roll.Observed
	o.Set.Replicas = 2
	o.Pods = []guard.Pod{{Exists: true, Owned: true, Ready: true, UID: "first"}, other}
	o.Members = []guard.Member{{Reached: true}, {Reached: answered}}
	return &o
}

func reading(other guard.Pod, leads bool) Reader {
	return Reader{
		Pods: func(indexes []int) (pods []guard.Pod) {
			for range indexes {
				pods = append(pods, other)
			}
			return pods
		},
		MayLead: func(int) bool { return leads },
	}
}

func TestEachPodThatTheDecisionCountsOnMustStillRun(t *testing.T) {
	ready := guard.Pod{Exists: true, Owned: true, Ready: true, UID: "other", Started: noon}
	unready, replaced := ready, ready
	unready.Ready, replaced.UID = false, "new"
	evicted, restarted := unready, unready
	evicted.Terminating, restarted.Started = true, noon.Add(time.Minute)
	for _, c := range []struct {
		name           string
		before, now    guard.Pod
		answered, want bool
	}{
		{"a Ready pod stays Ready", ready, ready, true, true},
		{"a Ready pod becomes unready", ready, unready, true, false},
		{"a Ready pod is replaced", ready, replaced, true, false},
		{"a Ready pod cannot be read", ready, guard.Pod{}, true, false},
		// Under the alarm NOSPACE, pods that are not Ready are part of the quorum.
		{"an unready pod whose member has answered runs on", unready, unready, true, true},
		{"an unready pod whose member has answered is evicted", unready, evicted, true, false},
		{"an unready pod whose member has answered restarts", unready, restarted, true, false},
		{"an unready pod whose member was silent is evicted", unready, evicted, false, true},
	} {
		decision := roll.Decision{Step: roll.StepReplace}
		if !c.before.Ready {
			decision.Unready = []int{1}
		}
		if got := Passes(twoPods(c.before, c.answered), decision, reading(c.now, false)); got != c.want {
			t.Errorf("%s: passes %t, want %t", c.name, got, c.want)
		}
	}
}

func TestOnlyABlindEvictionStopsAMemberThatMayLead(t *testing.T) {
	other := guard.Pod{Exists: true, Owned: true, Ready: true, UID: "other"}
	blind := &roll.Write{Record: roll.Record{Blind: roll.Blindness{Checked: noon}}}
	for _, c := range []struct {
		name     string
		decision roll.Decision
		want     bool
	}{
		{"an eviction", roll.Decision{Step: roll.StepEvict, Write: &roll.Write{}}, false},
		{"a blind eviction", roll.Decision{Step: roll.StepEvict, Write: blind}, true},
		{"a blind step", roll.Decision{Step: roll.StepReplace, Write: blind}, false},
	} {
		if got := Passes(twoPods(other, true), c.decision, reading(other, true)); got != c.want {
			t.Errorf("%s: passes %t, want %t", c.name, got, c.want)
		}
	}
}

func TestNobodyAsksWhoLeadsIfTheDecisionDoesNotRestOnIt(t *testing.T) {
	other := guard.Pod{Exists: true, Owned: true, Ready: true, UID: "other"}
	withoutNode, knownLeader := twoPods(other, true), twoPods(other, true)
	withoutNode.Pods[0].Trouble = guard.Unschedulable
	knownLeader.Members = []guard.Member{{Reached: true, ID: 1, Leader: 1}, {Reached: true, ID: 2, Leader: 1}}
	if !Passes(withoutNode, roll.Decision{Step: roll.StepDelete}, reading(other, true)) {
		t.Error("a pod without a node is kept")
	}
	if !Passes(knownLeader, roll.Decision{Step: roll.StepEvict, Write: &roll.Write{}}, reading(other, true)) {
		t.Error("a drain that has given up the leader move is held")
	}
	if Passes(knownLeader, roll.Decision{Step: roll.StepReplace}, reading(other, true)) {
		t.Error("a rollout stops the leader")
	}
}
