package roll

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// withoutCooldown also lets the cluster's DNS say that it caches names for 5 seconds.
func withoutCooldown(o *Observed) { o.Limits.Cooldown, o.DNS.CacheTime = 0, 5*time.Second }

// apart lets all members report their peers. Only members i and j are not connected.
func apart(i, j int) func(*Observed) {
	return func(o *Observed) {
		for a := range o.Members {
			o.Members[a].ActivePeers = nil
			for b := range o.Members {
				if pair := []int{a, b}; !slices.Contains(pair, i) || !slices.Contains(pair, j) {
					o.Members[a].ActivePeers = append(o.Members[a].ActivePeers, memberID(b))
				}
			}
		}
	}
}

func overrideReachable(o *Observed) {
	o.Overrides = []snapshot.Override{{Gate: guard.OthersReachable, Revision: newRev, Until: noon.Add(time.Hour), Reason: "no clients"}}
}

// Case ET-43 in test/checks/cases.
func TestWithoutACooldownTheRolloutWaitsForClientsAndSaysSoOnce(t *testing.T) {
	o := with(onePodReplaced(), withoutCooldown)
	d := Next(o)
	if d.Outcome != Waiting || d.Write == nil || d.Write.SetPartition || d.After == 0 {
		t.Fatalf("%s, want a note and a wait", d)
	}
	if s := d.Write.Status; s.Phase != rollout.PhaseRolling || s.Reason != rollout.ReasonReconnecting || !strings.Contains(s.Message, "etcd-2") {
		t.Errorf("status %+v", s)
	}
	if d := Next(afterStep(o, later(4*time.Second))); d.Reason != rollout.ReasonReconnecting || d.Write != nil {
		t.Errorf("after 4 s: %s, want a wait without a write", d)
	}
	dnsFails := func(o *Observed) { o.DNS = snapshot.DNS{} } // the record has the cache time
	if d := Next(afterStep(o, later(5*time.Second), dnsFails)); d.Step != rollout.StepReplace || d.Pod != 1 {
		t.Errorf("after 5 s: %s, want the next pod", d)
	}
	if d := Next(with(o, overrideReachable)); d.Step != rollout.StepReplace || len(d.Write.Record.Overrides) != 1 {
		t.Errorf("with an override: %s", d)
	}
}

func TestARefusalIsReportedOnceAndWithoutTheShortWaits(t *testing.T) {
	justStarted := func(o *Observed) { o.Pods[1].ReadyChanged, o.DNS.CacheTime = noon, 5*time.Second }
	if d := Next(arrived(justStarted)); d.Reason != rollout.ReasonCoolingDown {
		t.Fatalf("without a mistake: %s", d)
	}
	o := afterStep(arrived(justStarted, conflict(snapshot.CodeFlagsInvalid)))
	if !slices.Equal(o.Record.BlockedBy, []string{"ChangeSafe"}) || strings.Contains(o.Status.Message, "etcd-1") {
		t.Errorf("blocked by %q: %s", o.Record.BlockedBy, o.Status.Message)
	}
	if d := Next(with(o, later(time.Minute))); d.Outcome != Blocked || d.Write != nil {
		t.Errorf("after the waits: %s, want a block without a write", d)
	}
}

func TestAnEvictionWaitsForClientsToo(t *testing.T) {
	o := with(converged(3), withoutCooldown)
	o.Pods[2].ReadyChanged = noon
	o.Intent = Intent{Kind: Evict, PodUID: o.Pods[1].UID, Request: "request"}
	if d := Next(o); d.Outcome != Blocked || d.Write != nil || !strings.Contains(d.Message, string(guard.OthersReachable)) {
		t.Errorf("%s, want a refusal", d)
	}
	if d := Next(with(o, later(5*time.Second))); d.Step != rollout.StepEvict {
		t.Errorf("after 5 s: %s", d)
	}
}

// Case ET-44 in test/checks/cases.
func TestFollowersThatStayApartBlockTheRestartOfTheLeader(t *testing.T) {
	d := Next(with(outdated(3), updated(1, 2), apart(1, 2)))
	if d.Outcome != Blocked || !slices.Equal(d.Write.Record.BlockedBy, []string{string(guard.OthersReachable)}) {
		t.Errorf("%s", d)
	}
}

// The override lets these cases reach the choice of the new leader.
// Case ET-44 in test/checks/cases.
func TestTheLeaderMovesOnlyToAMemberThatEveryFollowerReaches(t *testing.T) {
	if d := Next(with(outdated(3), updated(1, 2), apart(1, 2), overrideReachable)); d.Reason != rollout.ReasonNoCandidate {
		t.Errorf("three members: %s", d)
	}
	if d := Next(with(outdated(5), updated(1, 2, 3, 4), apart(4, 1), overrideReachable)); d.Effect.To != memberID(3) {
		t.Errorf("five members: %s, want a move to member 3", d)
	}
	noMetrics := with(outdated(3), updated(1, 2), withoutCooldown, overrideReachable)
	noMetrics.Pods[1].ReadyChanged = noon
	if d := Next(noMetrics); d.Effect.Kind != NoEffect || d.Outcome != Waiting {
		t.Errorf("without metrics, before the bound: %s", d)
	}
	if d := Next(with(noMetrics, later(5*time.Second))); d.Effect.To != memberID(2) {
		t.Errorf("without metrics, after the bound: %s", d)
	}
}

