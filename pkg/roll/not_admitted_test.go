package roll

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// secondsUntilPromoted is how long it takes until Kubernetes would create missing pods from the new template.
func secondsUntilPromoted(o Observed) (seconds int) {
	for ; o.Set.CurrentRevision != o.Set.UpdateRevision && seconds < 600; seconds++ {
		if o = afterStep(o); o.Set.CurrentRevision != o.Set.UpdateRevision {
			o = with(o, later(time.Second))
		}
	}
	return seconds
}

func TestAPodThatAdmissionRefusesGetsALaterTemplateAtOnce(t *testing.T) {
	idle := with(converged(3), maySetRevision, windowClosed)
	cure := newTemplate("etcd-cure")
	evicted := afterStep(afterStep(with(idle, evict(1)), ordinaryEvent, missing(1)), later(30*time.Second))
	if d := Next(evicted); d.Reason == rollout.ReasonEvicting {
		t.Errorf("the eviction is long over: %s", d)
	}
	inAStep, _ := watched(afterStep(with(outdated(3), maySetRevision), missing(2)), time.Minute)
	approved := afterStep(afterStep(with(evicted, cure, lacksApproval)), later(time.Hour), func(o *Observed) { o.Approved = "etcd-cure" })
	for name, c := range map[string]struct {
		o           Observed
		least, most int
	}{
		"evicted":                       {with(evicted, cure), 0, 2},
		"deleted, and nobody saw it":    {with(idle, missing(1), cure), 10, 12},
		"stopped by a step":             {with(inAStep, cure, windowClosed), 0, 13},
		"approved later":                {approved, 0, 2},
		"the template was waiting":      {afterStep(with(idle, cure), later(time.Minute), missing(1)), 300, 302},
		"it came while the pod stopped": {afterStep(afterStep(with(idle, evict(1)), ordinaryEvent, terminating(1), cure), later(2*time.Second), missing(1)), 300, 302},
		"a lower pod holds it back":     {with(evicted, cure, down(0), noNodeYet(0)), 600, 600},
		"a pause":                       {with(evicted, cure, pauses), 600, 600},
	} {
		if took := secondsUntilPromoted(c.o); took < c.least || took > c.most {
			t.Errorf("%s: after %d seconds", name, took)
		}
	}
}
