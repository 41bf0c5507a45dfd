package webhook

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/lib/reviews"
)

// world stands for all that a Reviewer needs. Each StatefulSet has three pods that have been Ready for long.
type world struct {
	storedRefusal string
	// function is nil for one that refuses connections.
	function func(ctx context.Context, r events.Request) (events.Response, error)
	// lacksPods says which StatefulSets report no Ready pod.
	lacksPods func(name string) bool

	mu      sync.Mutex
	results []string
	log     strings.Builder
}

func (w *world) reviewer() *Reviewer {
	return &Reviewer{
		Store: w, API: w, Sink: w, Metrics: w, Log: slog.New(slog.NewTextHandler(w, nil)),
		Permits: &Permits{Client: &reviews.Lease{}}, Dropped: func(string) rollout.Dropped { return rollout.Dropped{} },
	}
}

func (w *world) Observe(key string, _ time.Time) (*appsv1.StatefulSet, roll.Observed, bool) {
	name := strings.TrimPrefix(key, "db/")
	set := &appsv1.StatefulSet{}
	set.Annotations = map[string]string{keys.AnnotationEvictionRefused: w.storedRefusal}
	if w.lacksPods == nil || !w.lacksPods(name) {
		set.Status.ReadyReplicas = 3
	}
	seen := snapshot.Snapshot{Set: snapshot.Set{Namespace: "db", Name: name, Replicas: 3}}
	for i := range 3 {
		seen.Pods = append(seen.Pods, snapshot.Pod{Exists: true, Owned: true, UID: "uid-" + seen.Set.PodName(i)})
	}
	return set, roll.Observed{Snapshot: seen}, name != "unmanaged"
}

func (*world) ReadPod(_ context.Context, _ snapshot.Set, name string) (snapshot.Pod, error) {
	return snapshot.Pod{Exists: true, Owned: true, UID: "uid-" + name}, nil
}

func (w *world) ReadSet(context.Context, snapshot.Set) (roll.Observed, error) {
	set, pods := fixture.StatefulSet(3), map[string]*corev1.Pod{}
	for _, name := range []string{"etcd-0", "etcd-1", "etcd-2"} {
		pods[name] = fixture.Pod(name, set.Status.CurrentRevision)
	}
	return observe.ReadWhole(set, pods, fixture.Noon), nil
}

func (w *world) Send(ctx context.Context, e event.Event, _ bool) (events.Response, error) {
	request, err := events.Parse(e)
	if err != nil || w.function == nil {
		return events.Response{}, errors.Join(err, errors.New("connection refused"))
	}
	return w.function(ctx, request)
}

func (*world) Sent(string, string, time.Duration) {}

func (w *world) Evicted(result string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.results = append(w.results, result)
}

func (w *world) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.log.Write(line)
}

func blocked(r events.Request, why string, temporary bool) (events.Response, error) {
	reply := events.NewReport(r.Target, events.Blocked{Message: why, Temporary: temporary}, time.Now(), nil)
	return events.Response{Status: http.StatusOK, Reply: &reply}, nil
}

func hangs(ctx context.Context, _ events.Request) (events.Response, error) {
	<-ctx.Done()
	return events.Response{}, ctx.Err()
}

func evictionOf(pod string) *admissionv1.AdmissionRequest {
	return &admissionv1.AdmissionRequest{UID: types.UID("r"), Namespace: "db", Name: pod}
}

// simulated also waits for the events that outlive their requests.
func simulated(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute)
		test(t)
	})
}

func TestARefusedEvictionNamesItsInstallationOnce(t *testing.T) {
	const speaker = "etcdroll in namespace ops: "
	for _, stored := range []string{"", "r: " + speaker + "etcd-1 is down"} {
		simulated(t, func(t *testing.T) {
			v := (&world{storedRefusal: stored}).reviewer()
			v.home = "ops"
			got := reviews.Post(t, v, evictionOf("etcd-0"))
			if got.Allowed || !strings.HasPrefix(got.Result.Message, speaker) || strings.Count(got.Result.Message, speaker) != 1 {
				t.Errorf("%+v", got)
			}
		})
	}
}

