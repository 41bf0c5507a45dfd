package probe

import (
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Member 2 is three entries behind the leader, and applies one more before each Status.
// Case ET-18 in test/checks/cases.
func TestMemberThatCatchesUpInTimePasses(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	fakes[2].onStatus = func(n int, s *pb.StatusResponse) {
		s.RaftAppliedIndex = min(fakeRaftIndex, fakeRaftIndex-4+uint64(n))
	}
	r := probeFakes(t, fakes)
	wantAllPass(t, judge(r, snapshot.Plan{Pod: 1}))
	if m := r.Members[2]; m.First.Applied != fakeRaftIndex-3 || m.Last.Applied != fakeRaftIndex {
		t.Errorf("progress was first %+v and last %+v", m.First, m.Last)
	}
	if n := fakes[1].countCalls("Status"); n != 2 {
		t.Errorf("member 1, which was not behind, was asked %d times, want 2", n)
	}
}

// The leader always has new entries. So members need to reach only the commit index of its
// first Status. Otherwise a busy cluster would never pass.
// Case ET-18 in test/checks/cases.
func TestMembersNeedToReachOnlyTheFirstCommitIndex(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	for _, f := range fakes {
		f.onStatus = func(n int, s *pb.StatusResponse) {
			s.RaftIndex = fakeRaftIndex + uint64(100*n)
			s.RaftAppliedIndex = s.RaftIndex - 90
		}
	}
	r := probeFakes(t, fakes)
	if r.Commit != fakeRaftIndex+100 {
		t.Errorf("commit index %d, want that of the first Status", r.Commit)
	}
	wantAllPass(t, judge(r, snapshot.Plan{Pod: 2}))
}

// Case ET-18 in test/checks/cases.
func TestMemberThatStaysBehindFails(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	fakes[2].status.RaftAppliedIndex = fakeRaftIndex - 3
	p := newQuickProber()
	start := time.Now()
	r := p.Probe(t.Context(), endpointsOf(fakes), etcd.Credentials{})
	if took := time.Since(start); took < p.CatchUpWindow {
		t.Errorf("the probe took %s, and did not wait for %s", took, p.CatchUpWindow)
	}
	v := judge(r, snapshot.Plan{Pod: 1})
	wantOnlyFailed(t, v, guard.CaughtUp)
	wantFinding(t, v.Get(guard.CaughtUp), []int{2}, "etcd-2", " 3")
}

// Members before 3.4 have only one index in their Status. It is the applied index.
func TestTheProgressOfOldMembersIsKnown(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	for _, f := range fakes {
		f.status.Version, f.status.RaftAppliedIndex = "3.3.27", 0
	}
	for behind, passes := range map[uint64]bool{0: true, 3: false} {
		fakes[2].status.RaftIndex = fakeRaftIndex - behind
		if f := judge(probeFakes(t, fakes), snapshot.Plan{Pod: 1}).Get(guard.CaughtUp); f.Passed != passes {
			t.Errorf("%d entries behind: %s", behind, f.Measured)
		}
	}
}

// Member 2 applies entries, but is still far behind at the end of the probe.
// Case ET-19 in test/checks/cases.
func TestAMemberThatIsStillFarBehindFailsDespiteItsProgress(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	fakes[2].onStatus = func(n int, s *pb.StatusResponse) { s.RaftAppliedIndex = 100 + uint64(n) }
	p := newQuickProber()
	r := p.Probe(t.Context(), endpointsOf(fakes), etcd.Credentials{})
	wantOnlyFailed(t, judge(r, snapshot.Plan{Pod: 1}), guard.CaughtUp)
	if m := r.Members[2]; m.Last.Applied <= m.First.Applied {
		t.Errorf("the result shows no progress: first %+v, last %+v", m.First, m.Last)
	}
}

// Waiting only makes sense for a member that can catch up in time. A member that is more than MaxLag entries
// behind is asked only at the beginning and at the end of the probe.
// Case ET-18 in test/checks/cases.
func TestNoWaitForAMemberThatIsFarBehind(t *testing.T) {
	p := newPatientProber()
	p.MaxLag, p.CatchUpWindow = 10, 30*time.Second
	fakes := newFakeMembers(t, 3)
	fakes[2].status.RaftAppliedIndex = fakeRaftIndex - p.MaxLag - 1
	start := time.Now()
	r := p.Probe(t.Context(), endpointsOf(fakes), etcd.Credentials{})
	if took := time.Since(start); took > 5*time.Second {
		t.Errorf("the probe took %s", took)
	}
	wantOnlyFailed(t, judge(r, snapshot.Plan{Pod: 1}), guard.CaughtUp)
	if n := fakes[2].countCalls("Status"); n != 2 {
		t.Errorf("member 2 was asked %d times, want 2", n)
	}
}

// All members have applied the same number of entries. If their revisions differ, their
// contents differ.
// Case ET-16 in test/checks/cases.
func TestDifferentRevisionsAtTheSameIndexFailTheGate(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	fakes[1].status.Header.Revision = 499
	r := probeFakes(t, fakes)
	v := judge(r, snapshot.Plan{Pod: 2})
	wantOnlyFailed(t, v, guard.RevisionsConsistent)
	wantFinding(t, v.Get(guard.RevisionsConsistent), []int{1}, "etcd-0", "etcd-1")
}

// A member reads its applied index and its revision one after the other. Under load, an entry can be applied in
// between, and the revision then seems to differ from that of other members. So the gate fails only if it differs
// at the beginning and also at the end of the probe.
// Case ET-16 in test/checks/cases.
func TestADifferenceAtOnlyOneTimePassesTheGate(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	fakes[1].onStatus = func(n int, s *pb.StatusResponse) { s.Header.Revision = 498 + min(int64(n), 2) } // 499, then 500
	r := probeFakes(t, fakes)
	wantAllPass(t, judge(r, snapshot.Plan{Pod: 2}))
	if m := r.Members[1]; m.First.Revision != 499 || m.Last.Revision != 500 {
		t.Errorf("progress was first %+v and last %+v", m.First, m.Last)
	}
}

// Case ET-13 in test/checks/cases.
func TestAnAlarmFailsItsGate(t *testing.T) {
	member := snapshot.ID(fakeMemberID(1))
	for _, c := range []struct {
		number pb.AlarmType
		kind   snapshot.AlarmKind
		name   string // as etcd gives it
		gate   guard.GateKind
	}{
		{pb.AlarmType_NOSPACE, snapshot.AlarmNoSpace, "NOSPACE", guard.Soft},
		{pb.AlarmType_CORRUPT, snapshot.AlarmCorrupt, "CORRUPT", guard.Hard},
		{7, snapshot.AlarmOther, "7", guard.Hard},
	} {
		fakes := newFakeMembers(t, 3)
		for _, f := range fakes {
			f.alarms = []*pb.AlarmMember{{MemberID: fakeMemberID(1), Alarm: c.number}}
		}
		r := probeFakes(t, fakes)
		if len(r.Alarms) != 1 || r.Alarms[0].Member != member || r.Alarms[0].Kind != c.kind ||
			!strings.Contains(r.Alarms[0].Text, c.name) || !isRecorded(t, c.name+" alarm", r.Alarms[0].Text) {
			t.Fatalf("%s: alarms %+v", c.name, r.Alarms)
		}
		v := judge(r, snapshot.Plan{Pod: 2})
		wantOnlyFailed(t, v, guard.NoAlarms)
		if f := v.Get(guard.NoAlarms); f.Kind != c.gate || !strings.Contains(f.Measured, r.Alarms[0].Text) ||
			!strings.Contains(f.Measured, member.String()) || !isRecorded(t, c.name+" finding", f.Measured) {
			t.Errorf("%s: gate %+v", c.name, f)
		}
	}
}

// Case ET-14 in test/checks/cases.
func TestAlarmsAreReadButNeverChanged(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	fakes[0].alarms = []*pb.AlarmMember{{MemberID: fakeMemberID(1), Alarm: pb.AlarmType_NOSPACE}}
	probeFakes(t, fakes)
	calls := 0
	for _, f := range fakes {
		calls += f.countCalls("AlarmGET")
		if f.countCalls("AlarmDEACTIVATE")+f.countCalls("AlarmACTIVATE") > 0 {
			t.Error("an alarm was changed")
		}
	}
	if calls != 1 || fakes[0].countCalls("AlarmGET") != 1 {
		t.Errorf("%d calls for the alarms, want one to the leader", calls)
	}
	fakes[0].alarms = nil // the operator has cleared the alarm
	r := probeFakes(t, fakes)
	wantAllPass(t, judge(r, snapshot.Plan{Pod: 2}))
}

// Every member could answer, but a follower may have to ask the leader first.
func TestTheLeaderIsAskedForAlarms(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	for _, f := range fakes {
		f.status.Leader = fakeMemberID(2)
	}
	r := probeFakes(t, fakes)
	if r.AlarmsRead != snapshot.Yes || fakes[2].countCalls("AlarmGET") != 1 || fakes[0].countCalls("AlarmGET")+fakes[1].countCalls("AlarmGET") != 0 {
		t.Errorf("alarms read: %v; or more members than the leader were asked", r.AlarmsRead)
	}
}

func TestAnotherMemberIsAskedForAlarmsIfTheLeaderRefuses(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	fakes[0].errors["AlarmGET"] = errDenied
	fakes[1].alarms = []*pb.AlarmMember{{MemberID: fakeMemberID(2), Alarm: pb.AlarmType_NOSPACE}}
	r := probeFakes(t, fakes)
	if r.AlarmsRead != snapshot.Yes || len(r.Alarms) != 1 || r.Members[0].Problem != snapshot.NoProblem {
		t.Errorf("alarms read %v: %+v; leader %+v", r.AlarmsRead, r.Alarms, r.Members[0])
	}
}
