package trigger

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/trigger/webhook"
	"github.com/etcdroll/etcdroll/test/lib/golden"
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
		report := events.NewReport(r.Target, events.Blocked{Message: "etcd-2 cannot be evicted yet: etcd-1 is starting"}, time.Now(), &e)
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
		"a leader may go after the leader move":            {6 * time.Second, "review-1", true, 6 * time.Second},
		"after eight seconds the tool must ask again":      {9 * time.Second, "review-1", false, 8 * time.Second},
		"the permission of another request does not count": {0, "review-0", false, 8 * time.Second},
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
	ctx, cancel := context.WithTimeout(t.Context(), webhook.Wait)
	defer cancel()
	return sim.reviewer().Review(ctx, r)
}

// These evictions need no permission, so roll-fn gets no event.
func TestEvictionsThatEtcdrollDoesNotGuardPassAtOnce(t *testing.T) {
	dryRun, drainDryRun := evictionOf("etcd-2"), evictionOf("etcd-2")
	dryRun.DryRun = new(true)
	drainDryRun.Object.Raw = []byte(`{"kind":"Eviction","deleteOptions":{"dryRun":["All"]}}`)
	for name, r := range map[string]*admissionv1.AdmissionRequest{
		"a pod of a Deployment":          evictionOf("web-6d5f7c9b8-x2x4z"),
		"a pod without a dash":           evictionOf("job"),
		"etcdroll's own pod":             evictionOf("etcdroll-trigger-7f9c-abcde"),
		"a pod above the replicas":       evictionOf("etcd-3"),
		"a dry run":                      dryRun,
		"kubectl drain --dry-run=server": drainDryRun,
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
// back, only the PodDisruptionBudget protects the members.
func TestEvictionsWaitTwoMinutesForABrokenFunction(t *testing.T) {
	for name, c := range map[string]struct {
		failsAfter time.Duration
		response   events.Response
		err        error
	}{
		"it refuses connections":            {0, events.Response{}, errConnectionRefused},
		"it accepts them and never answers": {webhook.Wait, events.Response{}, context.DeadlineExceeded},
		"it refuses the events":             {0, events.Response{Status: http.StatusForbidden}, nil},
		"only a broker accepts the events":  {0, events.Response{Status: http.StatusAccepted}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
				sim.addConverged("prod/etcd")
				sim.answer = func(events.Request, event.Event) (events.Response, error) {
					time.Sleep(c.failsAfter)
					return c.response, c.err
				}
				reviewer := sim.reviewer()
				ask := func() *admissionv1.AdmissionResponse {
					ctx, cancel := context.WithTimeout(t.Context(), webhook.Wait)
					defer cancel()
					return reviewer.Review(ctx, evictionOf("etcd-2"))
				}
				for time.Since(sim.began) < webhook.OutageLimit-webhook.Wait {
					if got := ask(); got.Allowed || !golden.Matches(t, "", got.Result.Message) {
						t.Fatalf("after %s: %+v", time.Since(sim.began), got)
					}
					time.Sleep(5 * time.Second) // as kubectl drain does
				}
				time.Sleep(2 * webhook.Wait)
				if got := reviewOnce(t, sim, restartOf("etcd-2")); got.Allowed {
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
		for !reviewOnce(t, sim, evictionOf("etcd-2")).Allowed {
			time.Sleep(5 * time.Second)
		}
		works = true
		for time.Since(sim.began) < 3*webhook.OutageLimit {
			if got := reviewOnce(t, sim, evictionOf("etcd-2")); got.Allowed || got.Result.Message != "etcd-1 is starting" {
				t.Fatalf("after %s: %+v", time.Since(sim.began), got)
			}
			time.Sleep(5 * time.Second) // as kubectl drain does
		}
	})
}
