package judge

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// checkFindings checks which invariants the judge reports as broken. The text must be in
// the first finding.
func checkFindings(t *testing.T, r Record, text string, want ...string) Verdict {
	t.Helper()
	v := Judge(r)
	var got []string
	for _, f := range v.Findings {
		if !slices.Contains(got, f.Invariant) {
			got = append(got, f.Invariant)
		}
	}
	if !slices.Equal(got, want) {
		t.Fatalf("broken invariants %v, want %v: %+v", got, want, v.Findings)
	}
	if len(want) > 0 && !strings.Contains(v.Findings[0].Text, text) {
		t.Errorf("%q does not contain %q", v.Findings[0].Text, text)
	}
	return v
}

func TestACleanRolloutBreaksNoInvariant(t *testing.T) {
	if v := checkFindings(t, cleanRollout(nil), ""); v.Moves != 1 || v.MovesAllowed != 1 {
		t.Errorf("%d moves of %d allowed, want 1 of 1", v.Moves, v.MovesAllowed)
	}
	onDelete := newHistory(plan.Shape{Members: 3, OnDelete: true}, 1)
	onDelete.replace(1, 2)
	onDelete.replace(5, 0)
	onDelete.moveLeader(9, 2)
	onDelete.replace(10, 1)
	checkFindings(t, onDelete.converge(15), "")
}

// Invariant I1 in pkg/roll/doc.go.
func TestTakingDownAPodWhileAMemberIsFrozenIsReported(t *testing.T) {
	disturbed := func(kind plan.Kind, from, to float64) Record {
		return cleanRollout(func(t *historyBuilder) { t.addFault(plan.Fault{Kind: kind}, 0, from, to) })
	}
	frozen := func(from, to float64) Record { return disturbed(plan.Freeze, from, to) }
	checkFindings(t, disturbed(plan.CrashNode, 2, 8), "member 0 was disturbed", "I1")
	checkFindings(t, frozen(2, 8), "member 0 was disturbed", "I1")
	checkFindings(t, frozen(5, 8), "") // one second before the write is too late to notice it
	checkFindings(t, frozen(1, 5), "") // the member answers again
	v := Judge(frozen(2, 8))
	if !slices.ContainsFunc(v.Findings, func(f Finding) bool { return strings.Contains(f.Text, "a quorum is 2") }) {
		t.Errorf("no finding about the quorum: %+v", v.Findings)
	}
}

// Invariant I1 in pkg/roll/doc.go.
func TestTakingDownAPodWhileAnotherOneIsDownIsReported(t *testing.T) {
	evicted := func(second float64) Record {
		return cleanRollout(func(t *historyBuilder) {
			t.evictWithoutReview(second, 0)
			t.terminatePod(second, 0)
			t.Report.Unlocks = append(t.Report.Unlocks, observer.Unlock{Unlocked: t.at(second), Locked: t.at(second)})
		})
	}
	checkFindings(t, evicted(3), "pod 0 was down", "I1")
	checkFindings(t, evicted(5.5), "") // half a second before the write is too late to notice it
}

// The outage of a pod begins when its deletion begins. It does not begin again when the pod
// is recreated.
// Invariant I1 in pkg/roll/doc.go.
func TestTakingDownAPodWhileARecreatedOneIsNotReadyIsReported(t *testing.T) {
	evicted := func(second float64) Record {
		return cleanRollout(func(t *historyBuilder) {
			t.evictWithoutReview(second, 0)
			t.pod(second, 0, func(p *observer.PodState) { p.Terminating, p.Ready = true, false })
			t.pod(5.8, 0, func(p *observer.PodState) { p.Deleted = true })
			t.pod(5.9, 0, func(p *observer.PodState) { *p = observer.PodState{UID: "second", Revision: oldRevision} })
		})
	}
	checkFindings(t, evicted(3), "pod 0 was down", "I1")
	checkFindings(t, evicted(5), "")
	stale := evicted(3)
	stale.Incidents = append(stale.Incidents, Incident{Fault: plan.Fault{Kind: plan.StaleReads, Every: 2 * time.Second}, Member: None, From: stale.Started, To: stale.Started.Add(5 * time.Second)})
	checkFindings(t, stale, "") // the function saw pods as they were two seconds before
}

// etcdroll must know at once which pod it has taken down itself.
// Invariant I1 in pkg/roll/doc.go.
func TestTakingDownTheNextPodBeforeTheLastOneIsReadyIsReported(t *testing.T) {
	b := newHistory(three, 0)
	b.open(1, 2)
	b.terminatePod(1.2, 2)
	b.pod(1.6, 2, func(p *observer.PodState) { *p = observer.PodState{UID: "second", Revision: newRevision} })
	b.write(1.7, func(s *observer.SetState) { s.Partition = 3 })
	b.Report.Unlocks[0].Locked = b.at(1.7)
	b.open(1.9, 1) // Kubernetes waits for pod 2, so the StatefulSet stays open
	b.pod(3, 2, func(p *observer.PodState) { p.Ready = true })
	b.Report.Replaced[0].Ready = b.at(3)
	delete(b.down, 2)
	checkFindings(t, b.finish(4), "pod 2 was down since", "I1", "I5")
}

// Invariant I1 in pkg/roll/doc.go.
func TestTwoPodsThatAreDownBecauseOfEtcdrollAreReported(t *testing.T) {
	b := newHistory(three, 0)
	b.open(1, 2)
	b.terminatePod(1.2, 2)
	b.terminatePod(1.4, 1)
	b.createSuccessor(2, 2)
	checkFindings(t, b.finish(3), "2 pods were down", "I1", "I3", "I5")
}

