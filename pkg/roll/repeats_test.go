package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// pausedWithNewSelector has adopted its pods, but not their revision, so Kubernetes has undone each write of that.
func pausedWithNewSelector() Observed {
	o := with(outdated(3), newRevisionIsCurrent, maySetRevision, func(o *Observed) { o.Paused = true })
	for range 12 {
		o = afterStep(o, later(time.Second), newRevisionIsCurrent)
	}
	return o
}

func TestARevisionThatKubernetesResetsHoldsNoDrain(t *testing.T) {
	o := with(pausedWithNewSelector(), later(time.Minute))
	o.Intent = Intent{Kind: Evict, PodUID: "pod-1", Request: "r"}
	if d := Next(o); d.Step != rollout.StepEvict {
		t.Errorf("got %s", d)
	}
}

// Case SS-32 in test/checks/cases.
func TestALoopIsShownAndKeepsTheTriggerAwakeUntilItsWriteLasts(t *testing.T) {
	triggerRests := func(o Observed) bool {
		o.OnlyMetadata, o.Probed, o.Members = true, false, nil
		return Next(o).NothingToDo()
	}
	o := with(pausedWithNewSelector(), later(time.Minute))
	if len(o.Loops()) != 1 || o.Status.Phase != rollout.PhasePaused || triggerRests(o) {
		t.Errorf("loops %v, status %+v, the trigger rests: %t", o.Loops(), o.Status, triggerRests(o))
	}
	if o = afterStep(o); o.Set.CurrentRevision != oldRev || len(o.Loops()) > 0 || !triggerRests(o) {
		t.Errorf("revision %s, loops %v, the trigger rests: %t", o.Set.CurrentRevision, o.Loops(), triggerRests(o))
	}
}

func TestAFightOverTheLockNamesTheToolUntilItIsOver(t *testing.T) {
	o := converged(3)
	o.OtherManagers = []string{"kustomize-controller"}
	for range 5 {
		o = afterStep(afterStep(with(o, later(10*time.Minute), partitionSet(0))))
	}
	if loops := o.Loops(); len(loops) != 1 || !strings.Contains(loops[0].What, "kustomize-controller") {
		t.Errorf("got %v", loops)
	}
	if loops := with(o, later(time.Hour)).Loops(); len(loops) > 0 {
		t.Errorf("an hour later: %v", loops)
	}
}
