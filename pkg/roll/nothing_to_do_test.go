package roll

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// The trigger calls Next with less data than the function. While Next finds nothing to do
// with that data, the trigger sends no event.

// seenByTrigger is the observation with which the trigger decides whether to send an event. It has only the
// StatefulSet and the metadata of the pods, because the trigger asks no member and reads no ConfigMap.
func seenByTrigger(o Observed) Observed {
	pods := make([]snapshot.Pod, len(o.Pods))
	for i, p := range o.Pods {
		pods[i] = snapshot.Pod{Exists: p.Exists, UID: p.UID, Owned: p.Owned, Revision: p.Revision, Terminating: p.Terminating}
	}
	o.Snapshot = snapshot.Snapshot{Now: o.Now, Set: o.Set, Pods: pods, Overrides: o.Overrides, Limits: snapshot.DefaultLimits()}
	o.Intent, o.ConfigProblem, o.MayDelete, o.WhyNotCreated = Intent{}, nil, snapshot.Unknown, ""
	o.OnlyMetadata = true
	return o
}

// In these states the trigger must send no event.
func TestTheTriggerFindsNothingToDo(t *testing.T) {
	paused := outdated(3)
	paused.Paused = true
	unapproved := outdated(3)
	unapproved.Approved = oldRev
	for name, o := range map[string]Observed{
		"converged":                converged(3),
		"converged, a pod missing": with(converged(3), missing(1)),
		"paused":                   afterStep(paused),
		"not approved":             afterStep(unapproved),
		"halted":                   afterStep(newPodNotReady()),
		"not managed":              with(outdated(3), func(o *Observed) { o.Set.Managed = false }),
	} {
		if d := Next(seenByTrigger(o)); !d.NothingToDo() {
			t.Errorf("%s: %s", name, d)
		}
	}
}

// If Next finds nothing to do with the data of the trigger, it must find nothing with all
// data either. Otherwise no event would start that step.
func TestTheTriggerMissesNoStepOfTheFunction(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := oddObservation(t)
		o.Intent = Intent{}
		trigger, function := Next(seenByTrigger(o)), Next(o)
		if trigger.NothingToDo() && !trigger.WatchesPods && !function.NothingToDo() {
			t.Fatalf("the trigger finds nothing to do: %s (rule %q)\nthe function does: %s (rule %q), write %+v",
				trigger, trigger.Rule, function, function.Rule, function.Write)
		}
	})
}
