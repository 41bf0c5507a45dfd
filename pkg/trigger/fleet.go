package trigger

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Limits decide which rollouts may start.
type Limits struct {
	// MaxRolling is how many rollouts may run at the same time; 0 means no limit.
	MaxRolling int
	// RequireApproval lets a rollout start only after a person has written its target revision into an annotation.
	RequireApproval bool
}

// rollout is what the limits need to know about the rollout of one StatefulSet.
type rollout struct {
	key            string
	wave, priority int
	hasApproval    bool // for any revision; roll-fn checks the revision, and reports a wrong one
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
func (r *rollout) update(key string, annotations map[string]string, observed roll.Observed, limits Limits) {
	r.key = key
	// An invalid wave counts as 0, the default. So after a typing error, later waves still wait for this StatefulSet.
	r.wave, _ = strconv.Atoi(annotations[events.AnnotationWave])
	r.priority, _ = strconv.Atoi(annotations[events.AnnotationPriority])
	r.hasApproval = observed.Approved != ""
	unfinished := !observed.Converged()
	if unfinished != r.unfinished {
		r.unfinished, r.waitsSince = unfinished, observed.Now
	}
	r.replacesPods = len(observed.Outdated()) > 0 || !observed.Set.StatusCurrent()
	// A rollout can be halted or paused for days. Once its StatefulSet is locked, another rollout may run instead.
	standsStill := (observed.NeedsPerson() || r.replacesPods && r.lacksApproval(limits)) && !observed.Set.Unlocked()
	movedForEviction := observed.Record.Eviction != nil && len(observed.Record.Pods) == 0 // this begins no rollout
	madeAStep := (observed.Record.Step != nil || len(observed.Record.Pods) > 0) && !movedForEviction
	r.started = r.unfinished && !standsStill && observed.RecordUnfinished() && madeAStep
	r.stuck = observed.Blocked() || observed.NeedsPerson() || r.lacksApproval(limits)
	r.updateStartAllowed(observed.Now)
}

// lacksApproval reports whether an approval is required, and the StatefulSet has no annotation for it.
func (r *rollout) lacksApproval(limits Limits) bool { return limits.RequireApproval && !r.hasApproval }

// updateStartAllowed forgets that the rollout may start, once it has started or cannot start. If it has done neither within
// startTimeout, it must wait again, so that another rollout can start.
func (r *rollout) updateStartAllowed(now time.Time) {
	switch {
	case r.startAllowedAt.IsZero():
	case r.started || r.stuck || !r.unfinished:
		r.startAllowedAt = time.Time{}
	case now.Sub(r.startAllowedAt) > startTimeout:
		r.startAllowedAt, r.waitsSince = time.Time{}, now
	}
}

// waitsToStart reports whether the rollout may start only after the trigger has checked the limits.
func (r *rollout) waitsToStart() bool {
	return r.replacesPods && !r.started && r.startAllowedAt.IsZero()
}

// countsAsRunning reports whether the rollout counts for MaxRolling.
func (r *rollout) countsAsRunning() bool { return r.started || !r.startAllowedAt.IsZero() }

// compareOrder sorts rollouts by the order in which they start: the lowest wave first, then the highest priority, then the
// longest wait.
func compareOrder(a, b *rollout) int {
	return cmp.Or(cmp.Compare(a.wave, b.wave), cmp.Compare(b.priority, a.priority), a.waitsSince.Compare(b.waitsSince), cmp.Compare(a.key, b.key))
}

// findWhyWaiting returns what each rollout waits for, by its key. Rollouts that may start are not in the map.
//
// A wave starts when all lower waves are finished. So a halted rollout holds back all later waves.
func findWhyWaiting(rollouts []*rollout, limits Limits) map[string]string {
	currentWave, running := math.MaxInt, 0
	var queue []*rollout
	for _, r := range rollouts {
		if r.unfinished {
			currentWave = min(currentWave, r.wave)
		}
		if r.countsAsRunning() {
			running++
		}
		if r.waitsToStart() {
			queue = append(queue, r)
		}
	}
	slices.SortFunc(queue, compareOrder)
	reasons, soonRunning := map[string]string{}, running
	for _, r := range queue {
		switch {
		case r.lacksApproval(limits):
			reasons[r.key] = "approval of its target revision"
		case r.wave > currentWave:
			reasons[r.key] = fmt.Sprintf("wave %d", currentWave)
		case limits.MaxRolling > 0 && soonRunning >= limits.MaxRolling:
			reasons[r.key] = fmt.Sprintf("the end of another rollout: %d are running, the limit is %d", running, limits.MaxRolling)
		case !r.stuck: // this rollout starts next; a stuck one may try, but does not hold back the others
			soonRunning++
		}
	}
	return reasons
}
