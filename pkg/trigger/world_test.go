package trigger

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// simulation is a trigger with fake StatefulSets and a fake roll-fn. Its time is that of synctest, where an hour passes at once.
type simulation struct {
	*Trigger
	began time.Time

	mu     sync.Mutex
	sets   map[string]*appsv1.StatefulSet // by "namespace/name"
	pods   map[string]string              // revision by "namespace/name"
	sent   []sentEvent                    // except those that only report a hold
	holds  map[string][]events.Hold
	answer func(events.Request, event.Event) (events.Response, error) // roll-fn's response to an event

	configMaps configMaps
}

// sentEvent is an event that the trigger has sent to roll-fn.
type sentEvent struct {
	set   string
	kind  events.RequestKind
	after time.Duration // since the beginning of the test
}

// inSimulation runs the test with a trigger that sends events.
func inSimulation(t *testing.T, limits Limits, test func(t *testing.T, sim *simulation)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		sim := &simulation{began: time.Now(), sets: map[string]*appsv1.StatefulSet{}, pods: map[string]string{}, holds: map[string][]events.Hold{}}
		sim.answer = func(events.Request, event.Event) (events.Response, error) {
			return events.Response{Status: http.StatusAccepted}, nil
		}
		o := Options{Limits: limits, Authentication: keys.AuthenticationServiceAccount}
		sim.Trigger = New(sim, sim, o, &Health{}, NewMetrics(), slog.New(slog.NewTextHandler(io.Discard, nil)))
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			const workers = 4
			sim.runWorkers(ctx, workers)
		}()
		synctest.Wait() // a trigger that takes over sends an event of its own about a change at that very moment
		test(t, sim)
		stop()
		<-ended
	})
}

// Observe implements Store. It returns what the cache would return.
func (sim *simulation) Observe(key string, now time.Time) (*appsv1.StatefulSet, roll.Observed, bool) {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	set := sim.sets[key]
	if set == nil {
		return nil, roll.Observed{}, false
	}
	return set, observe.Read(set, func(name string) *corev1.Pod {
		revision := sim.pods[set.Namespace+"/"+name]
		return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
			Namespace: set.Namespace, Name: name, UID: types.UID(name + revision), Labels: map[string]string{keys.PodRevisionLabel: revision},
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(set, appsv1.SchemeGroupVersion.WithKind("StatefulSet"))},
		}}
	}, now), true
}

// Send implements Poster. It gives the event to the fake function.
func (sim *simulation) Send(_ context.Context, e event.Event, _ bool) (events.Response, error) {
	r, err := events.Parse(e)
	if r.Kind == events.KindHeld {
		sim.writeHold(r)
		return events.Response{Status: http.StatusOK}, nil
	}
	sim.mu.Lock()
	sim.sent = append(sim.sent, sentEvent{r.Target.String(), r.Kind, time.Since(sim.began)})
	answer := sim.answer
	sim.mu.Unlock()
	if err != nil {
		return events.Response{Status: http.StatusBadRequest}, nil
	}
	return answer(r, e)
}

// writeHold decides as roll-fn does, and writes the result.
func (sim *simulation) writeHold(r events.Request) {
	key := r.Target.String()
	_, observed, _ := sim.Observe(key, time.Now())
	observed.Intent.Hold, observed.Probed = new(rollout.Hold(r.Hold)), true
	for i := range observed.Pods {
		observed.Pods[i].Ready = true
		observed.Members = append(observed.Members, snapshot.Member{Reached: true, Version: "3.6.16"})
	}
	observed.Template = snapshot.Template{Data: snapshot.Persistent, Grace: time.Minute}
	sim.mu.Lock()
	sim.holds[key] = append(sim.holds[key], r.Hold)
	sim.mu.Unlock()
	if write := roll.Next(observed).Write; write != nil {
		sim.changeByRollFn(key, func(set *appsv1.StatefulSet) {
			maps.Copy(set.Annotations, stored.StatusAnnotations(write.Status))
			set.Annotations[keys.AnnotationRollout], _ = stored.EncodeRecord(write.Record)
		})
	}
}

// wantHolds checks that each of these holds was reported, and only once more: after its write, in case a pod has changed.
func (sim *simulation) wantHolds(t *testing.T, key string, want ...events.Hold) {
	t.Helper()
	synctest.Wait()
	sim.mu.Lock()
	defer sim.mu.Unlock()
	if !slices.Equal(slices.Compact(slices.Clone(sim.holds[key])), want) || len(sim.holds[key]) > 2*len(want) {
		t.Errorf("the holds of %s were %+v, want %+v", key, sim.holds[key], want)
	}
}

// sendTimes returns the times at which events about a StatefulSet were sent.
func (sim *simulation) sendTimes(key string) (times []time.Duration) {
	synctest.Wait()
	sim.mu.Lock()
	defer sim.mu.Unlock()
	for _, e := range sim.sent {
		if e.set == key {
			times = append(times, e.after)
		}
	}
	return times
}

