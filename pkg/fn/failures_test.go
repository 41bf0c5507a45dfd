package fn

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/trigger/webhook"
	"github.com/etcdroll/etcdroll/test/lib/reviews"
)

// In the tests of this file, a part of etcdroll fails during a drain. They have the real webhook and the real handler.

const dryRun = `{"deleteOptions":{"dryRun":["All"]}}`

// inWorld runs the test in simulated time, with a function that reaches the healthy members.
func inWorld(t *testing.T, broker bool, test func(t *testing.T, w *blindWorld)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newBlindWorld(t, broker)
		seesMembers(w)
		test(t, w)
	})
}

func (w *blindWorld) failsAlways(call string, err error) {
	w.Mu.Lock()
	defer w.Mu.Unlock()
	w.Fails[call] = slices.Repeat([]error{err}, 10000)
}

func (w *blindWorld) fallsSilent() {
	w.isSilent.Store(true)
	w.mayJudgeItself.Store(true)
}

// waitsOutTheSilence lets the triggers ask for the pods, until their next request is the first that they judge themselves.
func (w *blindWorld) waitsOutTheSilence(triggers []*webhook.Reviewer, pods ...string) {
	w.t.Helper()
	w.fallsSilent()
	for _, trigger := range triggers {
		for _, pod := range pods {
			if w.reviewBy(trigger, pod, "{}").Allowed {
				w.t.Fatalf("%s goes at once", pod)
			}
		}
	}
	time.Sleep(2 * time.Minute)
}

var failedWrites = map[string]error{
	"each container needs limits": apierrors.NewForbidden(appsv1.Resource("statefulsets"), "etcd", errors.New("each container needs limits")),
	"failed calling webhook":      apierrors.NewInternalError(errors.New("failed calling webhook")),
}

// Case SS-52 in test/checks/cases.
func TestARefusalStandsAlthoughNothingCanBeWritten(t *testing.T) {
	for name, failure := range failedWrites {
		inWorld(t, false, func(t *testing.T, w *blindWorld) {
			w.Members[2] = new(unreachable())
			w.failsAlways("patch statefulset", failure)
			if allowed, why := w.asks("etcd-1", 5*time.Second, 10*time.Minute); allowed || !strings.Contains(why, "etcd-2") {
				t.Errorf("%s: allowed %t; %s", name, allowed, why)
			}
		})
	}
}

// Case SS-52 in test/checks/cases.
func TestAPermissionThatCannotBeWrittenIsNamedAndHoldsADrainForTwoMinutes(t *testing.T) {
	for words, failure := range failedWrites {
		for _, pod := range []string{"etcd-0", "etcd-1"} { // the leader, and a follower
			inWorld(t, false, func(t *testing.T, w *blindWorld) {
				w.failsAlways("patch statefulset", failure)
				if allowed, why := w.asks(pod, 5*time.Second, 110*time.Second); allowed || !strings.Contains(why, words) {
					t.Errorf("%s: allowed %t; %s", pod, allowed, why)
				}
				w.mayJudgeItself.Store(true)
				if allowed, why := w.asks(pod, 5*time.Second, 30*time.Second); !allowed {
					t.Errorf("%s: %s", pod, why)
				}
			})
		}
	}
}

// Kubernetes evicts the pod if the answer is lost, so each second that a known refusal waits is a risk.
// Case SS-52 in test/checks/cases.
func TestARefusalForAFaultLeavesAtOnceAndOneForAWaitIsHeld(t *testing.T) {
	for _, broker := range []bool{false, true} {
		inWorld(t, broker, func(t *testing.T, w *blindWorld) {
			takes := func(want time.Duration, says string) {
				t.Helper()
				began := time.Now()
				got := w.review("etcd-1", "{}")
				if took := time.Since(began); got.Allowed || took > want || took < want-1200*time.Millisecond || !strings.Contains(got.Result.Message, says) {
					t.Errorf("broker %t: after %s, want %s: %+v", broker, took, want, got)
				}
			}
			healthy := w.Members[2]
			w.Members[2] = new(unreachable())
			takes(1200*time.Millisecond, "etcd-2") // the first event shows the trigger that a broker is in between
			takes(100*time.Millisecond, "etcd-2")
			w.Members[2] = healthy
			w.drain("etcd-2", time.Now().Add(time.Minute))
			takes(reviews.Hold, "etcd-2")
		})
	}
}

// lateMembers answer only after the request has ended.
type lateMembers struct{ *fakeCluster }

