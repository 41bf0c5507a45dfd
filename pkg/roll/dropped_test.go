package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// replacedByATool drops all annotations, and lets the trigger tell what was in them.
func replacedByATool(o *Observed) {
	o.Intent = Intent{Kind: Check, Dropped: o.AtStake()}
	o.Intent.Dropped.ID = "17"
	o.Record, o.Status, o.Paused = rollout.Record{}, rollout.Status{}, false
}

// restoredFromABackup gives the StatefulSet another UID, and leaves it the annotations.
func restoredFromABackup(o *Observed) { o.Set.UID = "set-2" }

// settled takes the steps that only write annotations or lock, and returns the messages about the loss.
func settled(o Observed) (_ Observed, warnings []string) {
	for range 4 {
		d := Next(o)
		if d.Write == nil || d.Step != rollout.StepNote && d.Step != rollout.StepLock {
			break
		}
		if d.Reason == rollout.ReasonRecordLost || d.Outcome == Halted {
			warnings = append(warnings, d.Message)
		}
		o = with(o, written(d))
	}
	return o, warnings
}

// Case SS-34 in test/checks/cases.
func TestDroppedAnnotationsEndNoStopInSilence(t *testing.T) {
	pause := func(o *Observed) { o.Paused = true }
	paused, halted := afterStep(with(outdated(3), pause)), afterStep(newPodNotReady())
	recreated := func(o *Observed) { o.Set.UID = "set-2" }
	staleStatus := func(o *Observed) { o.Set.Generation++ }
	for name, c := range map[string]struct {
		o       Observed
		halt    rollout.Reason
		warning string
	}{
		"a pause":                           {with(paused, replacedByATool), rollout.ReasonRecordLost, "the pause"},
		"a pause, and the lock":             {with(paused, replacedByATool, partitionSet(0)), rollout.ReasonRecordLost, "the pause"},
		"a pause, with another template":    {with(paused, replacedByATool, newTemplate("etcd-3")), rollout.ReasonRecordLost, "the pause"},
		"a pause, with orphaned pods":       {with(paused, replacedByATool, recreated), rollout.ReasonRecordLost, "the pause"},
		"the halt that stands for a pause":  {with(afterStep(with(paused, replacedByATool)), replacedByATool), rollout.ReasonRecordLost, "the pause"},
		"a pause of an idle StatefulSet":    {with(converged(3), pause, replacedByATool), "", "to pause again"},
		"a pause that the manifest has too": {with(paused, replacedByATool, pause), "", ""},
		"a halt":                            {with(halted, replacedByATool), rollout.ReasonNotReady, "stays halted"},
		"a halt, with orphaned pods":        {with(halted, restoredFromABackup), rollout.ReasonNotReady, "stays halted"},
		"a halt, with another template":     {with(halted, replacedByATool, newTemplate(oldRev)), "", ""},
		"nothing at stake":                  {with(onePodReplaced(), replacedByATool), "", ""},
		"a halt, told before the status is current": {
			with(afterStep(with(halted, replacedByATool, staleStatus, partitionSet(2))), func(o *Observed) {
				o.Set.ObservedGeneration, o.Intent = o.Set.Generation, Intent{Kind: Hint}
			}), rollout.ReasonNotReady, "stays halted",
		},
		"the trigger cannot tell": {
			with(outdated(3), func(o *Observed) { o.Intent.Dropped = rollout.Dropped{ID: "1", UID: o.Set.UID, Unknown: true} }), "", "a pause or a halt is lost",
		},
	} {
		t.Run(name, func(t *testing.T) {
			o, warnings := settled(c.o)
			if o.Halted() != (c.halt != "") || o.Halted() && o.Status.Reason != c.halt {
				t.Errorf("status %+v, want the halt %q", o.Status, c.halt)
			}
			if text := strings.Join(warnings, "\n"); len(warnings) != min(1, len(c.warning)) || !strings.Contains(text, c.warning) {
				t.Errorf("warnings %q, want %q", warnings, c.warning)
			}
		})
	}
}