// wantSendTimes checks that events about a StatefulSet were sent at exactly these times.
func (sim *simulation) wantSendTimes(t *testing.T, key string, want ...time.Duration) {
	t.Helper()
	if got := sim.sendTimes(key); !slices.Equal(got, want) {
		t.Errorf("events about %s were sent at %v, want %v", key, got, want)
	}
}

// seconds converts numbers of seconds to durations.
func seconds(numbers ...int) (times []time.Duration) {
	for _, n := range numbers {
		times = append(times, time.Duration(n)*time.Second)
	}
	return times
}

// addConverged creates a StatefulSet whose rollout of the revision "template1" has finished.
func (sim *simulation) addConverged(key string) {
	target, _ := events.ParseSubject(key)
	set := &appsv1.StatefulSet{
		ObjectMeta: metav1.ObjectMeta{Namespace: target.Namespace, Name: target.Name, UID: types.UID(key), Generation: 1,
			Labels: map[string]string{keys.LabelManaged: "true"}, Annotations: map[string]string{}},
		Spec: appsv1.StatefulSetSpec{Replicas: new(int32(3)), UpdateStrategy: appsv1.StatefulSetUpdateStrategy{
			Type: appsv1.RollingUpdateStatefulSetStrategyType, RollingUpdate: &appsv1.RollingUpdateStatefulSetStrategy{Partition: new(int32(3))}}},
		Status: appsv1.StatefulSetStatus{Replicas: 3, ObservedGeneration: 1, CurrentRevision: "template1", UpdateRevision: "template1"},
	}
	sim.mu.Lock()
	sim.sets[key] = set
	sim.mu.Unlock()
	sim.finishRollout(key)
}

// finishRollout replaces all pods, and writes the annotations that roll-fn writes at the end of a rollout.
func (sim *simulation) finishRollout(key string) {
	sim.changeByRollFn(key, func(set *appsv1.StatefulSet) {
		set.Status.CurrentRevision = set.Status.UpdateRevision
		for i := range 3 {
			sim.pods[fmt.Sprintf("%s-%d", key, i)] = set.Status.UpdateRevision
		}
		setPhaseAndRecord(set, rollout.PhaseConverged, fmt.Sprintf(`{"uid":%q,"seq":%d,"target":%q,"done":true,"members":{"0":"a0","1":"a1","2":"a2"}}`,
			key, len(sim.sent), set.Status.UpdateRevision))
		set.Annotations[keys.AnnotationConvergedRevision] = set.Status.UpdateRevision
	})
}

// startRollout writes the annotations that roll-fn writes when it lets Kubernetes replace the first pod.
func (sim *simulation) startRollout(key string) {
	sim.changeByRollFn(key, func(set *appsv1.StatefulSet) {
		setPhaseAndRecord(set, rollout.PhaseRolling, fmt.Sprintf(`{"uid":%q,"seq":1,"target":%q,"pods":{"2":{"began":"2026-12-17T12:00:00Z"}}}`, key, set.Status.UpdateRevision))
	})
}

// setPhaseAndRecord writes the annotations with the phase and the rollout record.
func setPhaseAndRecord(set *appsv1.StatefulSet, phase rollout.Phase, record string) {
	set.Annotations[keys.AnnotationPhase], set.Annotations[keys.AnnotationRollout] = string(phase), record
}

// changeByRollFn changes a StatefulSet as roll-fn.
func (sim *simulation) changeByRollFn(key string, change func(*appsv1.StatefulSet)) {
	sim.change(key, change, !byOthers)
}

// changeByUser changes a StatefulSet as its user or the StatefulSet controller.
func (sim *simulation) changeByUser(key string, change func(*appsv1.StatefulSet)) {
	sim.change(key, change, byOthers)
}

// change changes a StatefulSet, and reports it to the trigger.
func (sim *simulation) change(key string, change func(*appsv1.StatefulSet), byRollFn bool) {
	sim.mu.Lock()
	set := sim.sets[key].DeepCopy()
	change(set)
	sim.sets[key] = set
	sim.mu.Unlock()
	sim.Changed(key, byRollFn)
}

// changeTemplate gives the StatefulSet a new template. The next revision is "template2".
func changeTemplate(set *appsv1.StatefulSet) {
	set.Generation++
	set.Status.ObservedGeneration++
	set.Status.UpdateRevision = fmt.Sprint("template", set.Generation)
}

// continueIn returns a response of roll-fn. It requests the next step after the given time.
func continueIn(r events.Request, e event.Event, after time.Duration) events.Response {
	now := time.Now()
	next := events.NewContinue(r.Target, r.Seq+1, now, now.Add(after), &e)
	return events.Response{Status: http.StatusOK, Reply: &next}
}

var errConnectionRefused = errors.New("connection refused")
