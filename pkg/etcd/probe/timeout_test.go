package probe

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// timeForProbe is the time that roll-fn has for a probe, because it must respond to an event soon after.
const timeForProbe = 8 * time.Second

// Case ET-10 in test/checks/cases.
func TestProbeOfSilentMembersEndsInTime(t *testing.T) {
	t.Parallel()
	fakes := newFakeMembers(t, 3)
	e := endpointsOf(fakes)
	e[0].Address, e[1].Address = silentAddress(t), silentAddress(t)
	fakes[2].status.RaftAppliedIndex-- // only the silent leader knows that member 2 is behind, so the probe must not wait for it
	start := time.Now()
	r := New(snapshot.DefaultLimits()).Probe(t.Context(), e, etcd.Credentials{})
	if took := time.Since(start); took >= timeForProbe {
		t.Errorf("the probe took %s", took)
	}
	for i := range 2 {
		if m := r.Members[i]; m.Reached || m.Problem != snapshot.TimedOut || !strings.Contains(m.Detail, " 2.") || !isRecorded(t, strconv.Itoa(i), m.Detail) {
			t.Errorf("member %d: %+v", i, m)
		}
	}
	if !r.Members[2].Reached {
		t.Errorf("member 2 answers, but is not reached: %+v", r.Members[2])
	}
}

// The probe asks a silent member at its beginning and at its end.
// Case ET-10 in test/checks/cases.
func TestSecondQuestionToASilentMemberHasAShortTimeout(t *testing.T) {
	t.Parallel()
	p := Prober{CallTimeout: 5 * time.Second}
	start := time.Now()
	p.Probe(t.Context(), []etcd.Endpoint{{Address: silentAddress(t)}}, etcd.Credentials{})
	const slack = 3 * time.Second // for a busy machine
	want := p.CallTimeout + lastStatusTimeout
	if took := time.Since(start); took < want || took > want+slack {
		t.Errorf("the probe took %s, want %s", took, want)
	}
}

// Each call takes as long as it can: Status is answered just before its timeout, and the others never.
// Case ET-10 in test/checks/cases.
func TestSlowestPossibleProbeEndsInTime(t *testing.T) {
	t.Parallel()
	fakes := newFakeMembers(t, 3)
	for i, calls := range [][]string{{"MemberList", "Range", "AlarmGET"}, {"Range", "AlarmGET", "Authenticate"}, {"Authenticate", "AlarmGET", "Range"}} {
		for _, c := range calls {
			fakes[i].hangs[c] = true
		}
		fakes[i].delays["Status"] = 2 * time.Second
	}
	start := time.Now()
	r := New(snapshot.DefaultLimits()).Probe(t.Context(), endpointsOf(fakes), etcd.Credentials{User: "u", Password: "p"})
	if took := time.Since(start); took >= timeForProbe {
		t.Errorf("the probe took %s", took)
	}
	if v := judge(r, snapshot.Plan{Pod: 2}); v.Get(guard.LinearizableRead).Passed || v.Get(guard.NoAlarms).Passed {
		t.Error("a gate passes although its data is missing")
	}
}

// Without a quorum, etcd does not answer these calls. All members are running, and the result
// must show this.
// Case ET-11 in test/checks/cases.
func TestMembersAnswerWithoutAQuorumButCannotRead(t *testing.T) {
	t.Parallel()
	fakes := newFakeMembers(t, 3)
	for _, f := range fakes {
		f.hangs["Range"], f.hangs["MemberListLinearizable"], f.hangs["AlarmGET"], f.hangs["Authenticate"] = true, true, true, true
	}
	r := newQuickProber().Probe(t.Context(), endpointsOf(fakes), etcd.Credentials{})
	v := judge(r, snapshot.Plan{Pod: 2})
	for i, m := range r.Members {
		if !m.Reached || len(m.Peers) != 3 || m.Read != snapshot.No || m.Problem != snapshot.TimedOut ||
			!strings.HasPrefix(m.Detail, "Range: ") || !isRecorded(t, strconv.Itoa(i), m.Detail) {
			t.Errorf("member %d: %+v", i, m)
		}
		if fakes[i].countCalls("MemberListLinearizable") > 0 {
			t.Error("the probe read the member list with a call that needs a quorum")
		}
	}
	if !v.Get(guard.MembersReachable).Passed || v.Get(guard.LinearizableRead).Passed || v.Get(guard.QuorumRemains).Passed || v.Get(guard.NoAlarms).Passed {
		t.Errorf("verdict %+v", v)
	}
}

func TestMissingMemberListDoesNotAffectOtherAnswers(t *testing.T) {
	t.Parallel()
	fakes := newFakeMembers(t, 3)
	fakes[1].hangs["MemberList"] = true
	r := newQuickProber().Probe(t.Context(), endpointsOf(fakes), etcd.Credentials{})
	if m := r.Members[1]; !m.Reached || m.Read != snapshot.Yes || m.Peers != nil || !strings.HasPrefix(m.Detail, "MemberList: ") {
		t.Errorf("member 1: %+v", m)
	}
	wantOnlyFailed(t, judge(r, snapshot.Plan{Pod: 2}), guard.MembershipMatches, guard.NoLearners)
}
