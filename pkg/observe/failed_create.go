package observe

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/safetext"
)

// eventsTimeout is short, because the halt that waits for the Events also locks the StatefulSet.
const eventsTimeout = time.Second

// whyNotCreated returns Kubernetes' latest reason why it cannot create a pod of the StatefulSet.
// An error becomes part of the text, because the rollout must halt even if the reason is unknown.
func (o *Observer) whyNotCreated(ctx context.Context, s *Observation) string {
	ctx, cancel := context.WithTimeout(ctx, eventsTimeout)
	defer cancel()
	failures, err := o.API.Events(ctx, s.Set.Namespace, "reason=FailedCreate,involvedObject.uid="+s.Set.UID)
	if err != nil {
		return "etcdroll cannot read the reason: " + safetext.EachCause(err.Error(), 300)
	}
	latest := latestOf(failures)
	if latest.Message == "" || latest.LastTimestamp.IsZero() {
		return "Kubernetes has reported no reason"
	}
	age := max(0, s.Now.Sub(latest.LastTimestamp.Time)).Round(time.Second) // the Event may be about an earlier problem
	return fmt.Sprintf("Kubernetes reported %s ago: %s", age, safetext.EachCause(safetext.Foreign(latest.Message), 600))
}

// latestOf is empty if there is no Event.
func latestOf(list []corev1.Event) corev1.Event {
	if len(list) == 0 {
		return corev1.Event{}
	}
	return slices.MaxFunc(list, func(a, b corev1.Event) int { return a.LastTimestamp.Compare(b.LastTimestamp.Time) })
}
