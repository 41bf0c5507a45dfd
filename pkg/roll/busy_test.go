package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

func defragments(i int) func(*Observed) {
	return func(o *Observed) { timesOut(i)(o); o.Members[i].Defragments = true }
}

func receivesSnapshot(i int) func(*Observed) {
	return func(o *Observed) { timesOut(i)(o); o.Pods[i].Ready, o.Members[i].ReceivesSnapshot = false, true }
}

// Case SS-47 in test/checks/cases.
func TestABusyMemberIsNeitherRepairedNorOfferedNorACauseToHalt(t *testing.T) {
	between, inStep := with(outdated(3), parallel, maySetRevision), with(onePodReplaced(), maySetRevision)
	for name, c := range map[string]struct {
		o     Observed
		words string
	}{
		"between two steps":    {with(between, defragments(1)), "etcd-1 defragments"},
		"and its probe fails":  {with(between, probeFails(1), defragments(1)), "etcd-1 defragments"},
		"during a step":        {with(inStep, defragments(1)), "etcd-1 defragments"},
		"the pod of that step": {with(inStep, receivesSnapshot(2)), "etcd-2 receives a snapshot"},
	} {
		o, deleted := watched(c.o, 29*time.Minute)
		if deleted || o.Status.Reason != rollout.ReasonMemberBusy || o.Record.Command != "" || !strings.Contains(o.Status.Message, c.words) {
			t.Errorf("%s: deleted %t, %+v", name, deleted, o.Status)
		}
		if late, deleted := watched(o, 5*time.Minute); !deleted && !late.Halted() && late.Record.Command == "" {
			t.Errorf("%s: the wait has no limit: %+v", name, late.Status)
		}
		// The metrics show nothing any more, and the member needs a moment to answer.
		o, deleted = watched(with(o, func(o *Observed) {
			for i := range o.Members {
				o.Members[i].Defragments, o.Members[i].ReceivesSnapshot = false, false
			}
		}), 20*time.Second)
		if deleted || o.Halted() || o.Record.Command != "" {
			t.Errorf("%s, right after its work: deleted %t, %+v", name, deleted, o.Status)
		}
		well := func(o *Observed) {
			for i := range o.Pods {
				o.Pods[i].Ready, o.Members[i] = true, member(i, 3)
			}
			o.Budget.Allowed = 1
		}
		if o, goesOn := watched(with(o, well), time.Minute); !goesOn || len(o.Record.Busy) > 0 {
			t.Errorf("%s: the rollout does not go on by itself: %+v", name, o.Status)
		}
	}
}

func TestAMemberThatCrashesInItsWorkIsRepaired(t *testing.T) {
	o, _ := watched(with(outdated(3), parallel, maySetRevision, defragments(1)), time.Minute)
	if o, deleted := watched(with(o, crashing(1)), 10*time.Second); !deleted {
		t.Error(o.Status.Message)
	}
}