func (m lateMembers) Probe(ctx context.Context, endpoints []etcd.Endpoint, who etcd.Credentials) etcd.Reading {
	time.Sleep(7 * time.Second)
	return m.fakeCluster.Probe(ctx, endpoints, who)
}

// Case SS-52 in test/checks/cases.
func TestARefusalThatComesAfterItsRequestIsNoSilence(t *testing.T) {
	for name, c := range map[string]struct{ broker, writesFail bool }{"directly": {false, true}, "behind a broker": {true, false}} {
		inWorld(t, c.broker, func(t *testing.T, w *blindWorld) {
			w.handler.Observer.NewEtcdAPI = func(snapshot.Limits) members.API { return lateMembers{w.fakeCluster} }
			w.StatefulSet.Spec.Template.Spec.Containers[0].Args = append(w.StatefulSet.Spec.Template.Spec.Containers[0].Args, "--data-dir=/tmp")
			if c.writesFail {
				w.failsAlways("patch statefulset", forbidden("statefulsets"))
			}
			allowed, why := w.asks("etcd-1", 3*time.Minute, 10*time.Minute)
			if allowed || !strings.Contains(why, "persistent volume") {
				t.Errorf("%s: allowed %t; %s", name, allowed, why)
			}
		})
	}
}

// Each permission comes after its request has ended, and the function refuses the other pods meanwhile.
func TestAFunctionThatIsAlwaysLateHoldsNoDrainForGood(t *testing.T) {
	inWorld(t, false, func(t *testing.T, w *blindWorld) {
		w.handler.Observer.NewEtcdAPI = func(snapshot.Limits) members.API { return lateMembers{w.fakeCluster} }
		w.mayJudgeItself.Store(true)
		var drains sync.WaitGroup
		var passed atomic.Int32
		for _, pod := range []string{"etcd-1", "etcd-2"} {
			drains.Go(func() {
				if allowed, _ := w.asks(pod, 5*time.Second, 3*time.Minute); allowed {
					passed.Add(1)
					w.replace(pod)
				}
			})
		}
		if drains.Wait(); passed.Load() != 1 {
			t.Errorf("%d pods have gone within three minutes", passed.Load())
		}
	})
}

// The function's correct refusals of the healthy pod must not hold the sick one, whose permissions all come too late.
func TestTheRefusalOfOnePodIsNoAnswerAboutAnother(t *testing.T) {
	inWorld(t, false, func(t *testing.T, w *blindWorld) {
		w.handler.Observer.NewEtcdAPI = func(snapshot.Limits) members.API { return lateMembers{w.fakeCluster} }
		w.Members[2] = new(unreachable())
		w.mayJudgeItself.Store(true)
		var healthy sync.WaitGroup
		defer healthy.Wait()
		healthy.Go(func() {
			if allowed, _ := w.asks("etcd-1", time.Minute, 5*time.Minute); allowed {
				t.Error("etcd-1 goes beside a sick member")
			}
		})
		time.Sleep(30 * time.Second)
		if allowed, why := w.asks("etcd-2", time.Minute, 4*time.Minute); !allowed {
			t.Error(why)
		}
	})
}

// While one check is under way, a member fails, and the refusal of another pod stores that.
// Case SS-52 in test/checks/cases.
func TestAnEarlierReadingEndsNoDoubtThatALaterOneHasStored(t *testing.T) {
	for name, earlier := range map[string]func(*fakeCluster, *Handler){
		"an idle StatefulSet":                 func(*fakeCluster, *Handler) {},
		"the pod has had a permission before": func(_ *fakeCluster, h *Handler) { sendEvent(t, h, evictEvent("etcd-1")) },
	} {
		cluster := newFakeCluster(3)
		sendEvent(t, newHandler(cluster), divergedEvent())
		earlier(cluster, newHandler(cluster))
		hasFailed := false
		cluster.Before["patch statefulset"] = func() {
			if !hasFailed {
				hasFailed, cluster.Members[2] = true, new(unreachable())
				sendEvent(t, newHandler(cluster), events.NewDiverged(target, events.Diverged{Eviction: &events.Eviction{PodUID: "uid-etcd-1", Request: "later"}}, noon))
			}
		}
		sendEvent(t, newHandler(cluster), events.NewDiverged(target, events.Diverged{Eviction: &events.Eviction{PodUID: "uid-etcd-1", Request: "first"}}, noon))
		if r := observe.Read(cluster.StatefulSet, nil, noon).Record; r.Doubt == nil || r.Eviction != nil && r.Eviction.AllowedRequest == "first" {
			t.Errorf("%s: doubt %+v, permission %+v", name, r.Doubt, r.Eviction)
		}
	}
}

