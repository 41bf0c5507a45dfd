package judge

import (
	"testing"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

func (b *historyBuilder) unready(second float64, indexes ...int) {
	for _, i := range indexes {
		b.pod(second, i, func(p *observer.PodState) { p.Ready = false })
	}
	b.sample(second)
}

func (b *historyBuilder) crash(second float64, index int) {
	b.down[index] = true
	b.unready(second, index)
}

func (b *historyBuilder) setCurrentRevision(second float64, revision string) {
	b.write(second, func(s *observer.SetState) { s.CurrentRevision = revision })
}

// recreate replaces a pod while the StatefulSet stays locked.
func (b *historyBuilder) recreate(second float64, index int) {
	b.terminatePod(second, index)
	b.createSuccessor(second+0.6, index)
}

// repairOfTwo deletes the crashed pods 0 and 2 of five right after each other.
func repairOfTwo(before func(*historyBuilder), faults ...plan.Fault) Record {
	b := newHistory(plan.Shape{Members: 5}, 1, faults...)
	b.crash(-0.9, 0)
	b.crash(-0.9, 2)
	before(b)
	b.setCurrentRevision(2, newRevision)
	b.terminatePod(3, 0)
	b.recreate(4, 2)
	b.createSuccessor(6, 0)
	b.replace(10, 4)
	b.replace(15, 3)
	b.moveLeader(19, 4)
	b.replace(20, 1)
	return b.converge(25)
}

func TestOnlyARepairMayDeleteAPodWhileAnotherOneIsDown(t *testing.T) {
	broken, nothing := plan.Fault{Kind: plan.BrokenMember, Member: 0, Count: 2}, func(*historyBuilder) {}
	checkFindings(t, repairOfTwo(nothing, broken), "")
	checkFindings(t, repairOfTwo(nothing), "pod 2 was down", "I1")
	stillAnswers := func(b *historyBuilder) { delete(b.down, 0); b.sample(1) }
	checkFindings(t, repairOfTwo(stillAnswers, broken), "pod 2 was down", "I1")
}

func TestARepairWithoutAQuorumIsReported(t *testing.T) {
	r := repairOfTwo(func(b *historyBuilder) { b.crash(0.1, 4) }, plan.Fault{Kind: plan.BrokenMember, Member: 0, Count: 2})
	checkFindings(t, r, "a quorum is 3", "I1")
}

func TestARepairedMemberThatFallsBackIsReported(t *testing.T) {
	repaired := func(then func(*historyBuilder)) Record {
		b := newHistory(three, 1, plan.Fault{Kind: plan.BrokenMember, Member: 0, Count: 1})
		b.crash(-0.9, 0)
		b.setCurrentRevision(1, newRevision)
		b.recreate(2, 0)
		then(b)
		b.replace(10, 2)
		b.moveLeader(14, 2)
		b.replace(15, 1)
		return b.converge(20)
	}
	checkFindings(t, repaired(func(*historyBuilder) {}), "")
	checkFindings(t, repaired(func(b *historyBuilder) { b.setCurrentRevision(5, oldRevision) }), "would recreate", "Repairs")
	checkFindings(t, repaired(func(b *historyBuilder) { // the template is not proven yet
		b.setCurrentRevision(5, oldRevision)
		b.setCurrentRevision(9, newRevision)
	}), "")
	checkFindings(t, repaired(func(b *historyBuilder) {
		b.pod(5, 0, func(p *observer.PodState) { p.UID, p.Revision = "again", oldRevision })
		b.recreate(6, 0)
	}), "got the old template", "Repairs")
}

// fullDatabase replaces the lowest pod first, which leads. No pod is Ready until the alarm is disarmed.
func fullDatabase(onDelete bool, between func(*historyBuilder)) Record {
	full := plan.Fault{Kind: plan.FullDatabase, Variant: plan.NewProbeIgnoresAlarm}
	b := newHistory(plan.Shape{Members: 3, OnDelete: onDelete}, 0, full)
	b.addFault(full, None, -1, 20)
	b.unready(-0.9, 0, 1, 2)
	b.moveLeader(1, 2)
	b.terminatePod(2, 0)
	b.pod(3, 0, func(p *observer.PodState) { *p = observer.PodState{UID: "second", Revision: newRevision} })
	delete(b.down, 0)
	b.sample(4)
	between(b)
	b.recreate(10, 1)
	b.moveLeader(14, 1)
	b.recreate(15, 2)
	b.pod(21, 0, func(p *observer.PodState) { p.Ready = true })
	return b.converge(25)
}

func TestUnderNOSPACEAnUnreadyPodIsUpWhileItsMemberAnswers(t *testing.T) {
	checkFindings(t, fullDatabase(false, func(*historyBuilder) {}), "")
	checkFindings(t, fullDatabase(true, func(*historyBuilder) {}), "")
	checkFindings(t, fullDatabase(false, func(b *historyBuilder) { b.crash(5, 0) }), "pod 0 was down", "I1")
	checkFindings(t, fullDatabase(false, func(b *historyBuilder) { b.Incidents[0].To = b.at(4) }), "pod 0 was down", "I1")
	checkFindings(t, fullDatabase(false, func(b *historyBuilder) { b.Incidents = nil }), "was down", "I1")
}

func TestConvergingUnderNOSPACEIsReported(t *testing.T) {
	r := fullDatabase(false, func(b *historyBuilder) { b.Alarmed = true })
	checkFindings(t, r, "still raised", "I8")
}

// scaleUp creates the pods 3 and 4 while the partition stays at 3.
func scaleUp(variant plan.Variant, revision string, early func(*historyBuilder)) Record {
	b := newHistory(three, 1, plan.Fault{Kind: plan.ScaleUp, Variant: variant})
	b.Plan.Shape.Members, b.down[3], b.down[4] = 5, true, true
	b.write(0.1, func(s *observer.SetState) { s.Replicas = 5 })
	b.Report.Unlocks = []observer.Unlock{{Unlocked: b.at(0.1), Locked: b.at(0.2)}}
	early(b)
	for i := 3; i < 5; i++ {
		second := float64(5 * i)
		b.pod(second, i, func(p *observer.PodState) { p.UID, p.Revision = "new member", revision })
		if revision == oldRevision {
			b.recreate(second+2, i)
			continue
		}
		b.pod(second+1, i, func(p *observer.PodState) { p.Ready = true })
		delete(b.down, i)
	}
	b.replace(30, 2)
	b.moveLeader(34, 4)
	b.replace(35, 1)
	b.replace(40, 0)
	return b.converge(45)
}

func TestNewMembersMustGetTheNewTemplateUnlessTheManifestLocksThem(t *testing.T) {
	nothing := func(*historyBuilder) {}
	checkFindings(t, scaleUp("", newRevision, nothing), "")
	checkFindings(t, scaleUp("", oldRevision, nothing), "pod 3 got the old template", "Repairs")
	checkFindings(t, scaleUp(plan.WithPartition, oldRevision, nothing), "")
}

func TestTakingDownAPodBeforeTheNewMembersExistIsReported(t *testing.T) {
	r := scaleUp("", newRevision, func(b *historyBuilder) { b.recreate(1, 0) })
	checkFindings(t, r, "pod 3 did not exist yet", "I1")
}

func TestAHaltIsAllowedOnlyForThePodThatHasNoNode(t *testing.T) {
	halted := func(second float64, reason string) Record {
		return cleanRollout(func(b *historyBuilder) {
			b.addFault(plan.Fault{Kind: plan.NoNode}, None, 0, 4)
			b.Halts = []Halt{{At: b.at(second), ID: "1", Reason: reason, Message: "add a node"}}
		})
	}
	checkFindings(t, halted(3, "Unschedulable"), "")
	checkFindings(t, halted(3, "NotHealthy"), "halted with NotHealthy", "I5")
	checkFindings(t, halted(7, "Unschedulable"), "halted with Unschedulable", "I5")
}

func TestAPauseThatBlocksADrainIsReported(t *testing.T) {
	drained := func(timedOut, evicted bool) Record {
		return cleanRollout(func(b *historyBuilder) {
			b.addFault(plan.Fault{Kind: plan.PauseDrain}, 0, 2, 5.9)
			b.Incidents[0].TimedOut = timedOut
			if evicted {
				b.allowEviction(5.8, 1)
			}
		})
	}
	checkFindings(t, drained(false, false), "")
	checkFindings(t, drained(true, true), "")
	checkFindings(t, drained(true, false), "was not evicted", "Evictions")
}
