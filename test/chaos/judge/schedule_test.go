package judge

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// with returns the record with these features. cleanRollout unlocks pod 2, 1 and 0 at the seconds 1, 6 and 10.
func with(r Record, f plan.Features) Record {
	r.Plan.Features = f
	return r
}

func second(r Record, n float64) time.Time {
	return r.Started.Add(time.Duration(n * float64(time.Second)))
}

func TestARestartOutsideTheWindowIsReported(t *testing.T) {
	closed := func(after int, from, to float64) Record {
		r := with(cleanRollout(nil), plan.Features{ClosedFor: time.Second, ClosesAfter: after})
		r.Window = Window{second(r, from), second(r, to)}
		return r
	}
	checkFindings(t, closed(0, 0, 0.5), "")
	checkFindings(t, closed(0, 0, 2), "pod 2 was unlocked, but the window was closed", "Windows")
	checkFindings(t, closed(1, 2, 5.5), "")
	checkFindings(t, closed(1, 2, 7), "pod 1 was unlocked", "Windows")
	checkFindings(t, closed(1, 5, 7), "") // too late to notice it
	neverOpened := closed(2, 6.5, 0)
	neverOpened.Window.Opened = time.Time{}
	checkFindings(t, neverOpened, "pod 0 was unlocked", "Windows")
}

func TestOnlyTheRestartOfAHealthyMemberWaitsForTheWindow(t *testing.T) {
	for name, c := range map[string]struct {
		before   func(*historyBuilder)
		reported bool
	}{
		"a healthy member": {func(*historyBuilder) {}, true},
		"an eviction":      {func(b *historyBuilder) { b.allowEviction(1, 2) }, false},
		"a full database":  {func(b *historyBuilder) { b.addFault(plan.Fault{Kind: plan.FullDatabase}, None, 0, 9) }, false},
		"a repair": {func(b *historyBuilder) {
			b.Plan.Faults = []plan.Fault{{Kind: plan.BrokenMember, Member: 2, Count: 1}}
			b.pod(0.5, 2, func(p *observer.PodState) { p.Ready = false })
		}, false},
		"a pod that waits for a node": {func(b *historyBuilder) {
			b.pod(0.5, 2, func(p *observer.PodState) { p.UID, p.Ready = "after a drain", false })
		}, true},
	} {
		b := newHistory(plan.Shape{Members: 3, OnDelete: true}, 1)
		b.Plan.Features.ClosedFor, b.Window.Closed = time.Minute, b.Started
		c.before(b)
		b.terminatePod(2, 2)
		var v Verdict
		newAnalysis(b.finish(3)).checkSchedule(&v)
		if (len(v.Findings) > 0) != c.reported {
			t.Errorf("%s: %+v", name, v.Findings)
		}
	}
}

func TestALastMemberThatDoesNotWaitForItsTimeIsReported(t *testing.T) {
	checkFindings(t, with(cleanRollout(nil), plan.Features{Hold: 3 * time.Second}), "")
	checkFindings(t, with(cleanRollout(nil), plan.Features{Hold: 6 * time.Second}), "pod 0 was unlocked as the last member, but pod 1 was only 3s old", "Holds")
}

func TestALastMemberThatDoesNotWaitForItsApprovalIsReported(t *testing.T) {
	approved := func(at float64, revision string) Record {
		r := with(cleanRollout(nil), plan.Features{ApproveAfter: time.Second})
		r.Approvals = []Approval{{second(r, at), revision}}
		return r
	}
	checkFindings(t, approved(9, newRevision), "")
	checkFindings(t, approved(11, newRevision), "pod 0 was unlocked as the last member", "Holds")
	checkFindings(t, approved(9, "another"), "nobody had approved revision new", "Holds")
}

func TestTheLastMemberWithTheOldTemplateIsHeldAfterAnotherChange(t *testing.T) {
	b := newHistory(plan.Shape{Members: 3, OnDelete: true}, 1)
	b.Plan.Features.ApproveAfter = time.Second
	b.replace(1, 2)
	b.replace(5, 1)
	b.write(8, func(s *observer.SetState) { s.UpdateRevision = "newer" })
	b.terminatePod(9, 0)
	var v Verdict
	if newAnalysis(b.finish(10)).checkSchedule(&v); len(v.Findings) != 1 {
		t.Errorf("want one finding, about pod 0: %+v", v.Findings)
	}
}
