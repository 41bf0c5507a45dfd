package roll

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

func TestATemplateThatComesDuringAStepGetsTheWholeReadyTimeout(t *testing.T) {
	unlocked := with(afterStep(outdated(3)), updated(2), later(pastReadyTimeout), newTemplate("etcd-c"))
	for reason, o := range map[rollout.Reason]Observed{
		rollout.ReasonPodStuckTerminating: with(unlocked, terminating(2)),
		rollout.ReasonPodNotRecreated:     with(unlocked, missing(2), func(o *Observed) { o.WhyNotCreated = "a quota" }),
		rollout.ReasonNotReady:            afterStep(with(unlocked, down(2), func(o *Observed) { o.Pods[2].Revision = "etcd-c" })),
	} {
		d := Next(o)
		if d.Outcome != Waiting {
			t.Errorf("%s, at once: %s", reason, d)
		}
		if d.Write != nil {
			o.Record, o.Status = d.Write.Record, d.Write.Status
		}
		if d := Next(with(o, later(pastReadyTimeout))); d.Outcome != Halted || d.Reason != reason {
			t.Errorf("%s, after the timeout: %s", reason, d)
		}
	}
}

func TestOnlyALimitedNumberOfTemplatesPutOffTheDeadline(t *testing.T) {
	o := with(afterStep(outdated(3)), missing(2), func(o *Observed) { o.WhyNotCreated = "a quota" })
	templates := []string{o.Set.UpdateRevision, "etcd-c"} // every second one is that of the step again
	for n := 1; n < o.Limits.RevisionsPerHour; n++ {
		o = with(o, later(o.Limits.ReadyTimeout*3/4), newTemplate(templates[n%2]))
		d := Next(o)
		if d.Outcome == Halted || d.Write == nil {
			t.Fatalf("change %d: %s", n, d)
		}
		o = with(o, written(d))
	}
	if d := Next(with(o, newTemplate("etcd-d"))); d.Outcome != Halted || with(o, written(d)).Set.Unlocked() {
		t.Errorf("one change more must halt and lock: %s", d)
	}
}

func TestANewTemplateGivesThePodOfAnEarlierOneNoMoreTime(t *testing.T) {
	started := afterStep(outdated(3))
	for name, o := range map[string]Observed{
		"the old pod, which does not stop":  with(started, terminating(2)),
		"the new pod, which does not start": with(started, updated(2), down(2)),
	} {
		o = with(o, later(o.Limits.ReadyTimeout/2), newTemplate("etcd-c"))
		step := *o.Record.Step
		if got := ReadyDeadline(updatedRecord(o.Record, o), step, o.Snapshot).Sub(step.Started); got != o.Limits.ReadyTimeout {
			t.Errorf("%s gets %s", name, got)
		}
	}
}
