package guard

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func crash(s *snapshot.Snapshot, i int) {
	s.Pods[i].Ready, s.Pods[i].Trouble, s.Members[i] = false, snapshot.CrashLoop, snapshot.Member{Problem: snapshot.Unreachable}
	s.Budget = snapshot.Budget{Read: snapshot.Yes, Found: true, Name: "etcd"}
}

func TestARootCauseHidesOnlyWhatFollowsFromIt(t *testing.T) {
	loseLeader := func(s *snapshot.Snapshot, i int) { s.Members[i].Leader, s.Members[i].Read = 0, snapshot.No }
	for name, test := range map[string]struct {
		fault func(*snapshot.Snapshot)
		shown []snapshot.Gate
	}{
		"a pod crashes":           {func(s *snapshot.Snapshot) { crash(s, 1) }, []snapshot.Gate{PodsReady}},
		"a Ready pod is silent":   {func(s *snapshot.Snapshot) { s.Members[1] = snapshot.Member{} }, []snapshot.Gate{MembersReachable}},
		"the leader is silent":    {func(s *snapshot.Snapshot) { s.Members[0], s.Commit = snapshot.Member{}, 0 }, []snapshot.Gate{MembersReachable}},
		"a member has no leader":  {func(s *snapshot.Snapshot) { loseLeader(s, 1) }, []snapshot.Gate{LeaderAgreed}},
		"two faults":              {func(s *snapshot.Snapshot) { crash(s, 1); s.Members[2] = snapshot.Member{} }, []snapshot.Gate{PodsReady, MembersReachable}},
		"an alarm beside a crash": {func(s *snapshot.Snapshot) { crash(s, 1); s.Alarms = []snapshot.Alarm{{}} }, []snapshot.Gate{PodsReady, NoAlarms}},
		"nobody answers": {func(s *snapshot.Snapshot) {
			clear(s.Members)
			s.Commit, s.AlarmsRead = 0, snapshot.Unknown
		}, []snapshot.Gate{MembersReachable}},
		"two crashes cost the quorum": {func(s *snapshot.Snapshot) {
			crash(s, 1)
			crash(s, 2)
			loseLeader(s, 0)
			s.Commit, s.AlarmsRead = 0, snapshot.Unknown
		}, []snapshot.Gate{PodsReady}},
		"an unready pod has other data": {func(s *snapshot.Snapshot) {
			s.Pods[1].Ready, s.Members[1].First.Revision, s.Members[1].Last.Revision = false, 5, 5
		}, []snapshot.Gate{PodsReady, RevisionsConsistent}},
	} {
		s := healthy(3)
		test.fault(&s)
		var shown []snapshot.Gate
		for _, f := range Judge(s, snapshot.Plan{Pod: 2}).Causes() {
			shown = append(shown, f.Gate)
		}
		if !slices.Equal(shown, test.shown) {
			t.Errorf("%s: %v, want %v", name, shown, test.shown)
		}
	}
}

func TestAFindingShowsIfItsRootCauseDoesNot(t *testing.T) {
	s := healthy(3)
	crash(&s, 1)
	if part := Judge(s, snapshot.Plan{Pod: 2}).Only(QuorumRemains); part.Allows() || len(part.Causes()) != 1 {
		t.Error(part.Causes())
	}
}

func TestAnOverrideWaivesOneConflictOfARoot(t *testing.T) {
	s := healthy(3)
	s.Successors = []snapshot.Successor{2: {Conflicts: []snapshot.Conflict{{Code: snapshot.CodeDataMoves, Root: "r"}, {Code: snapshot.CodeNameChanges, Root: "r"}}}}
	s.Overrides = []snapshot.Override{{Gate: ChangeSafe, Finding: "DataMoves", Revision: "b", Until: noon.AddDate(0, 0, 1), Reason: "moved"}}
	if f := JudgeGate(ChangeSafe, s, snapshot.Plan{Pod: 2}); !f.Blocks() || f.Code != snapshot.CodeNameChanges {
		t.Errorf("%+v", f)
	}
}

func TestAGateAdvisesOnlyWhatFitsItsEvidence(t *testing.T) {
	for _, test := range []struct {
		gate       snapshot.Gate
		fault      func(*snapshot.Snapshot)
		has, lacks string
	}{
		{PodsReady, func(s *snapshot.Snapshot) { s.Pods[1] = snapshot.Pod{} }, "describe statefulset", "describe pod"},
		{QuorumRemains, func(s *snapshot.Snapshot) { crash(s, 1) }, "etcd-1", "allowDowntime"},
		{MembersReachable, func(s *snapshot.Snapshot) { s.Members[1] = snapshot.Member{Problem: snapshot.Unauthenticated} }, "credentials", "NetworkPolic"},
		{MembershipMatches, func(s *snapshot.Snapshot) { s.Members[1].Peers, s.Members[1].Detail = nil, "too busy" }, "too busy", "annotate"},
		{NoAlarms, func(s *snapshot.Snapshot) { s.AlarmsRead, s.Members[0].Detail = snapshot.No, "permission denied" }, "denied", "CORRUPT"},
		{NoAlarms, func(s *snapshot.Snapshot) { s.Alarms = []snapshot.Alarm{{Kind: snapshot.AlarmNoSpace}} }, "disarm", "--quota"},
	} {
		s := healthy(3)
		s.Set.Namespace = "db"
		test.fault(&s)
		f := JudgeGate(test.gate, s, snapshot.Plan{Pod: 2})
		if text := f.Measured + " " + f.Advice.String(); !strings.Contains(text, test.has) || strings.Contains(text, test.lacks) {
			t.Errorf("%s: %s", test.gate, text)
		}
	}
}

func TestAPodThatIsDownExplainsOnlyTheCountOfABudget(t *testing.T) {
	for name, c := range map[string]struct {
		budget          snapshot.Budget
		evicts, isShown bool
	}{
		"its count":   {snapshot.Budget{}, true, false},
		"its spec":    {snapshot.Budget{Forbids: "maxUnavailable: 0"}, false, true},
		"two budgets": {snapshot.Budget{Overlap: []string{"a", "b"}}, true, true},
	} {
		s := healthy(3)
		crash(&s, 1)
		s.Budget.Forbids, s.Budget.Overlap = c.budget.Forbids, c.budget.Overlap
		verdict := Judge(s, snapshot.Plan{Pod: 2, Evicts: c.evicts})
		if isShown := len(verdict.Causes().Only(DisruptionAllowed)) > 0; isShown != c.isShown || verdict.Get(DisruptionAllowed).Passed {
			t.Errorf("%s: %v", name, verdict.Causes())
		}
	}
}
