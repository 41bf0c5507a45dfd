package roll

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

func recordLost(o *Observed) { o.Record, o.Status = rollout.Record{}, rollout.Status{} }

// Case SS-34 in test/checks/cases.
func TestEachUnguardedRestartIsRecordedOnce(t *testing.T) {
	const third = "etcd-c"
	changed := with(converged(3), newTemplate(third), partitionSet(0))
	replaced := func(o *Observed) { o.Pods[2] = pod(2, third); o.Pods[2].UID, o.Pods[2].Created = "third-2", o.Now }
	noStatus := func(o *Observed) { o.Set.ObservedGeneration, o.Set.CurrentRevision, o.Set.UpdateRevision = 0, "", "" }
	status := func(o *Observed) {
		o.Set.ObservedGeneration, o.Set.CurrentRevision, o.Set.UpdateRevision = o.Set.Generation, third, third
	}
	for name, o := range map[string]Observed{
		"locked before it has a status":    afterStep(with(changed, recordLost, noStatus), status, terminating(2)),
		"seen while it terminates":         with(changed, terminating(2)),
		"seen while it is missing":         with(changed, missing(2)),
		"seen afterwards":                  with(changed, replaced),
		"seen after another tool's lock":   with(changed, replaced, partitionSet(3)),
		"the record is lost":               with(changed, recordLost, terminating(2)),
		"the StatefulSet is created again": with(changed, recordLost, replaced, func(o *Observed) { o.Set.CurrentRevision = third }),
	} {
		o = afterStep(afterStep(afterStep(o, later(time.Second)), replaced, later(time.Second)))
		if got := o.Record.Unguarded; len(got) != 1 || got[0].Index != 2 {
			t.Errorf("%s: %v", name, got)
		}
		if last := afterStep(with(o, newTemplate("etcd-d"), partitionSet(3), later(time.Hour))).Record.Last(); last == nil || len(last.Unguarded) != 1 {
			t.Errorf("%s: the history has %+v", name, last)
		}
	}
}

func TestRestartsThatEtcdrollKnowsOfAreNotUnguarded(t *testing.T) {
	printed := afterStep(with(outdated(3), ledBy(2), crashing(0)))
	for name, o := range map[string]Observed{
		"its own step":                 onePodReplaced(),
		"its repair":                   beingRepaired(),
		"its printed command":          with(printed, newRevisionIsCurrent, updated(0)),
		"its command without a quorum": afterStep(afterStep(with(outdated(3), crashing(0, 1), maySetRevision)), updated(0)),
		"an eviction of a current pod": with(converged(3), partitionSet(0), terminating(2)),
		"a canary before the adoption": with(outdated(3), updated(2), partitionSet(2)),
	} {
		if got := afterStep(o).Record.Unguarded; len(got) > 0 {
			t.Errorf("%s: %v", name, got)
		}
	}
}
