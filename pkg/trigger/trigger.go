package trigger

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/util/workqueue"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/pkg/trigger/webhook"
)

const (
	// firstDelay is the pause between the first two events about a StatefulSet. The pause doubles with each further event,
	// up to maxDelay. A change of the StatefulSet resets it.
	firstDelay = time.Second
	maxDelay   = time.Minute
	// Time alone ends many blocks and waits, such as healthTimeoutSeconds for an unready pod or the cool-down, and no object
	// changes then. So the first earlyEvents about a blocked or running rollout, which take about two minutes, are at most
	// maxEarlyDelay apart.
	earlyEvents   = 18
	maxEarlyDelay = 8 * time.Second
	// minInterval is the shortest time between two events about one StatefulSet. Therefore, a burst of changes causes only one
	// or two events.
	minInterval = 250 * time.Millisecond
	// maxRequestedDelay is the longest delay that roll-fn or a broker can ask for.
	maxRequestedDelay = 5 * time.Minute
	// rereadSchedule is the time between two events about a rollout that waits for its time. The trigger may lack the
	// permission to see that the settings have changed, and the wait may last for a week.
	rereadSchedule = time.Hour
)

// Store finds a StatefulSet by its key, "namespace/name". The bool is false if there is none.
type Store interface {
	Observe(key string, now time.Time) (*appsv1.StatefulSet, roll.Observed, bool)
}

// Poster posts an event to the sink. events.Sender implements it.
type Poster interface {
	Send(ctx context.Context, e event.Event, wantReply bool) (events.Response, error)
}

// Trigger sends events about a StatefulSet to roll-fn, until there is nothing to do.
type Trigger struct {
	Store   Store
	Sink    Poster
	Limits  Limits
	Health  *Health
	Metrics *Metrics
	Log     *slog.Logger
	Spans   events.Spans // nil: no tracing
	// Unauthenticated says that roll-fn accepts events from anybody.
	Unauthenticated bool

	reviewer *webhook.Reviewer // nil without the webhook

	queue *leaderQueue
	delay workqueue.TypedRateLimiter[string]

	mu       sync.Mutex
	states   map[string]*setState
	vanished map[string]vanished
	deleted  *cache.Expiring         // the memory of each StatefulSet that has left the cache with something at stake
	holds    map[string]rollout.Hold // for each StatefulSet whose rollout waits for another one
}

// setState is what the trigger remembers about a StatefulSet.
type setState struct {
	trackedRollout
	metrics setMetrics
	quiet   quiet
	pace    pace
	memory  memory

	hasNewSettings bool // see settings.go

	lastSent      time.Time    // when the last event was sent
	changed       bool         // the StatefulSet has changed since then
	unseen        bool         // roll-fn has got no event since the last change, not even since its own write
	dueAt         time.Time    // when to send the next event if nothing changes
	continueEvent *event.Event // this next event, from roll-fn's last response; nil: the trigger makes one
}

// needsEvent says that roll-fn has something to do, or may have because of a change that only it can read.
func (s *setState) needsEvent(d roll.Decision) bool {
	return !d.NothingToDo() || (d.WatchesPods || s.hasNewSettings) && s.unseen
}

