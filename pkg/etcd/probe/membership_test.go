package probe

import (
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Member 2 reports itself as the leader of a newer term. The others still report member 0.
// Case ET-04 in test/checks/cases.
func TestDifferentLeadersFailTheGates(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	fakes[2].status.Leader, fakes[2].status.RaftTerm = fakeMemberID(2), 8
	r := probeFakes(t, fakes)
	if r.Commit != 0 {
		t.Errorf("commit index %d, want 0, because the leader is unknown", r.Commit)
	}
	wantOnlyFailed(t, judge(r, snapshot.Plan{Pod: 1}), guard.LeaderAgreed, guard.CaughtUp)
}

// Case ET-04 in test/checks/cases.
func TestDifferentClusterIDFailsTheGate(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	fakes[1].status.Header.ClusterId = 1
	r := probeFakes(t, fakes)
	v := judge(r, snapshot.Plan{Pod: 2})
	wantOnlyFailed(t, v, guard.MembershipMatches)
	wantFinding(t, v.Get(guard.MembershipMatches), []int{1}, " 1")
}

// The member list has a fourth voter without a name. So a quorum is three, and without the
// pod to replace only two are left.
// Case ET-07 in test/checks/cases.
func TestMemberThatNeverStartedFailsTheGates(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	peers := slices.Concat(fakes[0].peers, []*pb.Member{{ID: 0x4d}})
	for _, f := range fakes {
		f.peers = peers
	}
	r := probeFakes(t, fakes)
	v := judge(r, snapshot.Plan{Pod: 2})
	wantOnlyFailed(t, v, guard.MembershipMatches, guard.QuorumRemains)
	wantFinding(t, v.Get(guard.MembershipMatches), []int{0, 1, 2}, "4d")
}

// Member 1 lists another learner, and member 2 says that it is a learner itself.
// Case ET-24 in test/checks/cases.
func TestLearnerInOneMemberListFailsTheGate(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	fakes[1].peers = slices.Concat(fakes[0].peers, []*pb.Member{{ID: 5, Name: "extra", IsLearner: true}})
	fakes[2].status.IsLearner = true
	r := probeFakes(t, fakes)
	v := judge(r, snapshot.Plan{Pod: 0})
	wantOnlyFailed(t, v, guard.MembershipMatches, guard.NoLearners, guard.QuorumRemains)
	wantFinding(t, v.Get(guard.NoLearners), []int{1, 2}, " 5", "etcd-2")
}

// After an upgrade to etcd 3.6, a removed member can appear again, here only in the list of member 2. Member 1
// lists the right members in another order, which does not matter.
// Case ET-25 in test/checks/cases.
func TestRemovedMemberInOneMemberListFailsTheGate(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	fakes[2].peers = slices.Concat(fakes[0].peers, []*pb.Member{{ID: 5, Name: "removed"}})
	fakes[1].peers = []*pb.Member{fakes[0].peers[2], fakes[0].peers[1], fakes[0].peers[0]}
	r := probeFakes(t, fakes)
	v := judge(r, snapshot.Plan{Pod: 1})
	wantOnlyFailed(t, v, guard.MembershipMatches, guard.QuorumRemains) // of four voters, three are a quorum
	if f := v.Get(guard.MembershipMatches); !strings.HasPrefix(f.Measured, "etcd-2 ") {
		t.Errorf("measured %q", f.Measured)
	}
}

// The new template runs etcd 3.6.16.
// Case ET-27 in test/checks/cases.
func TestVersionComesFromTheMembers(t *testing.T) {
	fakes := newFakeMembers(t, 3)
	for i, v := range []string{"3.4.30", "3.4.30", "3.4.31"} {
		fakes[i].status.Version = v
	}
	r := probeFakes(t, fakes)
	v := judge(r, snapshot.Plan{Pod: 2})
	wantOnlyFailed(t, v, guard.UpgradeSupported)
	wantFinding(t, v.Get(guard.UpgradeSupported), nil, "3.4.30", "3.6.16")
}

func TestDowngradeTargetAndStorageFormatAreMinorVersions(t *testing.T) {
	for _, c := range []struct {
		info *pb.DowngradeInfo
		want string
	}{
		{nil, ""},
		{&pb.DowngradeInfo{TargetVersion: "3.5.0"}, ""},
		{&pb.DowngradeInfo{Enabled: true, TargetVersion: "3.5.0"}, "3.5"},
		{&pb.DowngradeInfo{Enabled: true, TargetVersion: "3.5"}, "3.5"},
	} {
		fakes := newFakeMembers(t, 1)
		fakes[0].status.DowngradeInfo = c.info
		fakes[0].status.StorageVersion = "3.6.0"
		r := probeFakes(t, fakes)
		if got := r.Members[0].DowngradeTo; got != c.want {
			t.Errorf("%v gives %q, want %q", c.info, got, c.want)
		}
		if got := r.Members[0].StorageFormat; got != "3.6" {
			t.Errorf("the storage format is %q", got)
		}
	}
}
