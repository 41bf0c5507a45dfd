package fn

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/pkg/trigger/webhook"
	"github.com/etcdroll/etcdroll/test/lib/reviews"
)

// memberJoinsAfter is how long the member of a new pod has no vote. Without a probe, the pod is Ready all that time.
const memberJoinsAfter = 50 * time.Second

// blindWorld joins the real webhook to the real handler. etcd is healthy and has no budget, but no call reaches a member.
type blindWorld struct {
	*fakeCluster
	t         *testing.T
	handler   *Handler
	broker    bool
	checkTime time.Duration // until the calls to the members have failed
	reviewer  *webhook.Reviewer
	lease     reviews.Lease
	// isSilent says that the trigger does not reach the function. Otherwise it must judge no eviction itself.
	isSilent, mayJudgeItself atomic.Bool
	requests                 atomic.Int64
	reviews                  atomic.Int64
	underWay                 sync.WaitGroup
	cachedSet                *appsv1.StatefulSet
	cached                   roll.Observed
}

func newBlindWorld(t *testing.T, broker bool) *blindWorld { return newBlindWorldOf(t, 3, broker) }

func newBlindWorldOf(t *testing.T, replicas int, broker bool) *blindWorld {
	time.Sleep(time.Until(noon))
	w := &blindWorld{fakeCluster: newFakeCluster(replicas), t: t, broker: broker}
	w.reviewer = w.newTrigger()
	t.Cleanup(func() { time.Sleep(time.Minute) }) // an event outlives its request
	w.handler = newHandler(w.fakeCluster)
	sendEvent(t, w.handler, divergedEvent()) // the last check that has reached the members
	w.handler.Observer.API, w.handler.Actor.API, w.handler.Observer.Clock = w, w, time.Now
	w.handler.Observer.NewEtcdAPI = func(snapshot.Limits) members.API { return w }
	if broker {
		w.handler.MaxWait = 20 * time.Second
	}
	return w
}

func (w *blindWorld) Probe(_ context.Context, endpoints []etcd.Endpoint, _ etcd.Credentials) etcd.Reading {
	time.Sleep(w.checkTime)
	return etcd.Reading{Members: slices.Repeat([]snapshot.Member{unreachable()}, len(endpoints))}
}

func (*blindWorld) Leads(context.Context, etcd.Endpoint, etcd.Credentials) snapshot.Answer {
	return snapshot.Unknown
}

func (*blindWorld) Secret(context.Context, string, string) (*corev1.Secret, error) {
	return nil, forbidden("secrets")
}

func (w *blindWorld) GetStatefulSet(ctx context.Context, namespace, name string) (*appsv1.StatefulSet, time.Time, error) {
	set, _, err := w.fakeCluster.GetStatefulSet(ctx, namespace, name)
	return set, time.Now().Truncate(time.Second), err
}

func (w *blindWorld) newTrigger() *webhook.Reviewer {
	return &webhook.Reviewer{
		Store: w, API: w, Sink: w, Metrics: w, Log: slog.New(slog.DiscardHandler),
		Permits: &webhook.Permits{Client: &w.lease}, Dropped: func(string) rollout.Dropped { return rollout.Dropped{} },
	}
}

// PatchSet tells the webhook of the write, as the trigger does.
func (w *blindWorld) PatchSet(ctx context.Context, namespace, name string, p patch.Patch) error {
	err := w.fakeCluster.PatchSet(ctx, namespace, name, p)
	if err == nil {
		w.reviewer.FunctionHasWritten(namespace + "/" + name)
	}
	return err
}

func (w *blindWorld) ReadPod(_ context.Context, _ snapshot.Set, name string) (snapshot.Pod, error) {
	w.Mu.Lock()
	defer w.Mu.Unlock()
	return observe.Pod(w.Pods[name], w.StatefulSet.UID), nil
}

func (w *blindWorld) ReadSet(context.Context, snapshot.Set) (roll.Observed, error) {
	w.Mu.Lock()
	defer w.Mu.Unlock()
	if failures := w.Fails["list pods of the trigger"]; len(failures) > 0 {
		return roll.Observed{}, failures[0]
	}
	return observe.ReadWhole(w.StatefulSet, w.Pods, time.Now().Truncate(time.Second)), nil
}

