package roll

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// A drain has a deadline, and a rollout has none. Both wait for the same cool-down, but the rollout goes on at once, while
// the drain must first ask again. So without this file, a rollout would hold a drain until its very end.

// drainReturnsWithin is long enough for a tool that pauses for a minute after each refusal, which itself takes eight seconds.
const drainReturnsWithin = 75 * time.Second

func noteDrain(r *rollout.Record, o Observed) {
	held := &r.Drains
	held.PodUIDs = slices.DeleteFunc(slices.Clone(held.PodUIDs), func(uid string) bool { return o.indexOfPod(uid) == noPod })
	asks := o.Intent.isDrain() && o.indexOfPod(o.Intent.PodUID) != noPod
	if asks && o.Running() && !slices.Contains(held.PodUIDs, o.Intent.PodUID) {
		held.PodUIDs = append(held.PodUIDs, o.Intent.PodUID)
	}
	// After a leader move, or the eviction of another pod, a drain needs its time again. A permission that is not used
	// gives it none, or a tool that never evicts would hold the rollout for ever.
	if e := r.Eviction; e != nil && (e.AllowedRequest == "" || evictionHasBegun(*e, o.Snapshot)) {
		held.AwaitedSince = time.Time{}
	}
	if len(held.PodUIDs) == 0 {
		*held = rollout.HeldDrains{}
	}
}

// drainGoesFirst waits for the drains that the last step has held. The step does a drain's work if it replaces that very pod.
func drainGoesFirst(v *view) (Decision, bool) {
	next, drains := v.next.pod, v.rec.Drains
	held := v.o.podsWhere(func(i int) bool { return i != next && slices.Contains(drains.PodUIDs, v.o.Pod(i).UID) })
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
