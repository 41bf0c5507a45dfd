package probe

import (
	"context"
	"encoding/json"
	"net"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

func TestHealthyClusterPassesEveryGate(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	r := probeFakes(t, fakes)
	wantAllPass(t, judge(r, snapshot.Plan{Pod: 2}))
	if r.Commit != fakeRaftIndex || r.AlarmsRead != snapshot.Yes || r.Auth != snapshot.No {
		t.Errorf("commit %d, alarms read %v, auth %v", r.Commit, r.AlarmsRead, r.Auth)
	}
	m := r.Members[1]
	want := snapshot.Sample{Applied: fakeRaftIndex, Revision: 500} // as newFakeMembers sets it
	if m.ID != snapshot.ID(fakeMemberID(1)) || m.First != want || m.Last != want || m.ReadTook <= 0 || m.Problem != snapshot.NoProblem || m.Detail != "" {
		t.Errorf("member 1: %+v", m)
	}
	for i, f := range fakes {
		if f.acceptedConnections.Load() != 2 {
			t.Errorf("member %d was asked over %d connections, want one for etcd's API and one for its metrics", i, f.acceptedConnections.Load())
		}
		eventually(t, func() bool { return f.openConnections.Load() == 0 }, "connection to member %d is still open", i)
	}
}

// Each answer must be stored at the index of its endpoint, in whatever order the
// endpoints are given.
func TestMembersAreStoredByIndex(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	e := endpointsOf(fakes)
	r := newPatientProber().Probe(t.Context(), []etcd.Endpoint{e[2], e[0]}, etcd.Credentials{})
	if len(r.Members) != 3 || r.Members[2].ID != snapshot.ID(fakeMemberID(2)) || r.Members[0].ID != snapshot.ID(fakeMemberID(0)) || r.Members[1].Reached {
		t.Errorf("members: %+v", r.Members)
	}
	for _, invalid := range []int{-1, snapshot.MaxReplicas, 900} {
		r = newPatientProber().Probe(t.Context(), []etcd.Endpoint{{Index: invalid, Address: fakes[0].address}}, etcd.Credentials{})
		if len(r.Members) != 0 {
			t.Errorf("the result for the invalid index %d has %d members", invalid, len(r.Members))
		}
	}
}

func TestPodWithoutAddressIsNotAsked(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	e := endpointsOf(fakes)
	e[1].Absent = true
	r := newPatientProber().Probe(t.Context(), e, etcd.Credentials{})
	if m := r.Members[1]; m.Reached || m.Problem != snapshot.Unreachable || !isRecorded(t, "", m.Detail) {
		t.Errorf("member 1: %+v", m)
	}
	if fakes[1].acceptedConnections.Load() != 0 {
		t.Error("the probe connected to a pod without an address")
	}
	if judge(r, snapshot.Plan{Pod: 2}).Get(guard.MembersReachable).Passed {
		t.Error("the gate MembersReachable passes although one member was not asked")
	}
}

// Member 2 becomes the leader during the probe. The result must show this.
// Case ET-21 in test/checks/cases.
func TestResultHasTheLeaderOfTheLastStatus(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	for _, f := range fakes {
		f.onStatus = func(n int, s *pb.StatusResponse) {
			if n > 1 { // the second Status of each member
				s.Leader, s.RaftTerm = fakeMemberID(2), 8
			}
		}
	}
	r := probeFakes(t, fakes)
	for i, m := range r.Members {
		if m.Leader != snapshot.ID(fakeMemberID(2)) || m.Term != 8 {
			t.Errorf("member %d reports leader %s in term %d, want member 2 in term 8", i, m.Leader, m.Term)
		}
	}
	if got := (snapshot.Snapshot{Members: r.Members}).LeaderIndex(); got != 2 {
		t.Errorf("leader index %d, want 2", got)
	}
}

// The member answers only the first Status.
func TestMemberLostDuringTheProbeIsNotReached(t *testing.T) {
	t.Parallel()
	fakes := newFakeMembers(t, 3)
	fakes[2].onStatus = func(int, *pb.StatusResponse) { fakes[2].hangs["Status"] = true }
	r := newQuickProber().Probe(t.Context(), endpointsOf(fakes), etcd.Credentials{})
	m := r.Members[2]
	if m.Reached || m.Leader != 0 || m.Problem != snapshot.TimedOut || !strings.HasPrefix(m.Detail, "Status: ") || !isRecorded(t, "", m.Detail) {
		t.Errorf("member 2: %+v", m)
	}
	wantOnlyFailed(t, judge(r, snapshot.Plan{Pod: 1}), guard.MembersReachable, guard.LeaderAgreed, guard.CaughtUp, guard.QuorumRemains)
}

// During the probe, Kubernetes gives the address of member 2 to the pod of another member.
func TestAnotherMemberBehindTheSameAddressIsNotReached(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	fakes[2].onStatus = func(n int, s *pb.StatusResponse) {
		if n > 1 { // the second Status
			s.Header.MemberId = 99
		}
	}
	r := probeFakes(t, fakes)
	if m := r.Members[2]; m.Reached || m.Problem != snapshot.OtherProblem || !isRecorded(t, "", m.Detail) {
		t.Errorf("member 2: %+v", m)
	}
}

// The member list contains wrong URLs. The probe must use only the addresses of the pods.
// Case ET-09 in test/checks/cases.
func TestAdvertisedAddressesAreNeverDialled(t *testing.T) {
	wrongMember := newFakeMembers(t, 1)[0]
	fakes := newFakeMembers(t, 3)
	for _, p := range fakes[0].peers { // all fakes share this list
		p.ClientURLs = []string{"http://" + wrongMember.address, "http://0.0.0.0:2379"}
		p.PeerURLs = p.ClientURLs
	}
	r := probeFakes(t, fakes)
	wantAllPass(t, judge(r, snapshot.Plan{Pod: 2}))
	if wrongMember.acceptedConnections.Load() != 0 {
		t.Error("the probe connected to an address from the member list")
	}
}

// Case ET-30 in test/checks/cases.
func TestLargeIDsAreNotRoundedInJSON(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	r := probeFakes(t, fakes)
	text, err := json.Marshal(r)
	if err != nil {
		t.Fatal(err)
	}
	var decoded struct {
		Members []struct{ ID, Cluster, Leader string }
	}
	if err := json.Unmarshal(text, &decoded); err != nil {
		t.Fatal(err)
	}
	if got := decoded.Members[2]; got.ID != "8e9e05c52164694f" || got.Leader != "8e9e05c52164694d" || got.Cluster != "cdf818194e3a8c32" {
		t.Errorf("IDs in JSON: %+v", got)
	}
}

// The others still show the leader's commit index, so the member itself may leave or be repaired.
func TestAMemberThatKnowsNoLeaderFailsOnlyThatGate(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	fakes[1].status.Leader = 0
	r := probeFakes(t, fakes)
	wantOnlyFailed(t, judge(r, snapshot.Plan{Pod: 2}), guard.LeaderAgreed)
}

// No process listens at the address of member 1. The probe must not wait for a timeout.
func TestRefusedConnectionIsReportedAtOnce(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	e := endpointsOf(fakes)
	e[1].Address = closedAddress(t)
	start := time.Now()
	r := newPatientProber().Probe(t.Context(), e, etcd.Credentials{})
	if took := time.Since(start); took > newPatientProber().CallTimeout/2 {
		t.Errorf("the probe took %s", took)
	}
	if m := r.Members[1]; m.Problem != snapshot.Unreachable || !strings.Contains(m.Detail, e[1].Address) || !isRecorded(t, "", m.Detail) {
		t.Errorf("problem %d, detail %q", m.Problem, m.Detail)
	}
}

func TestCancelledProbeReachesNoMember(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r := newPatientProber().Probe(ctx, endpointsOf(fakes), etcd.Credentials{})
	for i, m := range r.Members {
		if m.Reached || m.Read == snapshot.Yes || m.Problem == snapshot.NoProblem {
			t.Errorf("member %d: %+v", i, m)
		}
	}
}

// closedAddress returns an address that refuses connections.
func closedAddress(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	return listener.Addr().String()
}

// eventually waits until the condition is true. After 15 seconds, the test fails with the
// message.
func eventually(t *testing.T, condition func() bool, message string, args ...any) {
	t.Helper()
	for deadline := time.Now().Add(15 * time.Second); !condition(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf(message, args...)
		}
	}
}
