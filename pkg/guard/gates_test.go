package guard

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// healthy is a cluster of n members on which every gate passes. Member 0 leads. The members
// have the ids 100, 101 and so on. All pods run the old revision "a"; the new one is "b".
func healthy(n int) snapshot.Snapshot {
	s := snapshot.Snapshot{
		Now: noon, Probed: true, Commit: 1000, AlarmsRead: snapshot.Yes, Auth: snapshot.No,
		Budget:   snapshot.Budget{Read: snapshot.Yes},
		Template: snapshot.Template{Data: snapshot.Persistent, Grace: 30 * time.Second, Version: "v3.6.16"},
		Limits:   snapshot.DefaultLimits(),
		Set: snapshot.Set{
			Name: "etcd", UID: "u", Managed: true, Generation: 2, ObservedGeneration: 2, Strategy: snapshot.RollingUpdate,
			Management: snapshot.OrderedReady, MaxUnavailable: 1, Replicas: n, StatusReplicas: n, Partition: n,
			CurrentRevision: "a", UpdateRevision: "b",
		},
	}
	for i := range n {
		s.Pods = append(s.Pods, snapshot.Pod{Exists: true, Owned: true, UID: strconv.Itoa(i), Revision: "a", Ready: true, ReadyChanged: noon.Add(-time.Hour)})
		m := snapshot.Member{
			Reached: true, ID: snapshot.ID(100 + i), Cluster: 7, Leader: 100, Term: 5, Version: "3.6.16", Read: snapshot.Yes,
			First: snapshot.Sample{Applied: 1000, Revision: 900}, Last: snapshot.Sample{Applied: 1000, Revision: 900}, DBSize: 1 << 20, Quota: 1 << 30,
		}
		for j := range n {
			m.Peers = append(m.Peers, snapshot.Peer{ID: snapshot.ID(100 + j), Name: "etcd-" + strconv.Itoa(j)})
		}
		s.Members = append(s.Members, m)
	}
	return s
}

func TestEveryGatePassesOnAHealthyCluster(t *testing.T) {
	for n := 3; n <= snapshot.MaxReplicas; n++ {
		if v := Judge(healthy(n), snapshot.Plan{Pod: n - 1}); !v.Allows() || len(v) != len(checks) {
			t.Errorf("%d members: %v", n, v.Objections())
		}
	}
}

