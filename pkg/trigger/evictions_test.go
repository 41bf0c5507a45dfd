package trigger

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/pkg/trigger/webhook"
	"github.com/etcdroll/etcdroll/test/lib/golden"
	"github.com/etcdroll/etcdroll/test/lib/reviews"
)

// evictionOf is the request of a tool that evicts the pod prod/NAME.
func evictionOf(name string) *admissionv1.AdmissionRequest {
	return &admissionv1.AdmissionRequest{UID: "review-1", Namespace: "prod", Name: name, Object: runtime.RawExtension{Raw: []byte(`{"kind":"Eviction"}`)}}
}

// restartOf is the request of kubectl etcdroll restart. Its annotation says that the eviction must not be allowed without an
// answer of roll-fn.
func restartOf(name string) *admissionv1.AdmissionRequest {
	r := evictionOf(name)
	r.Object.Raw = []byte(`{"kind":"Eviction","metadata":{"annotations":{"etcdroll.dev/only-reviewed":"true"}}}`)
	return r
}

// recordWithPermission is the rollout record of a StatefulSet with this UID. It allows this request to evict the pod at index 2.
func recordWithPermission(uid, podUID, request string) string {
	return fmt.Sprintf(`{"uid":%q,"seq":9,"eviction":{"index":2,"podUID":%q,"allowed":%q}}`, uid, podUID, request)
}

// permit makes roll-fn allow an eviction after some time, but only for permittedRequest. Another request must go on waiting.
func (sim *simulation) permit(after time.Duration, permittedRequest string) {
	began := time.Now()
	sim.answer = func(r events.Request, e event.Event) (events.Response, error) {
		if r.Eviction.PodUID == "" { // this event is about the rollout, not about an eviction
			return events.Response{Status: http.StatusAccepted}, nil
		}
		if time.Since(began) >= after {
			sim.changeByRollFn("prod/etcd", func(set *appsv1.StatefulSet) {
				set.Annotations[keys.AnnotationRollout] = recordWithPermission("prod/etcd", r.Eviction.PodUID, permittedRequest)
			})
			return events.Response{Status: http.StatusAccepted}, nil
		}
		report := events.NewReport(r.Target, events.Blocked{Message: "etcd-2 cannot be evicted yet: etcd-1 is starting", Temporary: true}, time.Now(), &e)
		return events.Response{Status: http.StatusOK, Reply: &report}, nil
	}
}

// As long as roll-fn does not permit the eviction of etcd-2, it answers that etcd-1 is starting.
func TestAnEvictionWaitsForThePermissionOfTheFunction(t *testing.T) {
	for name, c := range map[string]struct {
		after   time.Duration
		request string
		allowed bool
		took    time.Duration
	}{
		"a follower may go at once":                        {0, "review-1", true, 0},
		"a leader may go after the leader move":            {5 * time.Second, "review-1", true, 5 * time.Second},
		"after six seconds the tool must ask again":        {7 * time.Second, "review-1", false, 6 * time.Second},
		"the permission of another request does not count": {0, "review-0", false, 6 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
				sim.addConverged("prod/etcd")
				sim.permit(c.after, c.request)
				got := reviewOnce(t, sim, evictionOf("etcd-2"))
				if took := time.Since(sim.began).Truncate(time.Second); got.Allowed != c.allowed || took != c.took {
					t.Errorf("allowed %t after %s: %+v", got.Allowed, took, got.Result)
				}
				if !c.allowed && (got.Result.Code != http.StatusTooManyRequests || got.Result.Message == "") {
					t.Errorf("kubectl drain tries again only after status 429: %+v", got.Result)
				}
				if !c.allowed && !golden.Matches(t, "", got.Result.Message) {
					t.Errorf("message %q", got.Result.Message)
				}
			})
		})
	}
}

// reviewOnce returns the answer of the webhook to one request.
func reviewOnce(t *testing.T, sim *simulation, r *admissionv1.AdmissionRequest) *admissionv1.AdmissionResponse {
	t.Helper()
	return reviews.Post(t, sim.webhook(), r)
}

