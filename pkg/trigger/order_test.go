package trigger

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cloudevents/sdk-go/v2/binding"
	"github.com/cloudevents/sdk-go/v2/event"
	cehttp "github.com/cloudevents/sdk-go/v2/protocol/http"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

var orderSeeds = flag.Int("order-seeds", 8, "how many fleets TestPropertyRolloutsKeepTheirOrderWhateverHappensToEvents tries")

const (
	fleetTick     = time.Second
	shortDelay    = 3 * time.Second
	takeoverTime  = 2 * shortDelay // from the last event of one trigger to the first of the next
	faultsLast    = 3 * time.Minute
	fleetReleases = 2
)

// The real trigger and the real handler roll several releases through four StatefulSets with waves and a limit. No
// StatefulSet begins out of turn, no request writes twice, and each rollout ends.
//
// Events and answers are lost, and so are the answers to writes. Pods start too slowly, and people end these halts with an
// event, an annotation or a template. The Lease goes to a standby or to a new process. Any event can be a few seconds
// late. Once its StatefulSet has changed, it can come again at any time, also in a later release.
//
// One goroutine takes all turns, so the seed decides everything.
// Cases KN-04 and SS-29 in test/checks/cases.
func TestPropertyRolloutsKeepTheirOrderWhateverHappensToEvents(t *testing.T) {
	seeds := uint64(*orderSeeds)
	if testing.Short() {
		seeds = min(seeds, 4)
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFleet(t, seed)
				defer func() { f.leader.queue.ShutDown(); f.standby.queue.ShutDown() }()
				f.runUntilFinished()
				for range fleetReleases {
					for _, s := range f.sets {
						s.newTemplate()
					}
					f.runUntilFinished()
				}
			})
		})
	}
}

// fleet is the StatefulSets of one installation, its triggers, and the way of the events between them.
type fleet struct {
	t      *testing.T
	random *rand.Rand
	sets   []*fleetSet
	limit  int
	broker bool // the function's answers are events on the same way, and the trigger gets none

	leader, standby *Trigger
	leadsFrom       time.Time

	underWay  []parcel
	seen      []parcel // every event so far
	faultsEnd time.Time
	story     []string
}

// parcel is an event on its way to the function.
type parcel struct {
	event   event.Event
	set     *fleetSet
	version string // of the StatefulSet when the event was sent
	due     time.Time
}

func newFleet(t *testing.T, seed uint64) *fleet {
	f := &fleet{t: t, random: rand.New(rand.NewPCG(seed, 0)), broker: seed%2 == 0}
	f.limit = 1 + f.random.IntN(4)/3
	for _, namespace := range []string{"a", "b", "c", "d"} {
		f.sets = append(f.sets, newFleetSet(f, namespace, f.random.IntN(2)))
	}
	f.leader, f.standby = f.newTrigger(), f.newTrigger()
	return f
}

func (f *fleet) newTrigger() *Trigger {
	options := Options{Limits: Limits{MaxRolling: f.limit}, Authentication: keys.AuthenticationServiceAccount}
	trigger := New(f, f, options, &Health{}, NewMetrics(), slog.New(slog.DiscardHandler))
	for _, s := range f.sets {
		trigger.Changed(s.target.String(), byOthers)
	}
	return trigger
}

func (f *fleet) fault(chance float64) bool {
	return time.Now().Before(f.faultsEnd) && f.random.Float64() < chance
}

func (f *fleet) within(d time.Duration) time.Time {
	return time.Now().Add(time.Duration(f.random.Int64N(int64(d))))
}

func (f *fleet) log(format string, args ...any) {
	f.story = append(f.story, time.Now().Format("15:04:05.0 ")+fmt.Sprintf(format, args...))
}

func (f *fleet) fail(format string, args ...any) {
	f.t.Fatalf("%s, after:\n%s", fmt.Sprintf(format, args...), strings.Join(f.story[max(0, len(f.story)-40):], "\n"))
}

// judgeWrite knows whose turn it is only from the pods, and from the phases that people see.
func (f *fleet) judgeWrite(s *fleetSet, restartsMember bool) {
	phase := s.annotation(keys.AnnotationPhase)
	f.log("  %s is %s: %s", s.target, phase, s.annotation(keys.AnnotationMessage))
	if phase == "Converged" || phase == "Halted" || phase == "Pending" {
		s.rolls = false
	}
	if !restartsMember || s.rolls {
		return
	}
	rolling := 0
	for _, other := range f.sets {
		if other.wave < s.wave && !other.finished() {
			f.fail("%s begins before %s, which has a lower wave", s.target, other.target)
		}
		if other.rolls {
			rolling++
		}
	}
	if rolling >= f.limit {
		f.fail("%s begins over the limit of %d", s.target, f.limit)
	}
	s.rolls = true
}

func (f *fleet) runUntilFinished() {
	f.faultsEnd = time.Now().Add(faultsLast)
	for slices.ContainsFunc(f.sets, func(s *fleetSet) bool { return !s.finished() }) {
		if time.Since(f.faultsEnd) > 10*time.Minute {
			f.fail("the rollouts do not end")
		}
		for _, s := range f.sets {
			s.runKubernetes()
			f.answerHalt(s)
		}
		f.deliverLateEvents()
		for _, s := range f.sets {
			f.updateCache(s)
		}
		f.runTrigger()
		time.Sleep(fleetTick)
	}
}