// A user reports that EKS asks 15 times, a minute apart. The chart runs two triggers, and each has its own silences.
func TestASilentFunctionHoldsNoDrainThatAsksOnceAMinute(t *testing.T) {
	for name, c := range map[string]struct {
		pause    time.Duration
		triggers int
	}{
		"kubectl drain":                          {5 * time.Second, 2},
		"a minute after each refusal":            {time.Minute, 1},
		"every minute, at each trigger by turns": {time.Minute - reviews.Hold, 2},
	} {
		for how, w := range map[string]*world{"refuses connections": {}, "hangs": {function: hangs}} {
			t.Run(name+", the function "+how, func(t *testing.T) {
				simulated(t, func(t *testing.T) {
					triggers, began := []*Reviewer{w.reviewer(), w.reviewer()}, time.Now()
					for n := 0; time.Since(began) < 15*time.Minute; n++ {
						if got := reviews.Post(t, triggers[n%c.triggers], evictionOf("etcd-0")); got.Allowed {
							if took := time.Since(began); took < 2*time.Minute || took > 3*time.Minute {
								t.Errorf("allowed after %s", took)
							}
							if len(got.Warnings) != 1 || got.Warnings[0] == keys.EvictionReviewed || w.results[n] != Unreviewed {
								t.Errorf("it claims a review: %q, result %s", got.Warnings, w.results[n])
							}
							return
						}
						time.Sleep(c.pause)
					}
					t.Error("refused for 15 minutes, so the update of the node group fails")
				})
			})
		}
	}
}

// Case SS-52 in test/checks/cases.
func TestASilenceIsAboutOnePodAndEndsWithAnyAnswerAboutIt(t *testing.T) {
	afterSilence := func(name string, between func(t *testing.T, w *world, v *Reviewer), r *admissionv1.AdmissionRequest, want bool) {
		simulated(t, func(t *testing.T) {
			w := &world{}
			v := w.reviewer()
			reviews.Post(t, v, evictionOf("etcd-0"))
			time.Sleep(3 * time.Minute)
			between(t, w, v)
			if got := reviews.Post(t, v, r); got.Allowed != want {
				t.Errorf("%s: %+v", name, got)
			}
		})
	}
	nothingMore := func(*testing.T, *world, *Reviewer) {}
	answersAbout := func(pod string) func(*testing.T, *world, *Reviewer) {
		return func(t *testing.T, w *world, v *Reviewer) {
			w.function = func(_ context.Context, r events.Request) (events.Response, error) {
				return blocked(r, "a fault", false)
			}
			reviews.Post(t, v, evictionOf(pod))
			w.function = nil
		}
	}
	restart := evictionOf("etcd-0")
	restart.Object.Raw = []byte(`{"metadata":{"annotations":{"etcdroll.dev/only-reviewed":"true"}}}`)
	afterSilence("the same pod", nothingMore, evictionOf("etcd-0"), true)
	afterSilence("another pod", nothingMore, evictionOf("etcd-1"), false)
	afterSilence("the command restart", nothingMore, restart, false)
	afterSilence("an answer about it", answersAbout("etcd-0"), evictionOf("etcd-0"), false)
	afterSilence("an answer about another StatefulSet", answersAbout("other-0"), evictionOf("etcd-0"), true)
	afterSilence("an hour without a request", func(*testing.T, *world, *Reviewer) { time.Sleep(time.Hour) }, evictionOf("etcd-0"), false)
	afterSilence("an old refusal that later writes keep", func(t *testing.T, w *world, v *Reviewer) {
		w.storedRefusal = "other for pod uid-etcd-0: a claim is being deleted"
		v.FunctionHasWritten("db/etcd")
		if reviews.Post(t, v, evictionOf("etcd-0")).Allowed {
			t.Error("a refusal for the other trigger ends no silence")
		}
		time.Sleep(3 * time.Minute)
		v.FunctionHasWritten("db/etcd")
	}, evictionOf("etcd-0"), true)
}