func (sim *simulation) webhook() *webhook.Reviewer {
	if sim.reviewer == nil {
		sim.review(sim, &webhook.Permits{Client: &reviews.Lease{}})
	}
	return sim.reviewer
}

func (sim *simulation) ReadPod(_ context.Context, set snapshot.Set, name string) (snapshot.Pod, error) {
	_, observed, _ := sim.Observe(set.Namespace+"/"+set.Name, time.Now())
	index, err := strconv.Atoi(strings.TrimPrefix(name, set.Name+"-"))
	return observed.Pod(index), err
}

// ReadSet finds all pods Ready.
func (sim *simulation) ReadSet(_ context.Context, cached snapshot.Set) (roll.Observed, error) {
	_, observed, _ := sim.Observe(cached.Namespace+"/"+cached.Name, time.Now())
	for i := range observed.Pods {
		observed.Pods[i].Ready, observed.Pods[i].ReadyChanged = true, sim.began.Add(-time.Hour)
	}
	return observed, nil
}

// These evictions need no permission, so roll-fn gets no event.
func TestEvictionsThatEtcdrollDoesNotGuardPassAtOnce(t *testing.T) {
	probe := restartOf("etcd-2")
	probe.DryRun = new(true)
	for name, r := range map[string]*admissionv1.AdmissionRequest{
		"a pod of a Deployment":    evictionOf("web-6d5f7c9b8-x2x4z"),
		"a pod without a dash":     evictionOf("job"),
		"etcdroll's own pod":       evictionOf("etcdroll-trigger-7f9c-abcde"),
		"a pod above the replicas": evictionOf("etcd-3"),
		"the probe of the plugin":  probe,
	} {
		t.Run(name, func(t *testing.T) {
			inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
				sim.addConverged("prod/etcd")
				if got := reviewOnce(t, sim, r); !got.Allowed || len(sim.sendTimes("prod/etcd")) > 0 {
					t.Errorf("%+v, %d events", got, len(sim.sendTimes("prod/etcd")))
				}
			})
		})
	}
}

// roll-fn's own pod may be on the drained node. It starts again elsewhere within some seconds. If it does not come
// back, the trigger judges by the pods.
func TestEvictionsWaitTwoMinutesForABrokenFunction(t *testing.T) {
	for name, c := range map[string]struct {
		failsAfter time.Duration
		response   events.Response
		err        error
	}{
		"it refuses connections":            {0, events.Response{}, errConnectionRefused},
		"it accepts them and never answers": {15 * time.Second, events.Response{}, context.DeadlineExceeded},
		"it refuses the events":             {0, events.Response{Status: http.StatusForbidden, Text: "namespace prod is not among --namespaces"}, nil},
		"only a broker accepts the events":  {0, events.Response{Status: http.StatusAccepted}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
				sim.addConverged("prod/etcd")
				sim.answer = func(events.Request, event.Event) (events.Response, error) {
					time.Sleep(c.failsAfter)
					return c.response, c.err
				}
				defer time.Sleep(time.Minute) // an event outlives its request
				reviewer := sim.webhook()
				ask := func() *admissionv1.AdmissionResponse { return reviews.Post(t, reviewer, evictionOf("etcd-2")) }
				for time.Since(sim.began) < 2*time.Minute-reviews.Hold {
					if got := ask(); got.Allowed || !golden.Matches(t, "", got.Result.Message) {
						t.Fatalf("after %s: %+v", time.Since(sim.began), got)
					}
					time.Sleep(5 * time.Second) // as kubectl drain does
				}
				time.Sleep(2 * reviews.Hold)
				if got := reviews.Post(t, reviewer, restartOf("etcd-2")); got.Allowed {
					t.Error("kubectl etcdroll restart would evict a pod without a review")
				}
				if got := ask(); !got.Allowed {
					t.Errorf("after %s: %+v", time.Since(sim.began), got)
				}
				time.Sleep(time.Hour) // without any event, so the trigger cannot know whether roll-fn was still broken
				if got := ask(); got.Allowed {
					t.Error("the trigger did not wait two minutes again")
				}
				synctest.Wait()
			})
		})
	}
}