// Each line has one fault and the gates that fail because of it.
// id is the number of the case in test/checks/cases, if it has one. Messages have the ids of
// members in hex: 65 is member 1, whose id is 101.
func TestEachFaultFailsItsGate(t *testing.T) {
	cases := []struct {
		id, when   string
		causeFault func(*snapshot.Snapshot)
		failed     []snapshot.Gate
	}{
		{"SS-13", "status lags", func(s *snapshot.Snapshot) { s.Set.ObservedGeneration = 1 }, []snapshot.Gate{StatusCurrent}},
		{"SS-10", "maxUnavailable 2", func(s *snapshot.Snapshot) { s.Set.MaxUnavailable = 2 }, []snapshot.Gate{StatefulSetSupported}},
		{"", "scaling down", func(s *snapshot.Snapshot) { s.Set.StatusReplicas = 4 }, []snapshot.Gate{StatefulSetSupported}},
		{"", "unknown strategy", func(s *snapshot.Snapshot) { s.Set.Strategy = snapshot.StrategyUnknown }, []snapshot.Gate{StatefulSetSupported}},
		{"SS-23", "a terminating pod shows Ready", func(s *snapshot.Snapshot) { s.Pods[1].Terminating = true }, []snapshot.Gate{PodsReady, ReadyLongEnough, QuorumRemains}},
		{"SS-02", "a lower pod is not Ready", func(s *snapshot.Snapshot) { s.Pods[0].Ready = false }, []snapshot.Gate{PodsReady, ReadyLongEnough, QuorumRemains}},
		{"", "a pod of another owner", func(s *snapshot.Snapshot) { s.Pods[1].Owned = false }, []snapshot.Gate{PodsReady, ReadyLongEnough, QuorumRemains}},
		{"SS-22", "a pod has been Ready for a short time only", func(s *snapshot.Snapshot) { s.Pods[1].ReadyChanged = noon.Add(-29 * time.Second) }, []snapshot.Gate{ReadyLongEnough, OthersReachable}},
		{"SS-22", "minReadySeconds counts", func(s *snapshot.Snapshot) { s.Set.MinReady = 2 * time.Hour }, []snapshot.Gate{ReadyLongEnough}},
		{"", "a container has restarted", func(s *snapshot.Snapshot) { s.Pods[1].Started = noon.Add(-time.Second) }, []snapshot.Gate{ReadyLongEnough, OthersReachable}},
		{"", "a Ready time in the future", func(s *snapshot.Snapshot) { s.Pods[1].ReadyChanged = noon.Add(time.Hour) }, []snapshot.Gate{ReadyLongEnough, OthersReachable}},
		{"ET-10", "a member does not answer", func(s *snapshot.Snapshot) { s.Members[1] = snapshot.Member{Detail: "Status: deadline exceeded"} },
			[]snapshot.Gate{MembersReachable, LinearizableRead, MembershipMatches, NoLearners, LeaderAgreed, CaughtUp, QuorumRemains, UpgradeSupported}},
		{"ET-32", "no linearizable read", func(s *snapshot.Snapshot) { s.Members[1].Read = snapshot.No }, []snapshot.Gate{LinearizableRead, QuorumRemains}},
		{"ET-07", "a member that never started", func(s *snapshot.Snapshot) {
			s.Members[0].Peers = append(slices.Clone(s.Members[0].Peers), snapshot.Peer{ID: 9})
		}, []snapshot.Gate{MembershipMatches, QuorumRemains}},
		{"ET-25", "the member lists differ", func(s *snapshot.Snapshot) {
			s.Members[2].Peers = slices.Clone(s.Members[2].Peers)
			s.Members[2].Peers[0].ID = 55
		}, []snapshot.Gate{MembershipMatches}},
		{"ET-04", "another cluster id", func(s *snapshot.Snapshot) { s.Members[2].Cluster = 8 }, []snapshot.Gate{MembershipMatches}},
		{"", "another member than at the start", func(s *snapshot.Snapshot) {
			s.Baseline = snapshot.Baseline{Cluster: 7, Members: map[int]snapshot.ID{1: 5}}
		}, []snapshot.Gate{MembershipMatches}},
		{"", "another cluster than at the start", func(s *snapshot.Snapshot) { s.Baseline.Cluster = 6 }, []snapshot.Gate{MembershipMatches}},
		{"ET-24", "one member lists a learner", func(s *snapshot.Snapshot) {
			s.Members[1].Peers = append(slices.Clone(s.Members[1].Peers), snapshot.Peer{ID: 9, Name: "l", Learner: true})
		}, []snapshot.Gate{MembershipMatches, NoLearners}},
		{"ET-04", "two leaders", func(s *snapshot.Snapshot) { s.Members[1].Leader = 101 }, []snapshot.Gate{LeaderAgreed}},
		{"ET-04", "terms differ", func(s *snapshot.Snapshot) { s.Members[1].Term = 6 }, []snapshot.Gate{LeaderAgreed}},
		{"", "the leader runs in no pod", func(s *snapshot.Snapshot) {
			for i := range s.Members {
				s.Members[i].Leader = 77
			}
		}, []snapshot.Gate{LeaderAgreed}},
		{"", "two pods answer as one follower", func(s *snapshot.Snapshot) { s.Members[2].ID = 101 }, []snapshot.Gate{MembershipMatches}},
		{"ET-04", "two pods answer as the leader", func(s *snapshot.Snapshot) { s.Members[1].ID = 100 }, []snapshot.Gate{MembershipMatches, LeaderAgreed}},
		{"ET-20", "an unexplained election", func(s *snapshot.Snapshot) { s.Baseline.UnplannedAt = noon.Add(-59 * time.Second) }, []snapshot.Gate{NoRecentElection}},
		{"ET-18", "one entry behind", func(s *snapshot.Snapshot) { s.Members[1].Last.Applied = 999 }, []snapshot.Gate{CaughtUp}},
		{"", "the leader's commit index is unknown", func(s *snapshot.Snapshot) { s.Commit = 0 }, []snapshot.Gate{CaughtUp}},
		{"ET-16", "equal progress, unequal revisions", func(s *snapshot.Snapshot) { s.Members[1].First.Revision, s.Members[1].Last.Revision = 1, 1 }, []snapshot.Gate{RevisionsConsistent}},
		{"ET-14", "NOSPACE", func(s *snapshot.Snapshot) {
			s.Alarms = []snapshot.Alarm{{Member: 102, Kind: snapshot.AlarmNoSpace, Text: "NOSPACE"}}
		}, []snapshot.Gate{NoAlarms}},
		{"", "alarms could not be read", func(s *snapshot.Snapshot) { s.AlarmsRead = snapshot.Unknown }, []snapshot.Gate{NoAlarms}},
		{"", "the database is nearly full", func(s *snapshot.Snapshot) { s.Members[0].DBSize = 1020 << 20 }, []snapshot.Gate{DatabaseBelowQuota}},
		{"SS-27", "the budget allows no disruption", func(s *snapshot.Snapshot) {
			s.Budget = snapshot.Budget{Read: snapshot.Yes, Found: true, Name: "pdb", Forbids: "maxUnavailable: 0"}
		}, []snapshot.Gate{DisruptionAllowed}},
		{"ET-06", "data on an empty directory", func(s *snapshot.Snapshot) { s.Template.Data = snapshot.Ephemeral }, []snapshot.Gate{TemplateSafe}},
		{"ET-22", "a short grace period", func(s *snapshot.Snapshot) { s.Template.Grace = time.Second }, []snapshot.Gate{TemplateSafe}},
		{"", "preStop removes the member", func(s *snapshot.Snapshot) { s.Template.Risks = []snapshot.Risk{{What: "preStop removes the member"}} }, []snapshot.Gate{TemplateSafe}},
		{"ET-26", "a flag that the target version removed", func(s *snapshot.Snapshot) { s.Template.Version, s.Template.Flags = "3.7.3", []string{"experimental-x"} }, []snapshot.Gate{TemplateSafe}},
	}
	for _, c := range cases {
		t.Run(strings.TrimSpace(c.id+" "+c.when), func(t *testing.T) {
			s := healthy(3)
			c.causeFault(&s)
			var failed []snapshot.Gate
			var messages []string
			for _, f := range Judge(s, snapshot.Plan{Pod: 2}).Objections() {
				failed, messages = append(failed, f.Gate), append(messages, f.Measured+" (wants "+f.Threshold+")")
			}
			if !slices.Equal(failed, c.failed) {
				t.Errorf("failed: %v, want %v", failed, c.failed)
			}
			if text := strings.Join(messages, "\n"); !golden.Matches(t, "", text) {
				t.Errorf("the messages have changed:\n%s", text)
			}
		})
	}
}

