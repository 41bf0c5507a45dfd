package trigger

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/fn"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/lib/measure"
	"github.com/etcdroll/etcdroll/test/scale/fakebroker"
)

// The real trigger and the real handler roll many StatefulSets that change together, behind a broker. A check takes up to
// 0.4 s, so ten slots work off one event of each StatefulSet in under two seconds. If an event waits longer for its slot, then
// requests that only wait have kept it.
//
// The seed decides the cool-downs, the time of each check and which events are lost. The promises must hold in whatever
// order the goroutines run.
// Case KN-04 in test/checks/cases.
func TestPropertyEventsDoNotPileUpBehindABroker(t *testing.T) {
	for seed, c := range []struct {
		sets int
		loss float64
	}{{sets: 1}, {sets: 8}, {sets: 20}, {sets: 10, loss: 0.3}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				crowd := newCrowd(t, uint64(seed), c.sets, 400*time.Millisecond)
				crowd.broker.Loses = func(e event.Event) bool { return !isEviction(e) && crowd.sets[e.Subject()].draw() < c.loss }
				var requests []measure.Request
				var queued, unlocked time.Duration
				for _, d := range crowd.rollOut() {
					queued = max(queued, d.Queued)
					if !isEviction(d.Event) {
						requests = append(requests, d.Request)
					} else if d.Status != http.StatusOK || d.Took > 3*time.Second {
						t.Errorf("an eviction in %s got status %d after %s", d.Set, d.Status, d.Took)
					}
				}
				for _, s := range crowd.sets {
					unlocked = max(unlocked, s.longestUntilLock)
				}
				load := measure.LoadOf(requests)
				t.Logf("%d requests: %+v; at most %s for a slot, and %s for a lock", len(requests), load, queued, unlocked)
				if load.ForOneSet > 3 {
					t.Errorf("%d events were under way for one StatefulSet", load.ForOneSet)
				}
				if load.Longest > 30*time.Second || queued > 2*time.Second {
					t.Errorf("a request took %s, and one waited %s for its slot", load.Longest, queued)
				}
				if unlocked > 3*time.Second && c.loss == 0 {
					t.Errorf("a StatefulSet was locked only %s after its new pod had appeared", unlocked)
				}
			})
		})
	}
}

// A check takes up to six seconds, so the function can make only about half as many as the trigger asks for.
// Case KN-04 in test/checks/cases.
func TestTheQueueOfAnOverloadedFunctionStaysShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		crowd := newCrowd(t, 1, 30, 6*time.Second)
		var requests []measure.Request
		for _, d := range crowd.rollOut() {
			requests = append(requests, d.Request)
		}
		load := measure.LoadOf(requests)
		t.Logf("%d requests: %+v", len(requests), load)
		if load.Longest > time.Minute {
			t.Errorf("a request took %s, and the broker gives up after a minute", load.Longest)
		}
	})
}

func isEviction(e event.Event) bool {
	request, _ := events.Parse(e)
	return request.Eviction.PodUID != ""
}

// crowd is many StatefulSets with one trigger, one broker and one function. Unlike in a fleet, they all run at the same time.
type crowd struct {
	fn.API  // has the requests whose answer is the same for each StatefulSet
	t       *testing.T
	sets    map[string]*crowdSet
	trigger *Trigger
	broker  *fakebroker.Broker
}

// crowdSet is a StatefulSet in a fleet of its own. Mu guards all of it.
type crowdSet struct {
	*fleetSet
	newPodAt         time.Time // zero while no new pod waits for the lock
	longestUntilLock time.Duration
}

func newCrowd(t *testing.T, seed uint64, sets int, slowestCheck time.Duration) *crowd {
	c := &crowd{t: t, sets: map[string]*crowdSet{}}
	for i := range sets {
		own := &fleet{t: t, random: rand.New(rand.NewPCG(seed, uint64(i))), limit: 1}
		s := &crowdSet{fleetSet: newFleetSet(own, fmt.Sprint("team", i), 0)}
		own.sets = []*fleetSet{s.fleetSet}
		s.ConfigMaps["settings"].Data["config.yaml"] = fmt.Sprintf("{cooldownSeconds: %d, rehearse: false}", 5+own.random.IntN(30))
		s.Before["get statefulset"] = func() { time.Sleep(time.Duration(s.draw() * float64(slowestCheck))) }
		c.sets[s.target.String()], c.API = s, s
	}
	quiet := slog.New(slog.DiscardHandler)
	c.broker = fakebroker.WithFunction(c, func(set string) members.API { return c.sets[set] }, quiet)
	c.trigger = New(c, c, Options{Authentication: keys.AuthenticationServiceAccount}, &Health{}, NewMetrics(), quiet)
	return c
}

