package story

import (
	"math/rand/v2"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// This file is pkg/trigger/webhook for the simulated world.

// Both triggers review evictions, and only the leading one sends the events of a rollout.
const (
	leading = iota
	standby
	triggers
)

const (
	// webhookWaits is how long a trigger holds a request that has no final answer. Meanwhile, it asks the function each second.
	webhookWaits seconds = 6
	// silenceLimit is how long the function must have said nothing about a pod before a trigger judges it alone.
	silenceLimit = 2 * minute
	// silenceOutlasts is the longest pause between two requests across which a trigger keeps its clock.
	silenceOutlasts = 10 * minute
	// permitLasts is how long the note in the Lease holds other pods and the rollout.
	permitLasts seconds = 15
	// refusalEvery limits the function's writes of its refusals.
	refusalEvery seconds = 20
)

// reviews is what the triggers remember between requests.
type reviews struct {
	silences [triggers][maxPods]silence
	permit   permit // they share the Lease
}

// silence is one trigger's clock for one pod. The zero value has not started.
type silence struct {
	uid         int
	since, last seconds // the arrival of the first request without an answer, and the end of the last one
}

// permit is the note about the pod that a trigger has let go without the function.
type permit struct {
	index int
	until seconds
}

// request is one request to evict a pod. The zero value is none.
type request struct {
	trigger       int
	arrived, ends seconds
	isAnswered    bool // a refusal stays the answer, even if the function says nothing to a later event
}

// saying is what a request has been told.
type saying uint8

const (
	nothing saying = iota
	postpones
	refuses
	permits
)

// answer is the last one that the webhook has got or given.
type answer struct {
	says     saying
	by       speaker
	reason   rollout.Reason
	prepares bool // the function has taken a step, such as a leader move
}

// speaker is who has given an answer.
type speaker uint8

const (
	theFunction  speaker = iota
	triggerAlone         // by roll.WithoutFunction
	nobodyYet            // the trigger refuses, because the function may still answer or the Lease has another pod
)

// newRequest goes to either trigger, as through a Service. The choice depends only on the story.
func (w *world) newRequest(i int) request {
	random := rand.NewPCG(uint64(w.now), uint64(i))
	return request{trigger: int(random.Uint64() % triggers), arrived: w.now, ends: w.now + pick(w.punctual, webhookWaits, 0)}
}

// review is one second of a request. Unless the story is punctual, the webhook holds a request only once the function has
// begun to prepare the eviction.
func (w *world) review(i int, r *request) answer {
	if w.now == r.arrived || w.now < r.ends {
		a := w.askFunction(i, r)
		if a.prepares && r.ends == w.now {
			r.ends += webhookWaits
		}
		switch {
		case a.says == permits && w.leaseHolds(i):
			return answer{says: refuses, by: nobodyYet}
		case a.says != nothing:
			r.isAnswered, w.silences[r.trigger][i] = true, silence{}
			return a
		case r.isAnswered:
			a.says = postpones
			return a
		case w.now < r.ends:
			return a
		}
	}
	return w.answerSilence(i, r)
}

func (w *world) evictionOf(i int) roll.Intent {
	return roll.Intent{Kind: roll.Evict, PodUID: uidName(w.slots[i].uid), Request: "request"}
}

// askFunction sends one event. A refusal is an answer whatever becomes of its write, and a permission exists only as a write.
func (w *world) askFunction(i int, r *request) answer {
	if w.during(w.silent[r.trigger]) {
		return answer{}
	}
	intent := w.evictionOf(i)
	d, result := w.function(intent)
	a := answer{reason: d.Reason, prepares: d.Outcome == roll.Stepped && result == carriedOut}
	switch e := w.record.Eviction; {
	case e != nil && e.PodUID == intent.PodUID && e.AllowedRequest != "" && secondsAt(e.At) == w.now:
		a.says, w.silences[r.trigger][i] = permits, silence{}
	case result == declined, d.Outcome == roll.Stepped, d.Outcome == roll.Halted:
	default:
		a.says = pick(d.Eviction == roll.Refuses, refuses, postpones)
		if isNews := d.Write == nil && w.now-w.refusedAt >= refusalEvery; isNews && !w.during(w.noWrites) {
			w.refusedAt = w.now
		}
	}
	return a
}

// answerSilence ends a request about which the function has said nothing.
func (w *world) answerSilence(i int, r *request) answer {
	clock := &w.silences[r.trigger][i]
	if clock.uid != w.slots[i].uid || w.now-clock.last >= silenceOutlasts {
		*clock = silence{uid: w.slots[i].uid, since: r.arrived}
	}
	clock.last = w.now
	if w.now-clock.since < silenceLimit || w.now-w.refusedAt < silenceLimit {
		return answer{says: refuses, by: nobodyYet}
	}
	verdict, message := roll.WithoutFunction(w.observeWhole(w.evictionOf(i)))
	w.transcript.unaided(w, r.trigger, message)
	switch {
	case verdict != roll.Permits:
		return answer{says: refuses, by: triggerAlone}
	case w.leaseHolds(i):
		return answer{says: refuses, by: nobodyYet}
	}
	w.permit = permit{i, w.now + permitLasts}
	return answer{says: permits, by: triggerAlone}
}

// leaseHolds says that a trigger has just let another pod go. The rollout asks for nobody.
func (w *world) leaseHolds(i int) bool { return w.now < w.permit.until && w.permit.index != i }
