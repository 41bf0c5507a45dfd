package situation

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestTheCountdownBeginsAgainWithANewTemplate(t *testing.T) {
	began := time.Unix(1000, 0)
	for templateAfter, want := range map[time.Duration]float64{-time.Minute: 60, 3 * time.Minute: 240} {
		var o roll.Observed
		o.Now, o.Limits.ReadyTimeout, o.Pods = began.Add(4*time.Minute), 5*time.Minute, make([]snapshot.Pod, 1)
		o.Record.Started = began.Add(templateAfter)
		o.Record.Step = &rollout.Step{Kind: rollout.StepReplace, PodUID: "old", Started: began}
		if got := stepOf(o).Left; got != want {
			t.Errorf("a template %s after the step leaves %v seconds, want %v", templateAfter, got, want)
		}
	}
}
