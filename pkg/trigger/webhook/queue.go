package webhook

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

const (
	// maxOpen limits the memory for requests that are held. It is far below maxConnections, so that a new request never
	// has to wait for one of them to end.
	maxOpen = 256
	// maxTurns is how many requests may read their pod or ask the function at the same time. The function then keeps up
	// with two triggers, and still has connections for rollouts.
	maxTurns = 24
	// quickCheck is enough for a busy function to check members that answer. Others take seconds to time out.
	quickCheck = 1500 * time.Millisecond
)

var errOverloaded = errors.New("etcdroll is busy with other evictions")

// queue says which requests come first when many nodes are drained at once. The zero value is ready.
type queue struct {
	mu    sync.Mutex
	open  []*place
	turns int
	// askedAt is when each StatefulSet has last had a turn.
	askedAt map[string]time.Time
	// answeredAt is when it has last answered any request.
	answeredAt time.Time
}

// place is that of one request.
type place struct {
	queue    *queue
	set      string
	unready  int
	isDryRun bool
	joined   time.Time
	cancel   context.CancelCauseFunc

	granted   chan struct{} // not nil while it waits for a turn
	hasWaited bool
}

// turn lets a request read its pod and send one event. It may outlast its place.
type turn struct {
	*place
	hasEnded bool
}

// compare puts those first that are most likely to pass: the fewer pods a StatefulSet lacks, the sooner it can spare one.
// Among equals, the StatefulSets take turns, also from one round of a tool to the next.
func (q *queue) compare(a, b *place) int {
	switch {
	case a.isDryRun && !b.isDryRun:
		return 1
	case b.isDryRun && !a.isDryRun:
		return -1
	}
	return cmp.Or(cmp.Compare(a.unready, b.unready), q.askedAt[a.set].Compare(q.askedAt[b.set]), a.joined.Compare(b.joined))
}

// join gives a request its place. If there are too many, the context of the last in the order ends with errOverloaded.
func (q *queue) join(ctx context.Context, s *subject, isDryRun bool) (context.Context, *place) {
	ctx, cancel := context.WithCancelCause(ctx)
	p := &place{queue: q, set: s.key(), unready: s.unready, isDryRun: isDryRun, joined: time.Now(), cancel: cancel}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.askedAt == nil {
		q.askedAt = map[string]time.Time{}
	}
	maps.DeleteFunc(q.askedAt, func(_ string, at time.Time) bool { return time.Since(at) > longestPause })
	q.open = slices.Insert(q.open, 0, p) // MaxFunc takes the first of equals
	if len(q.open) > maxOpen {
		last := slices.MaxFunc(q.open, q.compare)
		last.cancel(errOverloaded)
		q.remove(last)
	}
	return ctx, p
}

func (q *queue) remove(p *place) {
	q.open = slices.DeleteFunc(q.open, func(other *place) bool { return other == p })
}

func (p *place) leave() {
	p.cancel(nil)
	p.queue.mu.Lock()
	defer p.queue.mu.Unlock()
	p.queue.remove(p)
}

// awaitTurn returns nil if ctx ends first. Otherwise the caller must end the turn.
func (p *place) awaitTurn(ctx context.Context) *turn {
	q, granted := p.queue, make(chan struct{})
	q.mu.Lock()
	p.granted = granted
	q.giveTurns()
	p.hasWaited = p.hasWaited || p.granted != nil
	q.mu.Unlock()
	select {
	case <-granted:
	case <-ctx.Done():
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	t := &turn{place: p, hasEnded: p.granted != nil}
	if p.granted = nil; ctx.Err() != nil {
		t.pass()
		return nil
	}
	return t
}

// end may be called again, and for nil.
func (t *turn) end() {
	if t != nil {
		t.queue.mu.Lock()
		defer t.queue.mu.Unlock()
		t.pass()
	}
}

// yield ends the turn of a slow check if a StatefulSet has had none yet. Otherwise many whose members time out would keep
// the function from one that it could answer at once. Only the first turn of a StatefulSet has this right, so that slow
// checks can finish too.
func (t *turn) yield() bool {
	q := t.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	next := q.next()
	if next == nil || next.isDryRun || !q.askedAt[next.set].IsZero() {
		return false
	}
	t.hasWaited = true
	t.pass()
	return true
}

// pass needs the lock.
func (t *turn) pass() {
	if !t.hasEnded {
		t.hasEnded = true
		t.queue.turns--
		t.queue.giveTurns()
	}
}

// next is nil if no request waits. It needs the lock.
func (q *queue) next() *place {
	waiting := lookup.Where(q.open, func(p *place) bool { return p.granted != nil })
	if len(waiting) == 0 {
		return nil
	}
	return slices.MinFunc(waiting, q.compare)
}

// giveTurns needs the lock.
func (q *queue) giveTurns() {
	for q.turns < maxTurns {
		next := q.next()
		if next == nil {
			return
		}
		close(next.granted)
		next.granted = nil
		q.turns++
		if !next.isDryRun {
			q.askedAt[next.set] = time.Now()
		}
	}
}

// noteStep lets a StatefulSet stay in front whose eviction the function has begun, as with a leader move, or has permitted
// too late.
func (q *queue) noteStep(set string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.askedAt, set)
}

func (q *queue) noteAnswer() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.answeredAt = time.Now()
}

// wasCrowdedOut says that the request has had to wait for a function that answers others. That is no silence.
func (p *place) wasCrowdedOut() bool {
	p.queue.mu.Lock()
	defer p.queue.mu.Unlock()
	return p.hasWaited && time.Since(p.queue.answeredAt) < SilenceLimit
}
