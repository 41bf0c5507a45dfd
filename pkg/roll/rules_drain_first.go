package roll

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
)

// A drain has a deadline, and a rollout has none. Both wait for the same cool-down, but the rollout goes on at once, while
// the drain must first ask again. So without this file, a rollout would hold a drain until its very end.

// drainReturnsWithin is long enough for a tool that pauses for a minute after each refusal, which itself takes some seconds.
const drainReturnsWithin = 75 * time.Second

// rolloutsTurnEnds is the time after an unused permission until which a rollout goes first. It covers the end of that
// permission and of its last renewal, and then the events of one step.
const rolloutsTurnEnds = time.Minute

func noteDrain(r *rollout.Record, o Observed) {
	held := &r.Drains
	isThere := func(uid string) bool { return o.indexOfPod(uid) != noPod }
	held.PodUIDs, held.Permitted = lookup.Where(held.PodUIDs, isThere), lookup.Where(held.Permitted, isThere)
	asks := o.Intent.isDrain() && isThere(o.Intent.PodUID)
	if asks && o.Running() && !slices.Contains(held.PodUIDs, o.Intent.PodUID) {
		held.PodUIDs = append(held.PodUIDs, o.Intent.PodUID)
	}
	// After a leader move, or the eviction of another pod, a drain needs its time again. A permission that is not used
	// gives it none, or a tool that never evicts would hold the rollout for ever.
	movesLeader := r.Eviction != nil && r.Eviction.AllowedRequest == ""
	podHasLeft := r.Eviction != nil && evictionHasBegun(*r.Eviction, o.Snapshot)
	if movesLeader || podHasLeft || len(held.PodUIDs) == 0 {
		held.AwaitedSince = time.Time{}
	}
	if podHasLeft || o.hasLasted(held.PermittedSince, rolloutsTurnEnds) {
		held.PermittedSince = time.Time{}
	}
	if len(held.PodUIDs)+len(held.Permitted) == 0 {
		*held = rollout.HeldDrains{}
	}
}

// notePermission counts only from the second permission for a pod. The first may have come too late for its request.
func notePermission(held *rollout.HeldDrains, o Observed, index int) {
	if !slices.ContainsFunc(o.Record.Evicted, o.isEvictionOf(index)) {
		return
	}
	held.PermittedSince = cmp.Or(held.PermittedSince, o.Now)
	if !slices.Contains(held.Permitted, o.Intent.PodUID) {
		held.Permitted = append(slices.Clone(held.Permitted), o.Intent.PodUID)
	}
}

// rolloutGoesFirst says that the drain of this pod has had its turn and has not used it, while a rollout waits for nothing else.
func (v *view) rolloutGoesFirst() bool {
	drains := v.rec.Drains
	hasLapsed := slices.Contains(drains.Permitted, v.o.Intent.PodUID) && v.o.hasLasted(drains.PermittedSince, v.o.Limits.EvictWindow)
	waitsForMore := v.o.StandsStill() || v.o.Blocked() || v.o.Held()
	return hasLapsed && len(v.o.Outdated()) > 0 && !waitsForMore
}

// drainGoesFirst waits for the drains that the last step has held. The step does a drain's work if it replaces that very pod.
func drainGoesFirst(v *view) (Decision, bool) {
	next, drains := v.next.pod, v.rec.Drains
	held := v.o.podsWhere(func(i int) bool {
		uid := v.o.Pod(i).UID
		return i != next && slices.Contains(drains.PodUIDs, uid) && !slices.Contains(drains.Permitted, uid)
	})
	placement, isKnown := v.rec.Placements[v.o.Pod(next).Revision]
	switch {
	case len(held) == 0, v.o.state(next).down():
		return Decision{}, false
	case isKnown && placement != v.o.Template.Placement:
		// The rollout is the way off the drained nodes. An evicted pod would come back with the old placement.
		return Decision{}, false
	}
	d := v.waitVisibly(rollout.ReasonEvicting, held[0], inASecond, "the rollout lets the drain of "+v.o.Set.PodName(held[0])+" go first")
	if drains.AwaitedSince.IsZero() {
		d.Write.Record.Drains.AwaitedSince = v.o.Now
		return d, true
	}
	return v.unlessReported(d), v.since(drains.AwaitedSince) < drainReturnsWithin
}