// The function's only pod has no node, and all nodes of the members are drained. Each request reaches either trigger.
// Case SS-52 in test/checks/cases.
func TestBesideASilentFunctionTwoTriggersLetOneMemberGoAtATime(t *testing.T) {
	for _, pause := range []time.Duration{5 * time.Second, time.Minute} {
		inWorld(t, false, func(t *testing.T, w *blindWorld) {
			w.fallsSilent()
			triggers, began, evicted := []*webhook.Reviewer{w.reviewer, w.newTrigger()}, time.Now(), make([]time.Duration, 3)
			var drains sync.WaitGroup
			for i := range evicted {
				drains.Go(func() {
					pod := fmt.Sprint("etcd-", i)
					for n := i; !w.reviewBy(triggers[n%2], pod, "{}").Allowed && time.Since(began) < time.Hour; n++ {
						time.Sleep(pause)
					}
					evicted[i] = time.Since(began)
					time.Sleep(time.Second) // until the API server has deleted the pod
					w.replace(pod)
				})
			}
			drains.Wait()
			slices.Sort(evicted)
			if evicted[0] < 2*time.Minute || min(evicted[1]-evicted[0], evicted[2]-evicted[1]) < time.Minute || evicted[2] > 6*time.Minute {
				t.Errorf("with pauses of %s, the pods go after %v", pause, evicted)
			}
		})
	}
}

// Case SS-52 in test/checks/cases.
func TestAPermissionOfTheFunctionAndOneOfATriggerExcludeEachOther(t *testing.T) {
	t.Run("the trigger is first", func(t *testing.T) {
		inWorld(t, false, func(t *testing.T, w *blindWorld) {
			w.waitsOutTheSilence([]*webhook.Reviewer{w.reviewer}, "etcd-1")
			if got := w.review("etcd-1", "{}"); !got.Allowed || slices.Contains(got.Warnings, keys.EvictionReviewed) {
				t.Fatalf("%+v", got)
			}
			w.isSilent.Store(false) // and etcd-1 has not begun to terminate
			if got := w.reviewBy(w.newTrigger(), "etcd-2", "{}"); got.Allowed || !strings.Contains(got.Result.Message, "etcd-1 is being evicted") {
				t.Errorf("%+v", got)
			}
			time.Sleep(15 * time.Second)
			if got := w.review("etcd-2", "{}"); !got.Allowed {
				t.Errorf("after the permit has lapsed: %+v", got)
			}
		})
	})
	t.Run("the function writes just before the note", func(t *testing.T) {
		inWorld(t, false, func(t *testing.T, w *blindWorld) {
			w.waitsOutTheSilence([]*webhook.Reviewer{w.reviewer}, "etcd-1")
			w.lease.Before = func(verb string) error {
				if verb == "create" {
					sendEvent(t, w.handler, evictEvent("etcd-2"))
				}
				return nil
			}
			if got := w.review("etcd-1", "{}"); got.Allowed || !strings.Contains(got.Result.Message, "etcd-2 is being evicted") {
				t.Errorf("%+v", got)
			}
		})
	})
}

// Case SS-52 in test/checks/cases.
func TestATriggerThatCannotReadOrNoteRefusesAndSaysWhy(t *testing.T) {
	leaseFails := func(verb string) func(*blindWorld) {
		return func(w *blindWorld) {
			w.lease.Before = func(asked string) error { return map[string]error{verb: forbidden("leases")}[asked] }
		}
	}
	for says, fail := range map[string]func(*blindWorld){
		"cannot read Lease":  leaseFails("get"),
		"cannot write Lease": leaseFails("create"),
		"pods":               func(w *blindWorld) { w.failsAlways("list pods of the trigger", forbidden("pods")) },
	} {
		inWorld(t, false, func(t *testing.T, w *blindWorld) {
			w.waitsOutTheSilence([]*webhook.Reviewer{w.reviewer}, "etcd-1")
			fail(w)
			if got := w.review("etcd-1", "{}"); got.Allowed || !strings.Contains(got.Result.Message, says) {
				t.Errorf("%s: %+v", says, got)
			}
		})
	}
	inWorld(t, false, func(t *testing.T, w *blindWorld) {
		leaseFails("get")(w)
		if got := w.review("etcd-1", "{}"); got.Allowed || !strings.Contains(got.Result.Message, "cannot read Lease") {
			t.Errorf("a permission of the function: %+v", got)
		}
	})
}