// Observe is the cache of the trigger.
func (w *blindWorld) Observe(_ string, now time.Time) (*appsv1.StatefulSet, roll.Observed, bool) {
	w.Mu.Lock()
	defer w.Mu.Unlock()
	if w.cachedSet != w.StatefulSet {
		w.cachedSet, w.cached = w.StatefulSet, observe.Read(w.StatefulSet, func(name string) *corev1.Pod { return w.Pods[name] }, now)
	}
	return w.cachedSet, w.cached, true
}

// Send lets a broker deliver the event a second time, long after its request has ended.
func (w *blindWorld) Send(ctx context.Context, e event.Event, wantReply bool) (events.Response, error) {
	if w.isSilent.Load() {
		return events.Response{}, errors.New("connection refused")
	}
	if !w.broker {
		request := newRequest(w.t, e)
		if wantReply {
			preferReply(request)
		}
		got := sendRequest(w.t, w.handler, request.WithContext(ctx))
		return events.Response{Status: got.status, Reply: got.event, Text: got.text}, ctx.Err()
	}
	delays := []time.Duration{20 * time.Millisecond}
	if w.requests.Add(1)%25 == 0 {
		delays = append(delays, 40*time.Second)
	}
	for _, delay := range delays {
		w.underWay.Go(func() { time.Sleep(delay); sendEvent(w.t, w.handler, e, preferReply) })
	}
	return events.Response{Status: http.StatusAccepted}, nil
}

func (*blindWorld) Sent(string, string, time.Duration) {}

func (w *blindWorld) Evicted(result string) {
	if result == webhook.Late || result == webhook.Unreviewed && !w.mayJudgeItself.Load() {
		w.t.Errorf("an eviction is %s", result)
	}
}

// review is one request of a tool to the webhook.
func (w *blindWorld) review(pod, eviction string) *admissionv1.AdmissionResponse {
	return w.reviewBy(w.reviewer, pod, eviction)
}

func (w *blindWorld) reviewBy(trigger *webhook.Reviewer, pod, eviction string) *admissionv1.AdmissionResponse {
	request := &admissionv1.AdmissionRequest{UID: types.UID(fmt.Sprint("review-", w.reviews.Add(1))), Namespace: "db", Name: pod}
	request.Object.Raw = []byte(eviction)
	return reviews.Post(w.t, trigger, request)
}

// drain asks as kubectl drain does. The new pod is Ready at once.
func (w *blindWorld) drain(name string, until time.Time) {
	for !w.review(name, "{}").Allowed && time.Now().Before(until) {
		time.Sleep(5 * time.Second)
	}
	w.replace(name)
}

func (w *blindWorld) replace(name string) {
	w.Mu.Lock()
	defer w.Mu.Unlock()
	pod, now := w.Pods[name].DeepCopy(), metav1.NewTime(time.Now().Truncate(time.Second))
	pod.UID, pod.CreationTimestamp, pod.Status.Conditions[0].LastTransitionTime = pod.UID+"-again", now, now
	w.Pods[name], w.cachedSet = pod, nil
}

// needsUnlistedSecret gives etcd a certificate that the function may not read.
func (w *blindWorld) needsUnlistedSecret() {
	w.StatefulSet.Spec.Template = fixture.StatefulSetWithTLS().Spec.Template
	for _, pod := range w.Pods {
		pod.Spec = w.StatefulSet.Spec.Template.Spec
	}
}

// A pool is deleted, so all three nodes are drained at once.
// Case SS-52 in test/checks/cases.
func TestThreeEvictionsAtOnceKeepTheQuorumWhileTheFunctionIsBlind(t *testing.T) {
	for cause, blind := range map[string]func(*blindWorld){
		"resets":   func(w *blindWorld) { w.checkTime = 10 * time.Millisecond },
		"timeouts": func(w *blindWorld) { w.checkTime = 3500 * time.Millisecond },
		"a Secret": (*blindWorld).needsUnlistedSecret,
	} {
		for way, broker := range map[string]bool{"directly": false, "behind a broker": true} {
			t.Run(cause+" "+way, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := newBlindWorld(t, broker)
					blind(w)
					w.checkDrainOfAllNodes()
				})
			})
		}
	}
}