// Invariant I1 in pkg/roll/doc.go.
func TestWithOnDeleteEachDeleteIsChecked(t *testing.T) {
	b := newHistory(plan.Shape{Members: 3, OnDelete: true}, 1)
	b.addFault(plan.Fault{Kind: plan.Cut}, 0, -5, 3)
	b.replace(1, 2)
	checkFindings(t, b.finish(4), "member 0 was disturbed", "I1", "I5")
}

// Invariant I2 in pkg/roll/doc.go.
func TestTakingDownTheLeaderIsReported(t *testing.T) {
	b := newHistory(three, 1)
	b.replace(1, 2)
	b.replace(5, 1) // it is the leader
	b.moveLeader(5.5, 2)
	b.replace(9, 0)
	checkFindings(t, b.converge(14), "unlocked while its member was the leader", "I2")

	movedByTest := func(second float64) Record {
		return cleanRollout(func(t *historyBuilder) {
			t.addFault(plan.Fault{Kind: plan.MoveLeader}, 1, second, second)
			t.elect(second+0.1, 1)
			t.moveLeader(6.5, 2)
		})
	}
	checkFindings(t, movedByTest(2.9), "unlocked while its member was the leader", "I2") // etcdroll can notice it within three seconds
	checkFindings(t, movedByTest(5.5), "")                                               // but not within half a second
}

// Invariant I3 in pkg/roll/doc.go.
func TestAnOpenStatefulSetWithSeveralReplaceablePodsIsReported(t *testing.T) {
	r := cleanRollout(nil)
	r.Report.Unlocks[1].Replaceable = 2
	checkFindings(t, r, "2 outdated pods", "I3")
}

// Invariant I5 in pkg/roll/doc.go.
func TestARolloutThatDoesNotEndInTimeIsReported(t *testing.T) {
	b := newHistory(three, 1)
	b.replace(1, 2)
	checkFindings(t, b.finish(120), "not converged", "I5")

	late := cleanRollout(nil)
	late.MaxDuration = 10 * time.Second
	checkFindings(t, late, "the maximum is 10s", "I5")
	late.Resumed = 1 // then it has more time
	late.Halts = []Halt{{ID: "1", Reason: "PartitionContention", Message: "another program"}}
	checkFindings(t, late, "but no fault of the plan is a reason", "I5")
	late.Plan.Faults = []plan.Fault{{Kind: plan.ResetPartition}}
	checkFindings(t, late, "")
	late.Halts[0].Reason = ""
	checkFindings(t, late, "without a reason", "I5")
}

// lastPodDeleted is a rollout until the last pod is deleted, after eight seconds.
func lastPodDeleted() *historyBuilder {
	b := newHistory(three, 0)
	b.replace(1, 2)
	b.replace(4, 1)
	b.moveLeader(7, 2)
	b.open(8, 0)
	b.terminatePod(8.2, 0)
	return b
}

// Invariant I8 in pkg/roll/doc.go.
func TestMarkingTheRolloutAsConvergedTooEarlyIsReported(t *testing.T) {
	mark := func(s *observer.SetState) { s.Annotations[keys.AnnotationConvergedRevision] = newRevision }
	early := func(second float64, change func(*observer.SetState)) Record {
		b := lastPodDeleted()
		if second < 9 {
			b.write(second, change)
			b.createSuccessor(9, 0)
		} else {
			b.createSuccessor(9, 0)
			b.write(second, change)
		}
		return b.converge(15)
	}
	checkFindings(t, early(12, mark), "")
	checkFindings(t, early(8.7, mark), "it is open", "I8")
	checkFindings(t, early(12, func(s *observer.SetState) { mark(s); s.ObservedGeneration-- }), "had not seen the last change", "I8", "I5")
}

// The last pod is recreated, but it is not Ready.
// Invariant I8 in pkg/roll/doc.go.
func TestMarkingTheRolloutAsConvergedBeforeTheLastPodIsReadyIsReported(t *testing.T) {
	b := lastPodDeleted()
	b.pod(9, 0, func(p *observer.PodState) { *p = observer.PodState{UID: "last", Revision: newRevision} })
	b.write(9.1, func(s *observer.SetState) { s.Partition = 3 })
	b.Report.Unlocks[2].Locked = b.at(9.1)
	b.write(9.5, func(s *observer.SetState) { s.Annotations[keys.AnnotationConvergedRevision] = newRevision })
	b.pod(11, 0, func(p *observer.PodState) { p.Ready = true })
	b.Report.Replaced[2].Ready = b.at(11)
	delete(b.down, 0)
	checkFindings(t, b.converge(15), "pod 0 is not Ready", "I8")
}

// Once a rollout has finished, etcdroll must do nothing until the template changes again.
// Invariant I10 in pkg/roll/doc.go.
func TestWritesAndEventsAfterTheEndAreReported(t *testing.T) {
	for _, after := range []Aftermath{{StatefulSetChanges: []string{"x"}}, {FunctionWrites: []string{"x"}}, {TriggerEvents: []string{"x"}}} {
		r := cleanRollout(nil)
		r.AfterEnd = after
		checkFindings(t, r, "after the end: x", "I10")
	}
}

func TestLostWritesAreReported(t *testing.T) {
	r := cleanRollout(nil)
	r.WriterError = "3 of 50 acknowledged writes are lost"
	checkFindings(t, r, "3 of 50", "Writes")
}