func TestNoHaltHasTheIDOfOneInADroppedRecord(t *testing.T) {
	o, ids := afterStep(newPodNotReady()), map[string]bool{}
	for _, loss := range []string{"17", "18", "19"} {
		if ids[o.Status.HaltID] || !o.Halted() {
			t.Fatalf("%+v after %v", o.Status, ids)
		}
		ids[o.Status.HaltID] = true
		o = afterStep(with(o, replacedByATool, func(o *Observed) { o.Intent.Dropped.ID = loss }))
	}
}

func TestARestoredStatefulSetHasNoRolloutWithoutARevisionInItsHistory(t *testing.T) {
	o := with(outdated(3), newTemplate(""))
	o.Record = rollout.Record{UID: o.Set.UID, Seq: 1, Stops: []rollout.Stop{{Phase: rollout.PhaseBlocked, From: noon}}}
	if history := afterStep(with(o, newTemplate(newRev))).Record.History; len(history) > 0 {
		t.Errorf("history %+v", history)
	}
}

func TestALateEventDoesNotRepeatAHaltThatWasResumed(t *testing.T) {
	told := with(afterStep(with(outdated(3), func(o *Observed) { o.Paused = true })), replacedByATool)
	o := afterStep(told)
	o.Intent = Intent{Kind: Resume, HaltID: o.Status.HaltID}
	o = afterStep(o)
	o.Intent = told.Intent
	if d := Next(o); d.Step != rollout.StepReplace {
		t.Errorf("the repeated event gives %s: %s", d.Reason, d.Message)
	}
}

// Case SS-34 in test/checks/cases.
func TestAHookThatMayBeOwedRunsAgain(t *testing.T) {
	halfDone := afterStep(with(onePodReplaced(), hookAfterEach, later(time.Hour)))
	lastPod := with(afterStep(with(outdated(3), hookAfterEach)), updated(0, 1, 2), partitionSet(3), newRevisionIsCurrent)
	untold := func(o *Observed) { o.Intent.Dropped = rollout.Dropped{} }
	for name, c := range map[string]struct {
		o    Observed
		runs bool
	}{
		"during the rollout":             {with(halfDone, replacedByATool), true},
		"also if the trigger is too old": {with(halfDone, replacedByATool, untold), true},
		"after the last pod":             {with(lastPod, replacedByATool), true},
		"not after the end":              {with(converged(3), hookAfterEach, replacedByATool), false},
	} {
		t.Run(name, func(t *testing.T) {
			o, _ := settled(c.o)
			d := Next(o)
			if runs := d.Job != nil && d.Job.Kind == rollout.JobAfterEach; runs != c.runs {
				t.Errorf("%s: %s", d.Reason, d.Message)
			}
		})
	}
}

func TestARestoreWithoutPodsWarnsOfARefusedTemplate(t *testing.T) {
	refused := afterStep(with(outdated(3), func(o *Observed) { o.Template.Data = snapshot.Ephemeral }))
	allStart := func(o *Observed) { updated(0, 1, 2)(o); newRevisionIsCurrent(o); o.Template.Data = snapshot.Persistent }
	o, warnings := settled(with(refused, restoredFromABackup, allStart))
	if len(warnings) != 1 || !strings.Contains(warnings[0], "had refused (DataNotPersistent)") || !strings.Contains(warnings[0], "revision "+oldRev) {
		t.Errorf("warnings %q", warnings)
	}
	if o = afterStep(o); !o.Converged() || o.Record.StartedRefused == nil {
		t.Errorf("the end of the rollout forgets the warning: %+v", o.Status)
	}
	if o = afterStep(with(o, newTemplate("etcd-3"))); o.Record.StartedRefused != nil {
		t.Error("the warning outlasts its template")
	}
	for name, o := range map[string]Observed{
		"with its pods":            with(refused, restoredFromABackup),
		"with another template":    with(refused, restoredFromABackup, newTemplate(oldRev)),
		"during a healthy rollout": with(onePodReplaced(), restoredFromABackup, allStart),
	} {
		if _, warnings := settled(o); len(warnings) > 0 {
			t.Errorf("%s: %q", name, warnings)
		}
	}
}