func (w *blindWorld) checkDrainOfAllNodes() {
	began, evicted := time.Now(), make([]time.Duration, 3)
	end := began.Add(8 * time.Minute)
	var drains sync.WaitGroup
	for i := range evicted {
		drains.Go(func() { w.drain(fmt.Sprint("etcd-", i), end); evicted[i] = time.Since(began) })
	}
	drains.Wait()
	w.underWay.Wait()
	slices.Sort(evicted)
	w.t.Log("evicted after", evicted)
	if evicted[0] > 30*time.Second || evicted[2] > 4*time.Minute {
		w.t.Error("want the first eviction at once, and the others soon")
	}
	if min(evicted[1]-evicted[0], evicted[2]-evicted[1]) < memberJoinsAfter {
		w.t.Error("two members were down at once")
	}
	noted := observe.Read(w.StatefulSet, nil, noon).Record.Evicted
	if len(noted) != len(evicted) {
		w.t.Fatalf("the history has %+v", noted)
	}
	for i, e := range noted {
		if missed := evicted[i] - time.Duration(e.WaitedSeconds)*time.Second; !e.Blind || missed.Abs() > 2*reviews.Hold {
			w.t.Errorf("the history has %+v for an eviction after %s", e, evicted[i])
		}
	}
	warnings := slices.DeleteFunc(w.kubeEvents, func(e *eventsv1.Event) bool { return e.Type != corev1.EventTypeWarning })
	isOther := func(e *eventsv1.Event) bool {
		return e.Reason != "Evicting" || !strings.Contains(e.Note, "the function")
	}
	if len(warnings) < len(evicted) || slices.ContainsFunc(warnings, isOther) {
		w.t.Errorf("want a Warning for each eviction, and no other: %v", warnings)
	}
}

// Case SS-52 in test/checks/cases.
func TestTheCommandRestartWaitsForAFunctionThatSees(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newBlindWorld(t, false)
		for range 10 {
			if w.review("etcd-1", `{"metadata":{"annotations":{"etcdroll.dev/only-reviewed":"true"}}}`).Allowed {
				t.Fatal("a member restarts unchecked")
			}
			time.Sleep(20 * time.Second)
		}
		if got := w.review("etcd-1", "{}"); !got.Allowed {
			t.Errorf("a drain: %s", got.Result.Message)
		}
	})
}

// A new process may be cut off only because its NetworkPolicies are late.
// Case SS-52 in test/checks/cases.
func TestAProcessThatHasJustStartedEvictsNothingBlindly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newBlindWorld(t, false)
		w.handler.Started = time.Now()
		if got := w.review("etcd-1", "{}"); got.Allowed || !strings.Contains(got.Result.Message, "just started") {
			t.Fatalf("the first request: %+v", got)
		}
		if w.review("etcd-2", "{}").Allowed != (time.Since(w.handler.Started) >= 15*time.Second) {
			t.Errorf("another drain, after %s", time.Since(w.handler.Started))
		}
	})
}

// Knative ends the process between two requests of a tool that asks seldom.
func TestADrainThatHasAskedBeforeDoesNotWaitForEachNewProcess(t *testing.T) {
	for pause, passes := range map[time.Duration]bool{time.Minute: true, 10 * time.Minute: true, 24 * time.Hour: false} {
		synctest.Test(t, func(t *testing.T) {
			w, allowed := newBlindWorld(t, false), false
			for range 2 {
				time.Sleep(pause)
				w.handler.Started = time.Now()
				allowed = w.review("etcd-1", "{}").Allowed
			}
			if allowed != passes {
				t.Errorf("after a pause of %s: allowed %t", pause, allowed)
			}
		})
	}
}
