package trigger

import (
	"strings"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/trigger/webhook"
)

// Kubernetes evicts members without a review while no trigger is ready. The time in this test is simulated.
func TestTheTriggerIsUnreadyOnlyDuringALongOutageOfTheFunction(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.Health.SetSynced()
		sim.answer = func(events.Request, event.Event) (events.Response, error) {
			return events.Response{}, errConnectionRefused
		}
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, changeTemplate)

		time.Sleep(webhook.OutageLimit - time.Second)
		if problem := sim.Health.WhyNotReady(); problem != "" {
			t.Errorf("the trigger must still refuse evictions, but /readyz says %q", problem)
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
