package history

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// routine are the reasons of the normal Events that the story of a rollout sums up.
var routine = []string{
	"Rehearsing", "RehearsalPassed", "RunningHook", "HookPassed", "LeaderMoved", "Replacing", "Relocked", "MemberReady",
	"Resumed", "Converged",
}

// eventLag is how much later than the record an Event may date the same thing. The record has whole seconds.
const eventLag = 2 * time.Second

// tells says that the lines of a rollout have what the Event says.
func (h history) tells(e rolloutEvent) bool {
	isNormal := e.Type == corev1.EventTypeNormal
	isItsStop := func(s rollout.Stop) bool {
		// The cause of a block can change while it lasts, and the record has only one message.
		return isNormal && e.Reason == string(s.Reason) || e.Note == string(s.Reason)+": "+s.Message
	}
	return slices.ContainsFunc(h.Rollouts, func(r rollout.Summary) bool {
		isLater := !r.Ended.IsZero() && e.At.After(r.Ended.Add(eventLag))
		if isLater || e.At.Before(r.Started) {
			return false
		}
		return isNormal && slices.Contains(routine, e.Reason) || slices.ContainsFunc(r.Stops, isItsStop)
	})
}
