package roll

import (
	"testing"
	"time"
)

// A tool drops the lock together with a new template. etcdroll locks before the status shows that template, so
// Kubernetes creates the pod that it has deleted on its old revision.
func TestAnUnguardedRestartAfterAFinishedRolloutIsReportedOnce(t *testing.T) {
	for name, restart := range map[string]func(*Observed){
		"seen terminating": terminating(2),
		"back already":     func(o *Observed) { o.Pods[2].UID, o.Pods[2].Created = "again", o.Now },
	} {
		o := afterStep(with(converged(3), partitionSet(0)), newTemplate("third"), later(time.Second), restart)
		o = afterStep(o, later(time.Second))
		if o = afterStep(o); len(o.Record.Unguarded) != 1 || o.Record.Unguarded[0].Index != 2 {
			t.Errorf("%s: %+v", name, o.Record.Unguarded)
		}
	}
}
