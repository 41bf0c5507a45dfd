package trigger

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
)

// etcdSet is the StatefulSet in most tests.
const etcdSet = "prod/etcd"

func TestNoEventIsSentWhileThereIsNothingToDo(t *testing.T) {
	for name, change := range map[string]func(*appsv1.StatefulSet){
		"converged": func(*appsv1.StatefulSet) {},
		"halted": func(set *appsv1.StatefulSet) {
			changeTemplate(set)
			setPhaseAndRecord(set, rollout.PhaseHalted, `{"uid":"prod/etcd","seq":4,"target":"template2"}`)
			set.Annotations[keys.AnnotationHaltID], set.Annotations[keys.AnnotationHaltedRevision] = "template2-4", "template2"
		},
		"paused": func(set *appsv1.StatefulSet) {
			changeTemplate(set)
			setPhaseAndRecord(set, rollout.PhasePaused, `{"uid":"prod/etcd","seq":4,"target":"template2","gatesPassed":true,"jobs":{"untried":"rehearsals are off"}}`)
			delete(set.Annotations, keys.AnnotationConvergedRevision)
			set.Annotations[keys.AnnotationPaused], set.Annotations[keys.AnnotationReason] = "true", "Paused"
		},
		"being deleted": func(set *appsv1.StatefulSet) { changeTemplate(set); set.DeletionTimestamp = &set.CreationTimestamp },
	} {
		t.Run(name, func(t *testing.T) {
			inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
				sim.addConverged(etcdSet)
				sim.changeByUser(etcdSet, change)
				time.Sleep(time.Hour)
				sim.wantSendTimes(t, etcdSet) // no event
			})
		})
	}
}

// Only roll-fn reads whether a pod is Ready, so each change is worth one event. More would keep it from scaling to zero.
func TestAHaltAboutAPodCostsOneEventForEachChange(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) {
			changeTemplate(set)
			setPhaseAndRecord(set, rollout.PhaseHalted, `{"uid":"prod/etcd","seq":4,"target":"template2"}`)
			set.Annotations[keys.AnnotationHaltID], set.Annotations[keys.AnnotationHaltedRevision] = "template2-4", "template2"
			set.Annotations[keys.AnnotationReason] = string(rollout.ReasonUnschedulable)
		})
		time.Sleep(time.Hour)
		sim.changeByUser(etcdSet, func(*appsv1.StatefulSet) {})
		time.Sleep(time.Hour)
		sim.wantSendTimes(t, etcdSet, seconds(0, 3600)...)
	})
}

// The sink is a broker, which accepts every event. So no response says when to send the next event.
// Cases KN-01 and KN-06 in test/checks/cases.
func TestEventsAreRepeatedWithGrowingDelays(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.addConverged(etcdSet)
		time.Sleep(10 * time.Second)
		sim.changeByUser(etcdSet, changeTemplate)
		time.Sleep(200 * time.Second)
		sim.wantSendTimes(t, etcdSet, seconds(10, 11, 13, 17, 25, 41, 73, 133, 193)...)
	})
}

func TestABlockThatTimeEndsIsCheckedOftenAtFirst(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) {
			changeTemplate(set)
			setPhaseAndRecord(set, rollout.PhaseBlocked, `{"uid":"`+etcdSet+`","seq":2,"target":"template2"}`)
		})
		time.Sleep(250 * time.Second)
		sim.wantSendTimes(t, etcdSet, seconds(0, 1, 3, 7, 15, 23, 31, 39, 47, 55, 63, 71, 79, 87, 95, 103, 111, 119, 127, 187, 247)...)
	})
}

// The pause between two events doubles each time. A change of the template after 20 s starts again with one second.
func TestAChangeStartsTheDelayAgain(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, changeTemplate)
		time.Sleep(20 * time.Second)
		sim.changeByUser(etcdSet, changeTemplate)
		time.Sleep(5 * time.Second)
		sim.wantSendTimes(t, etcdSet, seconds(0, 1, 3, 7, 15, 20, 21, 23)...)
	})
}

