package trigger

import (
	"net/http"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/pkg/events"
)

// Only staging needs events, so no delivery for prod shows that the function works.
// Case SS-29 in test/checks/cases.
func TestAFunctionThatFailsInOneNamespaceLeavesTheTriggerReady(t *testing.T) {
	for name, c := range map[string]struct {
		answer events.Response
		ready  bool
	}{
		"the function has no Role there": {events.Response{Status: http.StatusServiceUnavailable, RetryAfter: 2 * time.Second, Text: "forbidden"}, true},
		"an ingress finds no function":   {events.Response{Status: http.StatusServiceUnavailable, Text: "no healthy upstream"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
				sim.Health.SetSynced()
				sim.answer = func(events.Request, event.Event) (events.Response, error) { return c.answer, nil }
				sim.addConverged("prod/etcd")
				sim.addConverged("staging/etcd")
				sim.changeByUser("staging/etcd", changeTemplate)
				time.Sleep(6 * time.Minute)
				if problem := sim.Health.WhyNotReady(); (problem == "") != c.ready {
					t.Errorf("/readyz says %q", problem)
				}
				if sent := len(sim.sendTimes("staging/etcd")); sent < 5 {
					t.Errorf("the trigger has given up after %d events", sent)
				}
			})
		})
	}
}
