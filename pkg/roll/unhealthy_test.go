package roll

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// applied sets the applied index of member i.
func applied(i int, index uint64) func(*Observed) {
	return func(o *Observed) { o.Members[i].Last.Applied = index }
}

// writesWithoutMember1 adds entries to the raft log, as clients do. Member 1 does not apply them, so it
// falls further behind.
func writesWithoutMember1(entries uint64) func(*Observed) {
	return func(o *Observed) {
		o.Commit += entries
		applied(0, o.Commit)(o)
		applied(2, o.Commit)(o)
	}
}

// The replaced pod is pod 2. Its member is healthy, but member 1 is behind. Only the
// progress of member 1 counts.
// Case ET-19 in test/checks/cases.
func TestAnotherMemberThatIsBehindHaltsOnlyWithoutProgress(t *testing.T) {
	const behind, lessBehind = 200, 600 // entries that member 1 has applied; the others have applied 1000
	o := with(onePodReplaced(), later(pastHealthTimeout), applied(1, behind))
	o = afterStep(o, later(pastHealthTimeout)) // etcdroll records how far member 1 is, and compares this after another HealthTimeout
	if d := Next(with(o, writesWithoutMember1(500))); d.Outcome != Halted || d.Reason != rollout.ReasonNotHealthy {
		t.Errorf("member 1 has applied nothing more while the others apply new writes: %s", d)
	}
	if d := Next(with(o, applied(1, lessBehind))); d.Outcome != Waiting {
		t.Errorf("member 1 catches up, and there are no new writes: %s", d)
	}
}

// An alarm halts the rollout at once. But here the user has overridden the alarm, and member 1 has only
// just stopped answering, so etcdroll must wait for it.
// Case ET-13 in test/checks/cases.
func TestAnOverriddenAlarmDoesNotHalt(t *testing.T) {
	o := with(onePodReplaced(), later(pastHealthTimeout), outOfSpace, silent(1))
	o.Overrides = []snapshot.Override{{Gate: guard.NoAlarms, Revision: newRev, Until: noon.Add(time.Hour), Reason: "known"}}
	if d := Next(o); d.Outcome != Waiting {
		t.Errorf("got %s", d)
	}
}

// A member that is behind gets more time as long as it catches up. Without the leader's commit index,
// etcdroll cannot know whether it does. So the member gets no more time, although it applies entries.
func TestAnUnknownCommitIndexIsNotProgress(t *testing.T) {
	o := with(onePodReplaced(), later(pastHealthTimeout))
	o.Commit = 0
	o = afterStep(o, later(pastHealthTimeout)) // records the problem
	for i := range o.Members {
		applied(i, 2000)(&o)
	}
	if d := Next(o); d.Outcome != Halted {
		t.Errorf("the commit index has been unknown for a minute: %s", d)
	}
}