func TestABurstOfChangesGivesTwoEvents(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.addConverged(etcdSet)
		for range 20 {
			sim.changeByUser(etcdSet, changeTemplate)
			time.Sleep(10 * time.Millisecond)
		}
		time.Sleep(time.Second / 2)
		sim.wantSendTimes(t, etcdSet, 0, minInterval)
	})
}

func TestTheResponseSaysWhenToSendTheNextEvent(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		steps := 0
		sim.answer = func(r events.Request, e event.Event) (events.Response, error) {
			steps++
			if steps == 4 {
				sim.finishRollout(etcdSet)
				return events.Response{Status: http.StatusOK}, nil
			}
			return continueIn(r, e, 30*time.Second), nil
		}
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, changeTemplate)
		time.Sleep(time.Hour)
		sim.wantSendTimes(t, etcdSet, seconds(0, 30, 60, 90)...)
		if kind := sim.sent[1].kind; kind != events.KindContinue {
			t.Errorf("the second event is of kind %s, want the event from the function's response", kind)
		}
	})
}

// roll-fn changes the StatefulSet after each event. Its first response asks for the next event in 10 seconds, so the change alone
// causes no event. The second response is lost, so the trigger must send another event soon.
func TestAfterAChangeByRollFnTheTriggerWaitsForTheResponse(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.answer = func(r events.Request, e event.Event) (events.Response, error) {
			sim.startRollout(etcdSet)
			if len(sim.sent) == 1 {
				return continueIn(r, e, 10*time.Second), nil
			}
			return events.Response{}, errConnectionRefused
		}
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, changeTemplate)
		time.Sleep(12 * time.Second)
		if got := sim.sendTimes(etcdSet); !slices.Equal(got[:2], seconds(0, 10)) || len(got) < 3 {
			t.Errorf("events at %v, want them at 0 s, 10 s and soon after that", got)
		}
	})
}

// The second event fails twice. After a network error, the trigger sends it again one second later. After status 503, the
// trigger waits as long as the header Retry-After says.
// Case KN-09 in test/checks/cases.
func TestAnEventThatIsNotDeliveredIsSentAgain(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.answer = func(r events.Request, e event.Event) (events.Response, error) {
			switch len(sim.sent) {
			case 1:
				return continueIn(r, e, time.Second), nil
			case 2:
				return events.Response{}, errConnectionRefused
			case 3:
				return events.Response{Status: http.StatusServiceUnavailable, RetryAfter: 20 * time.Second}, nil
			}
			return events.Response{Status: http.StatusAccepted}, nil
		}
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, changeTemplate)
		time.Sleep(25 * time.Second)
		sim.wantSendTimes(t, etcdSet, seconds(0, 1, 2, 22)...)
		for _, e := range sim.sent[1:] {
			if e.kind != events.KindContinue {
				t.Errorf("sent an event of kind %s, want the one that was not delivered", e.kind)
			}
		}
	})
}

func TestADeletedStatefulSetIsForgotten(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, changeTemplate)
		time.Sleep(time.Second / 2)
		sim.mu.Lock()
		delete(sim.sets, etcdSet)
		sim.mu.Unlock()
		sim.Changed(etcdSet, byOthers)
		time.Sleep(time.Hour)
		sim.wantSendTimes(t, etcdSet, seconds(0)...)
		if len(sim.states) != 0 {
			t.Errorf("the trigger remembers %d StatefulSets", len(sim.states))
		}
	})
}

// The rollout has finished, but the StatefulSet lacks the annotation. So one event is needed, after which roll-fn adds it.
func TestIdleStatefulSetsGetTheAnnotationThatAuthenticationIsOff(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.Unauthenticated = true
		sim.answer = func(events.Request, event.Event) (events.Response, error) {
			sim.changeByRollFn(etcdSet, func(set *appsv1.StatefulSet) {
				set.Annotations[keys.AnnotationAuthentication] = keys.AuthenticationNone
			})
			return events.Response{Status: http.StatusOK}, nil
		}
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, func(*appsv1.StatefulSet) {})
		time.Sleep(time.Hour)
		sim.wantSendTimes(t, etcdSet, seconds(0)...)
	})
}
