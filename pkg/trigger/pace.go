package trigger

import (
	"time"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// relayPause is how long an event counts as under way after a broker has accepted it.
const relayPause = 5 * time.Second

// pace keeps the events about a StatefulSet from piling up behind a broker. A broker accepts each event at once, and a
// check that writes nothing leaves no trace. So the trigger cannot tell an event that still waits for roll-fn from one
// that was handled or lost. It gives each one relayPause, and then sends the next, so that a lost event stalls nothing.
//
// If roll-fn keeps up with that, at most three events are under way: the trigger's last one, one that could not wait
// for the end of the pause, and the continue event of roll-fn.
type pace struct {
	relayed bool // a broker has accepted the last event in place of roll-fn
	// tooEarly says that the last event could start no rollout, because Kubernetes had not named the new revision yet.
	tooEarly bool
	// lockAskedFor is the generation of the StatefulSet for which an event has last asked for a lock.
	lockAskedFor int64
}

// noteEvent remembers for which state the trigger sends an event now.
func (p *pace) noteEvent(o roll.Observed, d roll.Decision) {
	p.tooEarly = d.Reason == rollout.ReasonStatusStale && !o.Running()
	if d.Step == rollout.StepLock {
		p.lockAskedFor = o.Set.Generation
	}
}

func (p *pace) isNewLock(o roll.Observed, d roll.Decision) bool {
	return d.Step == rollout.StepLock && p.lockAskedFor != o.Set.Generation
}

// setExpiry lets a busy roll-fn skip a new event that arrives after its pause. This is only for a check that the trigger
// repeats until something comes of it. The first event for a lock stays valid, however late it is.
func (p *pace) setExpiry(e *event.Event, o roll.Observed, d roll.Decision) {
	if p.relayed && !d.NothingToDo() && !p.isNewLock(o, d) {
		e.SetExtension(events.ExtExpiryTime, e.Time().Add(relayPause).UTC().Format(time.RFC3339Nano))
	}
}

// until is the earliest time for the next event.
func (p *pace) until(lastSent time.Time, o roll.Observed, d roll.Decision) time.Time {
	mayStartNow := p.tooEarly && o.Set.StatusCurrent()
	if !p.relayed || p.isNewLock(o, d) || mayStartNow {
		return time.Time{}
	}
	return lastSent.Add(relayPause)
}
