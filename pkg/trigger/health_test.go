package trigger

import (
	"strings"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/pkg/events"
)

// This trigger has no webhook. The time in this test is simulated.
func TestTheTriggerIsUnreadyOnlyDuringALongOutageOfTheFunction(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.Health.SetSynced()
		sim.answer = func(events.Request, event.Event) (events.Response, error) {
			return events.Response{}, errConnectionRefused
		}
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, changeTemplate)

		time.Sleep(2*time.Minute - time.Second)
		if problem := sim.Health.WhyNotReady(); problem != "" {
			t.Errorf("the function may only be moving, but /readyz says %q", problem)
		}
		time.Sleep(2 * time.Second)
		if problem := sim.Health.WhyNotReady(); !strings.Contains(problem, errConnectionRefused.Error()) {
			t.Errorf("no event can be delivered, but /readyz says %q", problem)
		}
		sim.finishRollout(etcdSet)
		time.Sleep(maxDelay)
		if problem := sim.Health.WhyNotReady(); problem != "" {
			t.Errorf("no event is needed any more, but /readyz says %q", problem)
		}
	})
}

// Kubernetes evicts members without a review while no trigger is ready.
// Case SS-52 in test/checks/cases.
func TestATriggerWithTheWebhookStaysReadyWithoutTheFunction(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.Health.reviewsEvictions = true
		sim.Health.SetSynced()
		sim.answer = func(events.Request, event.Event) (events.Response, error) {
			return events.Response{}, errConnectionRefused
		}
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, changeTemplate)
		time.Sleep(time.Hour)
		if problem := sim.Health.WhyNotReady(); problem != "" {
			t.Errorf("/readyz says %q", problem)
		}
	})
}
