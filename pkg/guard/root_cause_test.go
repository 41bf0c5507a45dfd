package guard

import (
	"slices"
	"strings"
	"testing"
)

func crash(s *Snapshot, i int) {
	s.Pods[i].Ready, s.Pods[i].Trouble, s.Members[i] = false, CrashLoop, Member{Problem: Unreachable}
	s.Budget = Budget{Read: Yes, Found: true, Name: "etcd"}
}

func TestARootCauseHidesOnlyWhatFollowsFromIt(t *testing.T) {
	loseLeader := func(s *Snapshot, i int) { s.Members[i].Leader, s.Members[i].Read = 0, No }
	for name, test := range map[string]struct {
		fault func(*Snapshot)
		shown []Gate
	}{
		"a pod crashes":           {func(s *Snapshot) { crash(s, 1) }, []Gate{PodsReady}},
		"a Ready pod is silent":   {func(s *Snapshot) { s.Members[1] = Member{} }, []Gate{MembersReachable}},
		"the leader is silent":    {func(s *Snapshot) { s.Members[0], s.Commit = Member{}, 0 }, []Gate{MembersReachable}},
		"a member has no leader":  {func(s *Snapshot) { loseLeader(s, 1) }, []Gate{LeaderAgreed}},
		"two faults":              {func(s *Snapshot) { crash(s, 1); s.Members[2] = Member{} }, []Gate{PodsReady, MembersReachable}},
		"an alarm beside a crash": {func(s *Snapshot) { crash(s, 1); s.Alarms = []Alarm{{}} }, []Gate{PodsReady, NoAlarms}},
		"nobody answers": {func(s *Snapshot) {
			clear(s.Members)
			s.Commit, s.AlarmsRead = 0, Unknown
		}, []Gate{MembersReachable}},
		"two crashes cost the quorum": {func(s *Snapshot) {
			crash(s, 1)
			crash(s, 2)
			loseLeader(s, 0)
			s.Commit, s.AlarmsRead = 0, Unknown
		}, []Gate{PodsReady}},
		"an unready pod has other data": {func(s *Snapshot) {
			s.Pods[1].Ready, s.Members[1].First.Revision, s.Members[1].Last.Revision = false, 5, 5
		}, []Gate{PodsReady, RevisionsConsistent}},
	} {
		s := healthy(3)
		test.fault(&s)
		var shown []Gate
		for _, f := range Judge(s, Plan{Pod: 2}).Causes() {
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
	if part := Judge(s, Plan{Pod: 2}).Only(QuorumRemains); part.Allows() || len(part.Causes()) != 1 {
		t.Error(part.Causes())
	}
}

func TestAnOverrideWaivesOneConflictOfARoot(t *testing.T) {
	s := healthy(3)
	s.Successors = []Successor{2: {Conflicts: []Conflict{{Code: CodeDataMoves, Root: "r"}, {Code: CodeNameChanges, Root: "r"}}}}
	s.Overrides = []Override{{Gate: ChangeSafe, Finding: "DataMoves", Revision: "b", Until: noon.AddDate(0, 0, 1), Reason: "moved"}}
	if f := JudgeGate(ChangeSafe, s, Plan{Pod: 2}); !f.Blocks() || f.Code != CodeNameChanges {
		t.Errorf("%+v", f)
	}
}

func TestAGateAdvisesOnlyWhatFitsItsEvidence(t *testing.T) {
	for _, test := range []struct {
		gate       Gate
		fault      func(*Snapshot)
		has, lacks string
	}{
		{PodsReady, func(s *Snapshot) { s.Pods[1] = Pod{} }, "describe statefulset", "describe pod"},
		{QuorumRemains, func(s *Snapshot) { crash(s, 1) }, "etcd-1", "allowDowntime"},
		{MembersReachable, func(s *Snapshot) { s.Members[1] = Member{Problem: Unauthenticated} }, "credentials", "NetworkPolic"},
		{MembershipMatches, func(s *Snapshot) { s.Members[1].Peers, s.Members[1].Detail = nil, "too busy" }, "too busy", "annotate"},
		{NoAlarms, func(s *Snapshot) { s.AlarmsRead, s.Members[0].Detail = No, "permission denied" }, "denied", "CORRUPT"},
		{NoAlarms, func(s *Snapshot) { s.Alarms = []Alarm{{Kind: AlarmNoSpace}} }, "disarm", "--quota"},
	} {
		s := healthy(3)
		s.Set.Namespace = "db"
		test.fault(&s)
		f := JudgeGate(test.gate, s, Plan{Pod: 2})
		if text := f.Measured + " " + f.Advice.String(); !strings.Contains(text, test.has) || strings.Contains(text, test.lacks) {
			t.Errorf("%s: %s", test.gate, text)
		}
	}
}

func TestAPodThatIsDownExplainsOnlyTheCountOfABudget(t *testing.T) {
	for name, c := range map[string]struct {
		budget          Budget
		evicts, isShown bool
	}{
		"its count":   {Budget{}, true, false},
		"its spec":    {Budget{Forbids: "maxUnavailable: 0"}, false, true},
		"two budgets": {Budget{Overlap: []string{"a", "b"}}, true, true},
	} {
		s := healthy(3)
		crash(&s, 1)
		s.Budget.Forbids, s.Budget.Overlap = c.budget.Forbids, c.budget.Overlap
		verdict := Judge(s, Plan{Pod: 2, Evicts: c.evicts})
		if isShown := len(verdict.Causes().Only(DisruptionAllowed)) > 0; isShown != c.isShown || verdict.Get(DisruptionAllowed).Passed {
			t.Errorf("%s: %v", name, verdict.Causes())
		}
	}
}
