package fn

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// crowded is the number of requests above which none of them polls. Knative lets ten requests into the function
// (containerConcurrency), and keeps all others in a queue that knows no priorities. So a slot must be free before a lock
// or an eviction needs it. One more is kept for a request that is already being answered.
const crowded = 8

// errGaveWay says that an event need not wait any more, because a newer event will check the same StatefulSet. It has
// arrived, or the trigger will send it.
var errGaveWay = errors.New("a newer event checks the same StatefulSet")

// turns lets etcdroll handle one event at a time for each StatefulSet. Other events
// for the same StatefulSet wait for their turn.
//
// Most events only ask for a check of the StatefulSet (roll.Check), or for its next step (roll.Continue). Of each of these
// kinds, only the newest must wait: it finds everything that the older ones would have found. An event about an
// older state of the StatefulSet counts as the older one even if it arrives later, because it may begin no rollout.
//
// The evictions of each pod have a queue of their own, in which also only the newest must wait. A check takes seconds if a
// member times out, and a request lasts only for two or three of them. In a shared queue, the requests that must be refused
// would use up the time of the one that can pass. Checks side by side are as safe as those of two instances of roll-fn: the
// API server accepts only the first write.
type turns struct {
	mu      sync.Mutex
	open    []*turn // the events that are not answered yet, for all StatefulSets
	polling []*turn // those of them that only wait for their next check, the oldest first
}

// turn is the place of one event in the queue of its StatefulSet.
type turn struct {
	turns      *turns
	set        events.Target
	queue      chan struct{} // shared by the events for one StatefulSet, or the evictions of one pod; holds one value while one of them has its turn
	intent     roll.Intent
	givesWay   chan struct{} // closed when the event need not wait any more; never for a resume
	giveWay    func()        // closes givesWay
	newest     bool          // this event makes older ones unnecessary that ask for the same; guarded by turns.mu
	mustHandle bool          // an older event was dropped for this one, so this one must be handled even if its sender hangs up
	handling   bool          // this event has its turn now
}

// join puts an event into the queue of its StatefulSet, and drops an event that is unnecessary then. The caller must call
// leave when the event is answered.
func (t *turns) join(set events.Target, intent roll.Intent) *turn {
	t.mu.Lock()
	defer t.mu.Unlock()
	joined := &turn{turns: t, set: set, queue: make(chan struct{}, 1), intent: intent, givesWay: make(chan struct{})}
	joined.giveWay = sync.OnceFunc(func() { close(joined.givesWay) })
	others := lookup.Where(t.open, func(other *turn) bool { return other.set == set && other.intent.PodUID == intent.PodUID })
	if len(others) > 0 {
		joined.queue = others[0].queue
	}
	t.open = append(t.open, joined)
	t.makeRoom()
	if intent.Kind == roll.Resume || intent.Kind == roll.Hint {
		return joined
	}
	switch other := lookup.First(others, func(other *turn) bool { return other.newest && other.intent.Kind == intent.Kind }); {
	case other == nil:
		joined.newest = true
	case intent.Seq < other.intent.Seq, seenEarlier(intent.Seen, other.intent.Seen):
		joined.giveWay()
	default:
		other.giveWay()
		other.newest = false
		joined.newest, joined.mustHandle = true, true
	}
	return joined
}

// makeRoom ends as many requests that only poll as there are too many. The trigger's own events then continue their
// rollouts. The caller holds the lock.
func (t *turns) makeRoom() {
	tooMany := max(0, len(t.open)-crowded)
	for _, polling := range t.polling[:min(tooMany, len(t.polling))] {
		polling.giveWay()
	}
}

// working is how many requests do more than poll.
func (t *turns) working() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.open) - len(t.polling)
}

// poll says that the event only waits for its next check from now on, so that it gives way if its slot is needed.
func (t *turn) poll() {
	t.turns.mu.Lock()
	defer t.turns.mu.Unlock()
	if !slices.Contains(t.turns.polling, t) {
		t.turns.polling = append(t.turns.polling, t)
	}
	t.turns.makeRoom()
}

// wait waits until it is this event's turn. If the event must give way meanwhile, wait returns errGaveWay.
func (t *turn) wait(ctx context.Context, until time.Time) error {
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	select {
	case t.queue <- struct{}{}:
		t.handling = true
		return nil
	case <-t.givesWay:
		return errGaveWay
	case <-ctx.Done():
		return ctx.Err()
	}
}

// end gives the turn to the next event.
func (t *turn) end() {
	if t.handling {
		t.handling = false
		<-t.queue
	}
}

// leave removes the event from the queue.
func (t *turn) leave() {
	t.end()
	t.turns.mu.Lock()
	defer t.turns.mu.Unlock()
	isThis := func(other *turn) bool { return other == t }
	t.turns.open = slices.DeleteFunc(t.turns.open, isThis)
	t.turns.polling = slices.DeleteFunc(t.turns.polling, isThis)
}