// rollOut gives all StatefulSets a new template at the same moment, and returns when they have converged.
func (c *crowd) rollOut() []fakebroker.Delivery {
	ctx, stop := context.WithCancel(c.t.Context())
	var workers, kubernetes sync.WaitGroup
	workers.Go(func() { c.trigger.runWorkers(ctx, 4) })
	for _, s := range c.sets {
		s.newTemplate()
		kubernetes.Go(func() { c.runKubernetes(s) })
	}
	kubernetes.Wait()
	stop()
	workers.Wait()
	return c.broker.Drain()
}

// runKubernetes plays the controller and the informers until the rollout has finished. Now and then, it asks for the
// eviction of a pod that is gone, which needs a slot and changes nothing.
func (c *crowd) runKubernetes(s *crowdSet) {
	key := s.target.String()
	for began := time.Now(); ; time.Sleep(time.Second/4 + time.Duration(s.draw()*float64(time.Second))) {
		s.Mu.Lock()
		s.runKubernetes()
		before, podsChanged := s.cached, !maps.Equal(s.cachedPods, s.Pods)
		if podsChanged && s.partition() < fleetMembers && s.newPodAt.IsZero() {
			s.newPodAt = time.Now()
		}
		s.cached, s.cachedPods = s.StatefulSet.DeepCopy(), maps.Clone(s.Pods)
		after, finished, message := s.cached, s.finished(), s.annotation(keys.AnnotationMessage)
		s.Mu.Unlock()
		if podsChanged {
			c.trigger.Changed(key, byOthers)
		} else {
			setHandler(c.trigger.Changed).OnUpdate(before, after)
		}
		if s.draw() < 0.01 {
			c.broker.Post(events.NewDiverged(s.target, events.Diverged{Eviction: &events.Eviction{PodUID: "gone", Request: "drain"}}, time.Now()))
		}
		if finished {
			return
		}
		if time.Since(began) > 30*time.Minute {
			c.t.Errorf("the rollout of %s does not end: %s", key, message)
			return
		}
	}
}

func (s *crowdSet) draw() float64 {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	return s.fleet.random.Float64()
}

// Observe implements Store.
func (c *crowd) Observe(key string, now time.Time) (*appsv1.StatefulSet, roll.Observed, bool) {
	s := c.sets[key]
	s.Mu.Lock()
	defer s.Mu.Unlock()
	return s.fleet.Observe(key, now)
}

// Send implements Poster.
func (c *crowd) Send(_ context.Context, e event.Event, _ bool) (events.Response, error) {
	c.broker.Post(e)
	return events.Response{Status: http.StatusAccepted, Relayed: true}, nil
}

func (c *crowd) in(namespace string) *crowdSet { return c.sets[namespace+"/etcd"] }

func (c *crowd) GetStatefulSet(ctx context.Context, namespace, name string) (*appsv1.StatefulSet, time.Time, error) {
	return c.in(namespace).GetStatefulSet(ctx, namespace, name)
}

func (c *crowd) Pod(ctx context.Context, namespace, name string) (*corev1.Pod, error) {
	return c.in(namespace).Pod(ctx, namespace, name)
}

func (c *crowd) ConfigMap(ctx context.Context, namespace, name string) (*corev1.ConfigMap, error) {
	return c.in(namespace).ConfigMap(ctx, namespace, name)
}

func (c *crowd) PatchSet(ctx context.Context, namespace, name string, p patch.Patch) error {
	s := c.in(namespace)
	s.Mu.Lock()
	defer s.Mu.Unlock()
	err := s.PatchSet(ctx, namespace, name, p)
	if s.partition() == fleetMembers && !s.newPodAt.IsZero() {
		s.longestUntilLock, s.newPodAt = max(s.longestUntilLock, time.Since(s.newPodAt)), time.Time{}
	}
	return err
}