// Behind a broker, roll-fn writes its refusal on the StatefulSet. As long as it does, the eviction must wait. This is
// also true right after an outage.
func TestBehindABrokerARefusalIsNoOutage(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.addConverged("prod/etcd")
		works := false
		sim.answer = func(r events.Request, _ event.Event) (events.Response, error) {
			if works && r.Eviction.NoResponse {
				sim.changeByRollFn("prod/etcd", func(set *appsv1.StatefulSet) {
					set.Annotations[keys.AnnotationEvictionRefused] = r.Eviction.Request + ": etcd-1 is starting"
				})
			}
			return events.Response{Status: http.StatusAccepted}, nil
		}
		reviewer := sim.webhook()
		for !reviews.Post(t, reviewer, evictionOf("etcd-2")).Allowed {
			time.Sleep(5 * time.Second)
		}
		works = true
		for time.Since(sim.began) < 6*time.Minute {
			if got := reviews.Post(t, reviewer, evictionOf("etcd-2")); got.Allowed || got.Result.Message != "etcd-1 is starting" {
				t.Fatalf("after %s: %+v", time.Since(sim.began), got)
			}
			time.Sleep(5 * time.Second) // as kubectl drain does
		}
	})
}

// The function cannot see a permit of a trigger, and its pod may not have begun to terminate yet.
// Case SS-52 in test/checks/cases.
func TestNoEventThatCouldRestartAMemberIsSentBesideAPermit(t *testing.T) {
	unlock := func(set *appsv1.StatefulSet) { set.Spec.UpdateStrategy.RollingUpdate.Partition = new(int32(0)) }
	for name, c := range map[string]struct {
		noted      string
		leaseFails error
		change     func(*appsv1.StatefulSet)
		firstEvent time.Duration
	}{
		"a pod has a permit":             {noted: "prod/etcd", firstEvent: 15 * time.Second},
		"one of another StatefulSet has": {noted: "prod/other"},
		"the StatefulSet must be locked": {noted: "prod/etcd", change: unlock},
		"the Lease cannot be read":       {leaseFails: errConnectionRefused, firstEvent: 30 * time.Second},
		"no trigger may use the Lease":   {leaseFails: apierrors.NewForbidden(schema.GroupResource{}, "", errConnectionRefused)},
	} {
		t.Run(name, func(t *testing.T) {
			inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
				sim.addConverged("prod/etcd")
				lease := &reviews.Lease{}
				sim.review(sim, &webhook.Permits{Client: lease})
				if err := sim.reviewer.Permits.Note(t.Context(), c.noted, "etcd-1"); err != nil {
					t.Fatal(err)
				}
				lease.Before = func(string) error {
					return map[bool]error{true: c.leaseFails}[time.Since(sim.began) < 30*time.Second]
				}
				sim.changeByUser("prod/etcd", func(set *appsv1.StatefulSet) {
					if changeTemplate(set); c.change != nil {
						c.change(set)
					}
				})
				time.Sleep(time.Minute)
				if sent := sim.sendTimes("prod/etcd"); len(sent) == 0 || sent[0] != c.firstEvent {
					t.Errorf("events were sent at %v, want the first at %s", sent, c.firstEvent)
				}
			})
		})
	}
}

// Behind a broker, the function stores each refusal only after its request has ended, as after a cold start.
// Case SS-52 in test/checks/cases.
func TestARefusalThatIsStoredAfterItsRequestEndsTheSilenceAboutItsPod(t *testing.T) {
	for refusedPod, passes := range map[string]bool{"etcd-2": false, "etcd-1": true} {
		inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
			sim.addConverged("prod/etcd")
			allowed := false
			for n := 0; n < 4 && !allowed; n++ {
				allowed = reviewOnce(t, sim, evictionOf("etcd-2")).Allowed
				sim.changeByRollFn("prod/etcd", func(set *appsv1.StatefulSet) {
					set.Annotations[keys.AnnotationEvictionRefused] = fmt.Sprintf("late-%d for pod %stemplate1: a fault", n, refusedPod)
				})
				time.Sleep(5 * time.Minute)
			}
			if allowed != passes {
				t.Errorf("beside refusals of %s: allowed %t", refusedPod, allowed)
			}
		})
	}
}
