package trigger

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Limits decide which rollouts may start.
type Limits struct {
	// MaxRolling is how many rollouts may run at the same time; 0 means no limit.
	MaxRolling int
	// RequireApproval lets a rollout start only after a person has written its target revision into an annotation.
	RequireApproval bool
}

// trackedRollout is what the limits need to know about the rollout of one StatefulSet.
type trackedRollout struct {
	key            string
	wave, priority int
	awaitsApproval bool // one is required, and there is none for any revision
	scheduled      bool // it waits for a window, or before its last member
	unfinished     bool
	waitsSince     time.Time // since when it is unfinished, or did not start although it was allowed to
	replacesPods   bool      // false if every pod certainly runs the new template
	started        bool      // it has begun to replace pods, so nothing may hold it back
	startAllowedAt time.Time // when the trigger allowed it to start; zero if it still waits, or has started
	stuck          bool      // blocked, halted or paused, so others may start first
}

// startTimeout is how long a rollout that is allowed to start may take to do so. Until then, it counts as running.
const startTimeout = time.Minute

// update brings the rollout up to date with the current state of its StatefulSet.
func (r *trackedRollout) update(key string, annotations map[string]string, observed roll.Observed) {
	r.key = key
	// An invalid wave counts as 0, the default. So after a typing error, later waves still wait for this StatefulSet.
	r.wave, _ = strconv.Atoi(annotations[keys.AnnotationWave])
	r.priority, _ = strconv.Atoi(annotations[keys.AnnotationPriority])
	unfinished := !observed.Converged()
	if unfinished != r.unfinished {
		r.unfinished, r.waitsSince = unfinished, observed.Now
	}
	r.replacesPods = len(observed.Outdated()) > 0 || !observed.Set.StatusCurrent()
	r.awaitsApproval = r.replacesPods && observed.Hold().RequireApproval && observed.Approved == ""
	r.scheduled = observed.Scheduled()
	afterResume := observed // a person who has answered the halt is no longer waited for
	if observed.ResumedByAnnotation() {
		afterResume.Status.HaltID = ""
	}
	r.stuck = observed.Blocked() || afterResume.NeedsPerson() || r.awaitsApproval || r.scheduled
	r.started = observed.Running()
	r.updateStartAllowed(observed.Now)
}

// updateStartAllowed forgets that the rollout may start, once it has started or cannot start. If it has done neither within
// startTimeout, it must wait again, so that another rollout can start.
func (r *trackedRollout) updateStartAllowed(now time.Time) {
	switch {
	case r.startAllowedAt.IsZero():
	case r.started || r.stuck || !r.unfinished:
		r.startAllowedAt = time.Time{}
	case now.Sub(r.startAllowedAt) > startTimeout:
		r.startAllowedAt, r.waitsSince = time.Time{}, now
	}
}

// waitsToStart reports whether the rollout may start only after the trigger has checked the limits.
func (r *trackedRollout) waitsToStart() bool {
	return r.replacesPods && !r.started && r.startAllowedAt.IsZero()
}

// countsAsRunning reports whether the rollout counts for MaxRolling.
func (r *trackedRollout) countsAsRunning() bool { return r.started || !r.startAllowedAt.IsZero() }

// isAwaited says that a rollout of a later wave will start when this one has finished.
func (r *trackedRollout) isAwaited(all []*trackedRollout) bool {
	return r.unfinished && slices.ContainsFunc(all, func(other *trackedRollout) bool {
		return other.wave > r.wave && other.unfinished && other.waitsToStart()
	})
}

// compareOrder sorts rollouts by the order in which they start: the lowest wave first, then the highest priority, then the
// longest wait.
func compareOrder(a, b *trackedRollout) int {
	return cmp.Or(cmp.Compare(a.wave, b.wave), cmp.Compare(b.priority, a.priority), a.waitsSince.Compare(b.waitsSince), cmp.Compare(a.key, b.key))
}

// findHolds returns for whom each rollout waits, by its key. Rollouts that wait for nobody are not in the map.
//
// A wave starts when all lower waves are finished. So a halted rollout holds back all later waves.
//
// Each change of a hold costs a write. So a hold names a rollout that is likely to end last: for a wave one that is
// stuck or else the last one, and for the limit the one directly ahead.
func findHolds(rollouts []*trackedRollout, limits Limits) map[string]rollout.Hold {
	var lastOfWave, ahead *trackedRollout
	running := 0
	rollouts = slices.DeleteFunc(slices.Clone(rollouts), func(r *trackedRollout) bool { return !r.unfinished })
	slices.SortFunc(rollouts, compareOrder)
	for _, r := range rollouts {
		if lastOfWave == nil || r.wave == lastOfWave.wave && (r.stuck || !lastOfWave.stuck) {
			lastOfWave = r
		}
		if r.countsAsRunning() {
			running, ahead = running+1, r
		}
	}
	holds := map[string]rollout.Hold{}
	for _, r := range rollouts {
		switch {
		case !r.waitsToStart():
			continue
		case r.wave > lastOfWave.wave:
			holds[r.key] = rollout.Hold{WaitsFor: lastOfWave.key}
			continue
		case limits.MaxRolling > 0 && running >= limits.MaxRolling && !r.scheduled: // its status must show what it waits for
			holds[r.key] = rollout.Hold{WaitsFor: ahead.key, MaxRolling: limits.MaxRolling}
		}
		if !r.stuck { // a stuck rollout may try, but does not hold back the others
			running, ahead = running+1, r
		}
	}
	return holds
}