// answerHalt is a person who ends a halt after a while, and tries again if nothing happens.
func (f *fleet) answerHalt(s *fleetSet) {
	id := s.annotation(keys.AnnotationHaltID)
	switch {
	case id == "" || s.annotation(keys.AnnotationHaltedRevision) != s.StatefulSet.Status.UpdateRevision:
		s.resumeAt = time.Time{}
	case s.resumeAt.IsZero():
		s.resumeAt = f.within(8 * time.Second).Add(3 * time.Second)
	case time.Now().After(s.resumeAt):
		s.resumeAt = time.Time{}
		switch f.random.IntN(4) {
		case 0:
			s.newTemplate()
		case 1:
			f.log("%s is resumed by the annotation", s.target)
			s.StatefulSet.Annotations[keys.AnnotationResume] = id
			s.Touch()
		default:
			f.post(f.pack(events.NewResume(s.target, id, time.Now())))
		}
	}
}

// updateCache does the work of the informers.
func (f *fleet) updateCache(s *fleetSet) {
	before, podsChanged := s.cached, !maps.Equal(s.cachedPods, s.Pods)
	if before != nil && before.ResourceVersion == s.StatefulSet.ResourceVersion && !podsChanged {
		return
	}
	s.cached, s.cachedPods = s.StatefulSet.DeepCopy(), maps.Clone(s.Pods)
	for _, trigger := range []*Trigger{f.leader, f.standby} {
		if before == nil || podsChanged {
			trigger.Changed(s.target.String(), byOthers)
		} else {
			setHandler(trigger.Changed).OnUpdate(before, s.cached)
		}
	}
}

// Observe implements Store.
func (f *fleet) Observe(key string, now time.Time) (*appsv1.StatefulSet, roll.Observed, bool) {
	s := f.set(key)
	if s.cached == nil {
		return nil, roll.Observed{}, false
	}
	onlyMetadata := func(name string) *corev1.Pod { return &corev1.Pod{ObjectMeta: s.cachedPods[name].ObjectMeta} }
	return s.cached, observe.Read(s.cached, onlyMetadata, now), true
}

func (f *fleet) set(key string) *fleetSet {
	return f.sets[slices.IndexFunc(f.sets, func(s *fleetSet) bool { return s.target.String() == key })]
}

// runTrigger does the work of the leader's workers, or lets the Lease change hands.
func (f *fleet) runTrigger() {
	if f.fault(0.02) {
		f.log("the Lease changes hands")
		f.leader.queue.ShutDown()
		f.leader, f.standby, f.leadsFrom = f.standby, f.newTrigger(), time.Now().Add(takeoverTime)
		if f.fault(0.5) {
			f.leader, f.standby = f.standby, f.leader
		}
	}
	if time.Now().Before(f.leadsFrom) {
		return
	}
	if !f.leader.queue.leads.Load() {
		f.leader.takeOver()
	}
	synctest.Wait() // for the queue, which adds the keys that are due
	var keys []string
	for f.leader.queue.Len() > 0 {
		key, _ := f.leader.queue.Get()
		keys = append(keys, key)
	}
	slices.Sort(keys)
	f.random.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
	for _, key := range keys {
		f.leader.sendIfDue(f.t.Context(), key)
		f.leader.queue.Done(key)
	}
}

// Send implements Poster.
func (f *fleet) Send(_ context.Context, e event.Event, _ bool) (events.Response, error) {
	p := f.pack(e)
	switch {
	case f.broker:
		f.post(p)
		return events.Response{Status: http.StatusAccepted}, nil
	case f.fault(0.2):
		f.post(p)
		return events.Response{}, context.DeadlineExceeded
	}
	return f.deliver(p), nil
}

func (f *fleet) pack(e event.Event) parcel {
	s := f.set(e.Subject())
	p := parcel{event: e, set: s, version: s.version(), due: time.Now()}
	f.seen = append(f.seen, p)
	return p
}

// post lets the event arrive never, once or twice.
func (f *fleet) post(p parcel) {
	if !f.fault(0.15) {
		f.underWay = append(f.underWay, p)
	}
	if f.fault(0.3) {
		p.due = f.within(shortDelay)
		f.underWay = append(f.underWay, p)
	}
}

func (f *fleet) deliverLateEvents() {
	parcels := f.underWay
	f.underWay = nil
	if len(f.seen) > 0 && f.fault(0.3) {
		if p := f.seen[f.random.IntN(len(f.seen))]; p.version != p.set.version() {
			parcels = append(parcels, p)
		}
	}
	for _, p := range parcels {
		if p.due.After(time.Now()) {
			f.underWay = append(f.underWay, p)
			continue
		}
		reply := f.deliver(p).Reply
		if !f.broker || reply == nil || reply.Type() != events.TypeContinue {
			continue
		}
		// Otherwise each copy would begin another chain of events that only wait, which costs time and shows nothing.
		isSame := func(other parcel) bool { return other.set == p.set && slices.Equal(other.event.Data(), reply.Data()) }
		if !slices.ContainsFunc(f.underWay, isSame) {
			f.post(f.pack(*reply))
		}
	}
}

func (f *fleet) deliver(p parcel) events.Response {
	request, recorder := httptest.NewRequestWithContext(f.t.Context(), http.MethodPost, "/", nil), httptest.NewRecorder()
	if err := cehttp.WriteRequest(f.t.Context(), binding.ToMessage(&p.event), request); err != nil {
		f.t.Fatal(err)
	}
	request.Header.Set("Prefer", "reply")
	f.log("%s gets %s of %s %s", p.set.target, p.event.Type(), p.event.Time().Format("15:04:05.0"), p.event.Data())
	before := p.set.writes
	p.set.handler.ServeHTTP(recorder, request)
	if p.set.writes > before+1 {
		f.fail("one event has taken %d steps", p.set.writes-before)
	}
	reply, _ := events.Decode(recorder.Header(), recorder.Body, events.MaxData) // nil if the answer is no event
	return events.Response{Status: recorder.Code, Reply: reply}
}
