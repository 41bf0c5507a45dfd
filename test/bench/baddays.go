package main

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/chaos/fault"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

const (
	// badDayLasts is the same for both methods, and long enough for a whole tuned native update.
	badDayLasts = 90 * time.Second
	crashAfter  = 20 * time.Second
)

// disturb adds the fault of the day to a rollout. Pod 1 leads, so neither the fault nor the first restart
// hits the leader.
func (d day) disturb(r *upgrade.Rollout) {
	switch d {
	case cutOff:
		r.Disturb = func(ctx context.Context, watch *observer.Observer) error { return fault.CutOff(ctx, watch.Pod(0)) }
	case crashes:
		r.Disturb = func(ctx context.Context, watch *observer.Observer) error {
			go crashNewVersion(ctx, watch, watch.Set().UpdateRevision)
			return nil
		}
	default:
		return
	}
	r.Leader, r.For = 1, badDayLasts
}

// crashNewVersion kills each etcd of another revision some time after its start, again and again.
func crashNewVersion(ctx context.Context, watch *observer.Observer, goodRevision string) {
	started := map[int]time.Time{} // by process ID
	for ; ctx.Err() == nil; time.Sleep(500 * time.Millisecond) {
		for _, pod := range watch.View().Pods {
			if pod.UID == "" || pod.Revision == goodRevision {
				continue
			}
			switch id, err := fault.FindEtcd(pod); {
			case err != nil: // it does not run at the moment
			case started[id].IsZero():
				started[id] = time.Now()
			case time.Since(started[id]) >= crashAfter:
				_ = syscall.Kill(id, syscall.SIGKILL) // fails only if it has ended
			}
		}
	}
}

// stateAtTheEnd describes a rollout that has not finished.
func stateAtTheEnd(set observer.SetState) string {
	text := fmt.Sprintf("not finished after %.0f", badDayLasts.Seconds())
	if phase := set.Annotations[keys.AnnotationPhase]; phase != "" {
		text += fmt.Sprintf(" (%s, %s)", phase, set.Annotations[keys.AnnotationReason])
	}
	return text
}