// What could not be read has the zero value. So nothing is known about this cluster.
func TestNoHardGatePassesWithoutData(t *testing.T) {
	v := Judge(snapshot.Snapshot{}, snapshot.Plan{})
	for _, g := range append(ForHealth.Gates(ReadsMembers), StatusCurrent, StatefulSetSupported, QuorumRemains, UpgradeSupported, TemplateSafe) {
		if v.Get(g).Passed {
			t.Errorf("%s passes on an empty snapshot", g)
		}
	}
	if (Verdict{}).Allows() || (Verdict)(nil).Get(CaughtUp).Passed {
		t.Error("an empty verdict allows a step")
	}
}

// Case ET-11 in test/checks/cases.
func TestOnlyABrokenPodMayBeDown(t *testing.T) {
	s := healthy(3)
	s.Pods[2].Ready, s.Members[2] = false, snapshot.Member{} // pod 2 is broken
	if v := Judge(s, snapshot.Plan{Pod: 2, PodBroken: true}); !v.Allows() {
		t.Errorf("the broken pod blocks its own replacement: %v", v.Objections())
	}
	if v := Judge(s, snapshot.Plan{Pod: 1, PodBroken: true}); v.Allows() {
		t.Error("pod 1 may be replaced although pod 2 is down")
	}
	s.Pods[1].Ready, s.Members[1] = false, snapshot.Member{}
	if v := Judge(s, snapshot.Plan{Pod: 2, PodBroken: true}); v.Get(QuorumRemains).Passed {
		t.Error("a member that is down was counted for the quorum")
	}
}

