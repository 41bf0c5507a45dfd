package roll

import "testing"

func TestATemplateThatComesDuringAStepGetsTheWholeReadyTimeout(t *testing.T) {
	unlocked := with(afterStep(outdated(3)), updated(2), later(pastReadyTimeout), newTemplate("etcd-c"))
	for reason, o := range map[Reason]Observed{
		ReasonPodStuckTerminating: with(unlocked, terminating(2)),
		ReasonPodNotRecreated:     with(unlocked, missing(2), func(o *Observed) { o.WhyNotCreated = "a quota" }),
		ReasonNotReady:            afterStep(with(unlocked, down(2), func(o *Observed) { o.Pods[2].Revision = "etcd-c" })),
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