// Changed must be called after each change of a StatefulSet or its pods. If there is something to do, an event follows.
// If roll-fn itself made the change, the trigger first waits for its response, which contains the next event.
func (t *Trigger) Changed(key string, byRollFn bool) {
	if byRollFn && t.reviewer != nil {
		t.reviewer.FunctionHasWritten(key)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if state := t.states[key]; state != nil {
		state.unseen = true
	}
	_, _, idle := t.refresh(key)
	t.delay.Forget(key)
	if idle {
		return
	}
	switch state := t.states[key]; {
	case !byRollFn:
		state.changed = true
	case state.continueEvent == nil:
		state.dueAt = time.Now().Add(t.delay.When(key)) // in case the response gets lost
	}
	t.queue.Add(key)
}

// refresh updates what the trigger remembers about a StatefulSet, from the cache. It then makes the same decision as roll-fn.
// idle says that there is nothing to do. The caller holds the lock, so that two goroutines cannot read the cache in one
// order and store their results in the other.
func (t *Trigger) refresh(key string) (observed roll.Observed, decision roll.Decision, idle bool) {
	set, observed, found := t.Store.Observe(key, time.Now())
	state := t.states[key]
	if !found {
		if _, canLook := t.Store.(*Cache); canLook && state != nil {
			t.noteVanished(key)
		}
		if state != nil && state.memory.atStake != nil {
			t.deleted.Set(key, state.memory, recreatedWithin)
		}
		delete(t.states, key)
		t.queueStartable()
		return observed, decision, true
	}
	if state == nil {
		state = &setState{unseen: true, memory: t.firstMemory(key, observed)}
		t.states[key] = state
		delete(t.vanished, key)
	}
	observed.Unauthenticated, observed.OnlyMetadata = t.Unauthenticated, true
	// takeDueEvent finds out what the other StatefulSets mean for this one.
	observed.Intent.Hold = &rollout.Hold{RequireApproval: t.Limits.RequireApproval, Awaited: observed.Record.Hold.Awaited}
	observed.Intent.Dropped = state.memory.update(set, observed)
	decision = roll.Next(observed)
	state.quiet.update(awaitsPod(observed, decision, int(set.Status.ReadyReplicas)), observed.Now)
	before := state.trackedRollout
	state.trackedRollout.update(key, set.Annotations, observed)
	state.metrics.update(observed)
	if before != state.trackedRollout { // the user can limit how many rollouts run at once, so another one may start now
		t.queueStartable()
	}
	if state.scheduled {
		t.wakeForSchedule(key, state, observed)
	}
	idle = !state.needsEvent(decision)
	if idle { // no event is needed any more
		state.changed, state.continueEvent, state.dueAt = false, nil, time.Time{}
	}
	return observed, decision, idle
}

// wakeForSchedule queues a StatefulSet for the end of its wait. The caller holds the lock.
func (t *Trigger) wakeForSchedule(key string, state *setState, observed roll.Observed) {
	wait := rereadSchedule - observed.Now.Sub(state.lastSent)
	if wait <= 0 {
		state.unseen, wait = true, rereadSchedule
	}
	if until := observed.Record.WaitsUntil; !until.IsZero() {
		wait = min(wait, until.Sub(observed.Now))
	}
	t.queue.AddAfter(key, wait)
}

// queueStartable finds out which waiting rollouts may start now or wait for another one, and queues their StatefulSets. The caller holds the lock.
func (t *Trigger) queueStartable() {
	if len(t.holds) == 0 {
		return
	}
	before := t.holds
	t.holds = findHolds(t.allRollouts(), t.Limits)
	for key, hold := range before {
		if state := t.states[key]; state != nil && t.holds[key] != hold {
			state.changed = true
			t.queue.Add(key)
		}
	}
}

// allRollouts returns the rollouts that share t.Limits, to find out which of them may start.
func (t *Trigger) allRollouts() []*trackedRollout {
	rollouts := make([]*trackedRollout, 0, len(t.states))
	for _, state := range t.states {
		rollouts = append(rollouts, &state.trackedRollout)
	}
	return append(rollouts, t.unseenRollouts()...)
}

// sendIfDue sends an event about the StatefulSet if it is time to. In any case, it queues the StatefulSet for the next
// check, unless there is nothing to do. The queue ensures that it never runs twice at the same time for one key.
func (t *Trigger) sendIfDue(ctx context.Context, key string) {
	e, observed := t.takeDueEvent(key)
	if e == nil {
		t.reportIfLabelLost(ctx, key)
		return
	}
	if t.waitsForEviction(ctx, key, observed) {
		t.sendLater(key)
		return
	}
	begin := time.Now()
	const wantReply = true
	response, err := t.Sink.Send(ctx, *e, wantReply)
	t.report(observed, *e, response, err, begin)
	t.queue.AddAfter(key, t.scheduleNext(key, *e, response, err))
}

// takeDueEvent returns the event that the caller must send now, or nil. If it is too early for the next event, or the
// StatefulSet shows already why its rollout may not start, it queues the StatefulSet again.
func (t *Trigger) takeDueEvent(key string) (*event.Event, roll.Observed) {
	t.mu.Lock()
	defer t.mu.Unlock()
	observed, decision, idle := t.refresh(key)
	if idle {
		t.Health.forgetFailure(key)
		return nil, observed
	}
	state, now := t.states[key], time.Now()
	sendAt := state.dueAt
	if state.changed {
		sendAt = state.lastSent.Add(minInterval)
	}
	quietEnds, pauseEnds := state.quiet.until(state.lastSent), state.pace.until(state.lastSent, observed, decision)
	sendAt = slices.MaxFunc([]time.Time{sendAt, quietEnds, pauseEnds}, time.Time.Compare)
	if wait := max(sendAt.Sub(now), state.memory.backOff(observed)); wait > 0 {
		t.queue.AddAfter(key, wait)
		return nil, observed
	}
	hold := t.holdOrAllow(state, now)
	held := hold.WaitsFor != "" || state.awaitsApproval
	newEvent := events.NewDiverged
	if held {
		observed.Intent.Hold = &hold
		if decision = roll.Next(observed); !state.needsEvent(decision) {
			t.queue.AddAfter(key, t.delay.When(key))
			return nil, observed
		}
		if !observed.Set.Unlocked() { // the lock must not depend on a type that a broker or a function may not know
			newEvent = events.NewHeld
		}
	}
	e := state.continueEvent
	hasNews := state.changed || observed.Intent.Dropped.ID != "" || hold.Awaited != observed.Record.Hold.Awaited
	if hasNews || e == nil || held || observed.Held() {
		e = new(newEvent(targetOf(observed), events.Diverged{
			UID: observed.Set.UID, Generation: observed.Set.Generation, TargetRevision: observed.Set.UpdateRevision,
			Reason: decision.Rule, Seq: observed.Record.Seq, Hold: events.Hold(hold),
			Dropped: observed.Intent.Dropped,
		}, now))
		state.pace.setExpiry(e, observed, decision)
	}
	state.changed, state.unseen, state.lastSent = false, false, now
	state.pace.noteEvent(observed, decision)
	return e, observed
}

// holdOrAllow returns what restricts the rollout. If it waits to start and nothing does, it counts as running from now on.
func (t *Trigger) holdOrAllow(state *setState, now time.Time) (hold rollout.Hold) {
	if state.waitsToStart() {
		t.holds = findHolds(t.allRollouts(), t.Limits)
		if hold = t.holds[state.key]; hold.WaitsFor == "" && !state.awaitsApproval {
			state.startAllowedAt = now
		}
	}
	hold.RequireApproval, hold.Awaited = t.Limits.RequireApproval, state.isAwaited(t.allRollouts())
	return hold
}

// scheduleNext plans the next event after one was sent, and returns how long to wait for it. Usually the response contains
// the next event and its time. If it does not, because the StatefulSet is blocked or a broker answers for roll-fn,
// the delay grows with each event.
func (t *Trigger) scheduleNext(key string, sent event.Event, response events.Response, err error) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	state := t.states[key]
	if state == nil { // the StatefulSet was deleted meanwhile
		return 0
	}
	if state.stuck { // let another rollout start instead
		state.startAllowedAt = time.Time{}
		t.queueStartable()
	}
	now := time.Now()
	state.pace.relayed = response.Relayed
	if events.ResultOf(response, err) == events.ResultFailed {
		state.unseen = true
		state.dueAt = now.Add(max(t.delay.When(key), min(response.RetryAfter, maxRequestedDelay)))
		return state.dueAt.Sub(now)
	}
	if state.continueEvent != nil && state.continueEvent.ID() == sent.ID() { // it was delivered
		state.continueEvent = nil
	}
	next, wait := continueEvent(response.Reply, state)
	switch {
	case next != nil:
		state.continueEvent, state.dueAt = next, now.Add(wait)
	case state.continueEvent == nil:
		delay := t.delay.When(key)
		waitsForTime := state.metrics.blocked || state.started
		if waitsForTime && t.delay.NumRequeues(key) <= earlyEvents {
			delay = min(delay, maxEarlyDelay)
		}
		state.dueAt = now.Add(delay)
	case state.dueAt.Before(now): // the earlier continueEvent would repeat the check that has just been made
		state.dueAt = now.Add(firstDelay)
	default: // the earlier continueEvent still has to be sent, and keeps its time
	}
	return state.dueAt.Sub(now)
}

// continueEvent returns the event in roll-fn's response, which requests the next step, and how long to wait before sending
// it. It ignores this event if t.Limits do not let the rollout start yet. Then roll-fn was only asked to lock the StatefulSet.
func continueEvent(reply *event.Event, state *setState) (*event.Event, time.Duration) {
	if reply == nil || state.waitsToStart() {
		return nil, 0
	}
	request, err := events.Parse(*reply)
	if err != nil || request.Kind != events.KindContinue || request.Target.String() != state.key {
		return nil, 0
	}
	wait := minInterval
	if !request.NotBefore.IsZero() && !reply.Time().IsZero() { // both times come from roll-fn's clock
		wait = min(max(request.NotBefore.Sub(reply.Time()), minInterval), maxRequestedDelay)
	}
	return reply, wait
}

func targetOf(observed roll.Observed) events.Target {
	return events.Target{Namespace: observed.Set.Namespace, Name: observed.Set.Name}
}
