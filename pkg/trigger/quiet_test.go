package trigger

import (
	"net/http"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/events"
)

func TestAStartingPodCostsFewEventsAndDelaysNoOtherChange(t *testing.T) {
	for name, change := range map[string]func(*simulation, *appsv1.StatefulSet){
		"it is Ready":            func(_ *simulation, set *appsv1.StatefulSet) { set.Status.ReadyReplicas = 3 },
		"another pod fails":      func(_ *simulation, set *appsv1.StatefulSet) { set.Status.ReadyReplicas = 1 },
		"the template changes":   func(_ *simulation, set *appsv1.StatefulSet) { changeTemplate(set) },
		"the lock is open":       func(_ *simulation, set *appsv1.StatefulSet) { *set.Spec.UpdateStrategy.RollingUpdate.Partition = 2 },
		"a person pauses":        func(_ *simulation, set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationPaused] = "true" },
		"the old pod still runs": func(sim *simulation, _ *appsv1.StatefulSet) { sim.pods[etcdSet+"-2"] = "template1" },
	} {
		t.Run(name, func(t *testing.T) {
			inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
				sim.answer = func(r events.Request, e event.Event) (events.Response, error) {
					if r.Kind == events.KindDiverged && len(sim.sent) > 1 { // as after a check without a write
						return events.Response{Status: http.StatusAccepted}, nil
					}
					return continueIn(r, e, time.Second), nil

				}
				sim.addConverged(etcdSet)
				sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) {
					changeTemplate(set)
					set.Status.ReadyReplicas, sim.pods[etcdSet+"-2"] = 2, "template2"
					record, _ := stored.EncodeRecord(rollout.Record{
						UID: etcdSet, Seq: 1, Target: "template2", Pods: map[int]rollout.PodRecord{2: {Began: time.Now()}},
						Step: &rollout.Step{Kind: rollout.StepReplace, Index: 2, PodUID: set.Name + "-2template1", Target: "template2", Partition: 2, Started: time.Now()},
					})
					setPhaseAndRecord(set, rollout.PhaseRolling, record)
				})
				time.Sleep(12 * time.Second)
				sim.wantSendTimes(t, etcdSet, seconds(0, 5, 10)...)
				sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) { change(sim, set) })
				time.Sleep(time.Second)
				sim.wantSendTimes(t, etcdSet, append(seconds(0, 5, 10), 12*time.Second+minInterval)...)
			})
		})
	}
}
