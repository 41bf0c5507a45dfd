package roll

import (
	"maps"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// evictionHasBegun says that the pod was evicted: it is terminating, missing, or already replaced.
func evictionHasBegun(e rollout.Eviction, s snapshot.Snapshot) bool {
	pod := s.Pod(e.Index)
	return pod.Missing() || pod.UID != e.PodUID
}

// blockedByTemplate says that a gate about the template is among those that fail.
func blockedByTemplate(r rollout.Record) bool {
	return slices.ContainsFunc(templateGates, func(g snapshot.Gate) bool { return slices.Contains(r.BlockedBy, string(g)) })
}

// beginStep records a step that replaces a pod.
func beginStep(r *rollout.Record, step *rollout.Step) {
	r.Step, r.Drains = step, rollout.HeldDrains{}
	r.Attempts[step.Index]++
	r.Pods[step.Index] = rollout.PodRecord{Began: step.Started}
}

// copied is a copy of the map. It is never nil, so that entries can be added.
func copied[K comparable, V any](m map[K]V) map[K]V { return maps.Collect(maps.All(m)) }

// noteStop records when the rollout stops, and when it goes on. s is the new status.
func noteStop(r *rollout.Record, now time.Time, s rollout.Status) {
	open := r.OpenStop()
	// Only the whole seconds of a time are the API server's, so within one, a later request can have the earlier time.
	now = latestOf(now, open.From)
	switch {
	case open.Phase == s.Phase && open.Reason == s.Reason:
		return // the same stop still lasts
	case open.Phase != "":
		r.Stops[len(r.Stops)-1].Until = now
	}
	if s.Phase == rollout.PhaseBlocked || s.Phase == rollout.PhaseHalted || s.Phase == rollout.PhasePaused || s.Phase == rollout.PhasePending {
		r.Stops = append(r.Stops, rollout.Stop{Phase: s.Phase, Reason: s.Reason, Message: s.Message, From: now})
	}
}