func TestTheAnswerToADrainHasNoTimeOfTheAnnotation(t *testing.T) {
	for stored, held := range map[string]time.Duration{"r: ": 0, "r for pod uid-etcd-0 waits: ": reviews.Hold} {
		simulated(t, func(t *testing.T) {
			w, began := &world{storedRefusal: stored + "etcd-1 is down (PodsReady) (2026-03-01T12:00:00Z)"}, time.Now()
			if got := reviews.Post(t, w.reviewer(), evictionOf("etcd-0")); got.Result.Message != "etcd-1 is down (PodsReady)" || time.Since(began) != held {
				t.Errorf("%q, after %s: %s", stored, time.Since(began), got.Result.Message)
			}
		})
	}
}

// Case SS-52 in test/checks/cases.
func TestARequestIsHeldUntilThreeSecondsBeforeTheLimitOfTheAPIServer(t *testing.T) {
	const s = time.Second
	for limit, want := range map[time.Duration]time.Duration{9 * s: 6 * s, 10 * s: 7 * s, 7 * s: 4 * s, 2 * s: s, 30 * s: 7 * s} {
		simulated(t, func(t *testing.T) {
			w, began := &world{function: hangs}, time.Now()
			got := reviews.PostWithin(t.Context(), t, w.reviewer(), evictionOf("etcd-0"), limit)
			if took := time.Since(began); got.Allowed || took != want || !slices.Equal(w.results, []string{"refused"}) {
				t.Errorf("limit %s: after %s, results %v", limit, took, w.results)
			}
		})
	}
}

// stalls is an API server that the trigger waits for beyond any deadline, as when its process is frozen.
type stalls struct{ *world }

func (s stalls) ReadPod(ctx context.Context, set snapshot.Set, name string) (snapshot.Pod, error) {
	time.Sleep(10 * time.Second)
	return s.world.ReadPod(ctx, set, name)
}

// Case SS-52 in test/checks/cases.
func TestAnAnswerForWhichTheAPIServerHasNotWaitedIsLate(t *testing.T) {
	for name, hangsUpAfter := range map[string]time.Duration{"the trigger is frozen": time.Hour, "the connection ends": time.Second} {
		simulated(t, func(t *testing.T) {
			w := &world{}
			v := w.reviewer()
			if hangsUpAfter == time.Hour {
				v.API = stalls{w}
			}
			ctx, cancel := context.WithCancel(t.Context())
			defer time.AfterFunc(hangsUpAfter, cancel).Stop()
			reviews.PostWithin(ctx, t, v, evictionOf("etcd-0"), 9*time.Second)
			if !slices.Equal(w.results, []string{"late"}) || !strings.Contains(w.log.String(), "too late") {
				t.Errorf("%s: results %v, and the log: %s", name, w.results, &w.log)
			}
		})
	}
}

type panics struct{ *world }

func (panics) ReadSet(context.Context, snapshot.Set) (roll.Observed, error) {
	panic("a mistake in the trigger")
}

// Case SS-52 in test/checks/cases.
func TestAReviewThatPanicsRefuses(t *testing.T) {
	simulated(t, func(t *testing.T) {
		w := &world{function: func(context.Context, events.Request) (events.Response, error) { panic("a mistake in the sender") }}
		v := w.reviewer()
		v.API = panics{w}
		reviews.Post(t, v, evictionOf("etcd-0"))
		time.Sleep(3 * time.Minute)
		if got := reviews.Post(t, v, evictionOf("etcd-0")); got.Allowed || !strings.Contains(w.log.String(), "a mistake in the trigger") {
			t.Errorf("%+v", got)
		}
	})
}

// Case SS-52 in test/checks/cases.
func TestAProbeShowsThatTheWebhookAnswersAndWhetherItGuardsThePod(t *testing.T) {
	for _, c := range []struct {
		pod    string
		dryRun bool
		want   []string
	}{
		{"etcd-0", true, []string{keys.EvictionReviewed}},
		{"unmanaged-0", true, []string{keys.EvictionNotGuarded}},
		{"unmanaged-0", false, nil},
	} {
		w, probe := &world{}, evictionOf(c.pod)
		probe.DryRun, probe.Object.Raw = &c.dryRun, []byte(`{"metadata":{"annotations":{"etcdroll.dev/only-reviewed":"true"}}}`)
		if got := reviews.Post(t, w.reviewer(), probe); !got.Allowed || !slices.Equal(got.Warnings, c.want) || len(w.results) > 0 {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}
