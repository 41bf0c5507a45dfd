package deletion

import (
	"fmt"
	"strings"
	"testing"
)

// servingOnOld has three members that serve. Only etcd-1 has the new template.
func servingOnOld() Facts {
	f := Facts{Namespace: "db", Name: "etcd", Replicas: 3}
	for i, revision := range []string{"old", "new", "old"} {
		f.Pods = append(f.Pods, Pod{
			Name: fmt.Sprint("etcd-", i), Exists: true, Serves: true, Revision: revision, NeedsNew: revision == "old",
		})
	}
	return f
}

func TestAChangeOfTheStatefulSetIsJudgedForEachPodThatItRestarts(t *testing.T) {
	unlock, edit, revert := Proposal{Action: Unlock}, Proposal{Action: NewTemplate}, Proposal{Action: NewTemplate, BackTo: "old"}
	doomed := func(i int) func(*Facts) { return func(f *Facts) { f.Pods[i].Claim.Deleted = "wal" } }
	unlocked := func(f *Facts) { f.Pods[0].Unlocked, f.Pods[1].Unlocked, f.Pods[2].Unlocked = true, true, true }
	down := func(f *Facts) { f.Pods[1].Serves, f.Pods[1].HasNoVote = false, true }
	unpaced := func(f *Facts) { f.Unpaced = "no probe" }
	type changes = []func(*Facts)
	for name, c := range map[string]struct {
		Proposal
		changes   changes
		forbidden string
	}{
		"an unlock":                     {unlock, nil, ""},
		"without a claim":               {unlock, changes{doomed(0)}, "claim wal"},
		"of a pod that stays":           {unlock, changes{doomed(1)}, ""},
		"onto a refused template":       {unlock, changes{func(f *Facts) { f.Pods[2].Refusal = "DataMoves" }}, "DataMoves"},
		"onto a flaw":                   {unlock, changes{func(f *Facts) { f.Pods[2].Flaw = "no image" }}, "no image"},
		"with a waived stop hook":       {unlock, changes{func(f *Facts) { f.AcceptedHazard = "preStop" }}, "preStop"},
		"beside a member that is down":  {unlock, changes{down}, "etcd-1 does not serve"},
		"of two at once":                {unlock, changes{unpaced}, "no probe"},
		"of one, after a revert":        {Proposal{Action: Unlock, BackTo: "old"}, changes{unpaced, doomed(0)}, ""},
		"an edit under the lock":        {edit, changes{down, doomed(0)}, ""},
		"an edit without it":            {edit, changes{unlocked, down}, "etcd-1 does not serve"},
		"an edit without a claim":       {edit, changes{unlocked, doomed(1)}, "claim wal"},
		"a revert of the broken pod":    {revert, changes{unlocked, down, doomed(0)}, ""},
		"a revert without its claim":    {revert, changes{unlocked, down, doomed(1)}, "claim wal"},
		"a revert to an outgrown image": {revert, changes{unlocked, func(f *Facts) { f.CurrentIsOutgrown = true }}, "older etcd"},
	} {
		f := servingOnOld()
		for _, change := range c.changes {
			change(&f)
		}
		if r := Judge(c.Proposal, f); (r.Answer == Safe) != (c.forbidden == "") || !strings.Contains(r.Why, c.forbidden) {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestAStoredOfferToStopAllMembersIsCutAndNotProposedAgain(t *testing.T) {
	const stored = "it waits; to stop all members, and start them with the new template, run: " +
		"kubectl -n db scale statefulset etcd --replicas=0 && " +
		"kubectl -n db wait statefulset etcd --for=jsonpath='{.status.replicas}'=0 --timeout=10m && " +
		"kubectl -n db scale statefulset etcd --replicas=3"
	if rest, p := Cut(stored); rest != "it waits" || p != (Proposal{}) {
		t.Errorf("%q, %+v", rest, p)
	}
}