// Case SS-52 in test/checks/cases.
func TestWhatTheFunctionHasSeenOutlastsItsSilence(t *testing.T) {
	inWorld(t, false, func(t *testing.T, w *blindWorld) {
		w.Members[2] = new(unreachable())
		w.review("etcd-1", "{}")
		w.fallsSilent()
		if allowed, why := w.asks("etcd-1", time.Minute, time.Hour); allowed || !strings.Contains(why, "etcd-2 was not healthy") || !strings.Contains(why, "connection refused") {
			t.Errorf("allowed %t; %s", allowed, why)
		}
		if allowed, why := w.asks("etcd-2", time.Minute, 4*time.Minute); !allowed {
			t.Errorf("the sick member: %s", why)
		}
	})
}

// Case SS-52 in test/checks/cases.
func TestADryRunGetsTheAnswerOfARealRequestAndChangesNothing(t *testing.T) {
	inWorld(t, false, func(t *testing.T, w *blindWorld) {
		writes, kubeEvents := len(w.patches), len(w.kubeEvents)
		for _, pod := range []string{"etcd-0", "etcd-1", "etcd-2"} {
			if got := w.review(pod, dryRun); !got.Allowed || !slices.Equal(got.Warnings, []string{keys.EvictionReviewed}) {
				t.Errorf("%s: %+v", pod, got)
			}
		}
		w.Members[2] = new(unreachable())
		dry := w.review("etcd-1", dryRun)
		if len(w.patches) != writes || len(w.kubeEvents) != kubeEvents || len(w.Moves) > 0 {
			t.Errorf("%d writes, %d Events, %d leader moves", len(w.patches)-writes, len(w.kubeEvents)-kubeEvents, len(w.Moves))
		}
		if real := w.review("etcd-1", "{}"); dry.Allowed || real.Allowed || dry.Result.Message != real.Result.Message {
			t.Errorf("the dry run: %+v\nthe real request: %+v", dry, real)
		}
	})
}

// Case SS-52 in test/checks/cases.
func TestADryRunStartsNoClockAndTakesNoLock(t *testing.T) {
	inWorld(t, false, func(t *testing.T, w *blindWorld) {
		w.fallsSilent()
		for range 4 {
			if w.review("etcd-1", dryRun).Allowed {
				t.Fatal("a dry run passes although no real request has waited")
			}
			time.Sleep(time.Minute)
		}
		w.waitsOutTheSilence([]*webhook.Reviewer{w.reviewer}, "etcd-1", "etcd-2")
		if got := w.review("etcd-1", dryRun); !got.Allowed || w.lease.Writes() > 0 {
			t.Errorf("%d writes of the Lease; %+v", w.lease.Writes(), got)
		}
		if got := w.review("etcd-2", "{}"); !got.Allowed {
			t.Error(got.Result.Message)
		}
		if w.review("etcd-1", dryRun).Allowed {
			t.Error("a dry run passes while another pod has a permit")
		}
	})
}

func TestADryRunDisplacesNoRequest(t *testing.T) {
	inWorld(t, false, func(t *testing.T, w *blindWorld) {
		w.handler.Observer.NewEtcdAPI = func(snapshot.Limits) members.API { return slowMembers{w.fakeCluster} }
		var dryRuns sync.WaitGroup
		defer dryRuns.Wait()
		for range 5 {
			dryRuns.Go(func() { w.review("etcd-1", dryRun) })
		}
		time.Sleep(time.Second)
		began := time.Now()
		if got := w.review("etcd-1", "{}"); !got.Allowed || time.Since(began) > 4*time.Second {
			t.Errorf("after %s: %+v", time.Since(began), got)
		}
	})
}

func TestBehindABrokerADryRunSaysThatItWasNotJudged(t *testing.T) {
	inWorld(t, true, func(t *testing.T, w *blindWorld) {
		writes, probes := len(w.patches), w.Probes
		got := w.review("etcd-0", dryRun)
		w.underWay.Wait()
		if !strings.Contains(strings.Join(got.Warnings, "\n"), "not judged") || len(w.patches) != writes || w.Probes != probes {
			t.Errorf("%d writes, %d checks; %+v", len(w.patches)-writes, w.Probes-probes, got)
		}
	})
}