// One healthy member is to be replaced. down is how many of the others do not answer.
func TestQuorumRemainsForEachSize(t *testing.T) {
	for _, c := range []struct {
		members, down int
		allowDowntime bool
		passes        bool
	}{
		// One or two members always lose their quorum. AllowDowntime accepts that, but only if no other member is down.
		{members: 1, passes: false}, {members: 1, allowDowntime: true, passes: true},
		{members: 2, passes: false}, {members: 2, allowDowntime: true, passes: true},
		{members: 2, down: 1, allowDowntime: true, passes: false},
		// More members must keep their quorum, even with AllowDowntime.
		{members: 3, passes: true}, {members: 3, down: 1, passes: false}, {members: 3, down: 1, allowDowntime: true, passes: false},
		{members: 4, passes: true}, {members: 4, down: 1, passes: false},
		{members: 5, down: 1, passes: true}, {members: 5, down: 2, passes: false},
	} {
		s := healthy(c.members)
		s.Limits.AllowDowntime = c.allowDowntime
		for i := range c.down {
			s.Members[i] = snapshot.Member{}
		}
		if got := Judge(s, snapshot.Plan{Pod: c.members - 1}).Get(QuorumRemains).Passed; got != c.passes {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

// newOverride is a valid override of the gate, for the cluster that healthy returns.
func newOverride(g snapshot.Gate) snapshot.Override {
	return snapshot.Override{Gate: g, Revision: "b", Until: noon.Add(time.Hour), Reason: "maintenance window"}
}

func TestAnOverrideOfASoftGateIsHonoured(t *testing.T) {
	s := healthy(3)
	s.Pods[1].ReadyChanged = noon   // fails ReadyLongEnough, which is soft
	s.Members[0].Read = snapshot.No // fails LinearizableRead, which is hard
	s.Overrides = []snapshot.Override{newOverride(ReadyLongEnough), newOverride(LinearizableRead)}
	v := Judge(s, snapshot.Plan{Pod: 2})
	if f := v.Get(ReadyLongEnough); f.Blocks() || f.Override != "maintenance window" || len(v.Overridden()) != 1 {
		t.Errorf("the override of a soft gate was ignored: %+v", f)
	}
	if !v.Get(LinearizableRead).Blocks() {
		t.Error("a hard gate was overridden")
	}
}

// Each override has one mistake, so the gate still blocks. The note names the mistake.
func TestAnOverrideNeedsGateRevisionTimeAndReason(t *testing.T) {
	for name, makeMistake := range map[string]func(*snapshot.Override){
		"another revision": func(o *snapshot.Override) { o.Revision = "c" },
		"expired":          func(o *snapshot.Override) { o.Until = noon },
		"no reason":        func(o *snapshot.Override) { o.Reason = "" },
		"another gate":     func(o *snapshot.Override) { o.Gate = DatabaseBelowQuota },
	} {
		s := healthy(3)
		s.Pods[1].ReadyChanged = noon // fails ReadyLongEnough
		s.Overrides = []snapshot.Override{newOverride(ReadyLongEnough)}
		makeMistake(&s.Overrides[0])
		if f := Judge(s, snapshot.Plan{Pod: 2}).Get(ReadyLongEnough); !f.Blocks() || !golden.Matches(t, name, f.Note) {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

// A member with a full database can restart without harm. If the data of a member is corrupt, no other member may stop.
func TestOnlyNoSpaceAlarmsCanBeOverridden(t *testing.T) {
	s := healthy(3)
	s.Overrides = []snapshot.Override{newOverride(NoAlarms)}
	for kind, want := range map[snapshot.AlarmKind]bool{snapshot.AlarmNoSpace: true, snapshot.AlarmCorrupt: false, snapshot.AlarmOther: false} {
		s.Alarms = []snapshot.Alarm{{Kind: kind}}
		if got := Judge(s, snapshot.Plan{Pod: 2}).Allows(); got != want {
			t.Errorf("alarm kind %d: allowed is %t", kind, got)
		}
	}
}

// The commit index is read before the members are asked, so a member may have applied
// more.
// Case ET-37 in test/checks/cases.
func TestAMemberAheadOfTheCommitIndexDoesNotLag(t *testing.T) {
	if lag := snapshot.Lag(snapshot.Snapshot{Commit: 5}, snapshot.Member{Last: snapshot.Sample{Applied: 9}}); lag != 0 {
		t.Errorf("lag %d", lag)
	}
}

// A member that does not answer makes many gates fail. Only MembersReachable and gates
// with another fault are reported.
func TestFailuresBecauseOfAnUnreachableMemberAreMarked(t *testing.T) {
	s := healthy(3)
	s.Members[1] = snapshot.Member{Detail: "no connection"}
	s.Members[2].Learner = true
	s.Pods[2].Ready = false
	var reported []snapshot.Gate
	for _, f := range Judge(s, snapshot.HealthOnly).Objections() {
		if !f.BecauseUnreachable {
			reported = append(reported, f.Gate)
		}
	}
	if want := []snapshot.Gate{PodsReady, ReadyLongEnough, MembersReachable, NoLearners, QuorumRemains}; !slices.Equal(reported, want) {
		t.Errorf("reported %v, want %v", reported, want)
	}
	for _, f := range Judge(healthy(3), snapshot.HealthOnly) {
		if f.BecauseUnreachable {
			t.Errorf("%s is marked on a healthy cluster", f.Gate)
		}
	}
}