// stranded is member 1 after a move to member 2, which it cannot reach.
func stranded(o *Observed) {
	elected(2)(o)
	o.Members[1].Leader, o.Members[1].Read = 0, snapshot.No
	o.Members[1].Term--
}

// Case ET-44 in test/checks/cases.
func TestTheLeaderMovesBackIfAFollowerLosesTheNewOne(t *testing.T) {
	back := Effect{Kind: MoveLeader, Index: 2, From: memberID(2), To: memberID(0)}
	for _, after := range []time.Duration{findsNewLeaderWithin, pastCallWindow} {
		o := with(movingToMember2(), stranded, later(after))
		d := Next(o)
		if d.Effect != back || d.Outcome != Halted || !golden.Matches(t, after.String(), d.Message) {
			t.Fatalf("after %s: %s", after, d)
		}
		o = afterStep(afterStep(o, func(o *Observed) { o.ResumeToken = o.Status.HaltID }))
		o.Members = with(outdated(3), elected(2), elected(0)).Members
		if r := Next(o).Write.Record; r.LeaderMoves != 2 || r.UnplannedElections != 0 {
			t.Errorf("after the resume: %+v", r)
		}
	}
	for name, change := range map[string]func(*Observed){
		"the election has just begun":   later(-time.Second),
		"the follower does not answer":  silent(1),
		"the follower has just started": func(o *Observed) { o.Pods[1].Started = o.Now },
		"the old leader has stopped":    terminating(0),
		"there was another election":    func(o *Observed) { o.Members[0].Term++; o.Members[2].Term++ },
	} {
		if d := Next(with(movingToMember2(), stranded, later(findsNewLeaderWithin), change)); d.Effect.Kind != NoEffect {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestAPauseDoesNotLeaveAFollowerStranded(t *testing.T) {
	o := with(movingToMember2(), stranded, func(o *Observed) { o.Paused = true })
	if d := Next(with(o, func(o *Observed) { o.Probed, o.Members = false, nil })); d.Needs != Members {
		t.Errorf("nobody looks at the result of the move: %s", d)
	}
	if d := Next(with(o, later(findsNewLeaderWithin))); d.Effect.To != memberID(0) {
		t.Errorf("the move is not undone: %s", d)
	}
	if d := Next(with(o, later(pastCallWindow), func(o *Observed) { o.Probed, o.Members = false, nil })); d.Reason != rollout.ReasonPaused {
		t.Errorf("an old move delays the pause: %s", d)
	}
}

func TestADrainDoesNotRepeatAMoveThatWasUndone(t *testing.T) {
	o := converged(3)
	o.Intent = Intent{Kind: Evict, PodUID: o.Pods[0].UID, Request: "request"}
	o = afterStep(o, stranded, later(5*time.Second))
	if d := Next(o); d.Effect.To != memberID(0) || d.Write.Status.Phase != rollout.PhaseConverged || d.Write.Record.Eviction.AllowedRequest != "" {
		t.Fatalf("%s", d)
	}
	o = afterStep(o, later(5*time.Second))
	o.Members = with(outdated(3), elected(2), elected(0)).Members
	o = afterStep(o) // notes that the follower has recovered
	if d := Next(o); d.Reason != rollout.ReasonNoCandidate || d.Write != nil || d.Effect.Kind != NoEffect {
		t.Errorf("the next request: %s", d)
	}
	request := o.Intent
	o = afterStep(with(o, later(time.Minute), func(o *Observed) { o.Intent = Intent{} }), func(o *Observed) { o.Intent = request })
	if d := Next(o); !o.Converged() || d.Reason != rollout.ReasonNoCandidate {
		t.Errorf("a request after the first one was forgotten (converged: %t): %s", o.Converged(), d)
	}
	for name, change := range map[string]func(*Observed){
		"TCP has given up":       later(tcpGivesUp),
		"a member has restarted": func(o *Observed) { o.Pods[1].Started = o.Now.Add(-time.Minute) },
	} {
		if d := Next(with(o, change)); d.Effect.Kind != MoveLeader {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestTheMoveForAnEvictionIsWatchedBetweenTheRequests(t *testing.T) {
	o := converged(3)
	o.Intent = Intent{Kind: Evict, PodUID: o.Pods[0].UID, Request: "request"}
	o = afterStep(o, func(o *Observed) { o.Intent, o.Probed, o.Members = Intent{}, false, nil })
	if d := Next(o); d.Needs != Members {
		t.Errorf("nobody looks at the result of the move: %s", d)
	}
}

// After a repair of the network, one of two connections can still be in its backoff.
func TestAFollowerThatGetsOnlyHeartbeatsIsStrandedToo(t *testing.T) {
	knowsLeader := func(o *Observed) { o.Members[1].Leader = memberID(2) }
	if d := Next(with(movingToMember2(), stranded, knowsLeader, later(findsNewLeaderWithin))); d.Effect.To != memberID(0) {
		t.Errorf("the move is not undone: %s", d)
	}
}
