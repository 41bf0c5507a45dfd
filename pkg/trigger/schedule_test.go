package trigger

import (
	"fmt"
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

// waitForWindow writes what roll-fn writes if the window closes after the first member.
func (sim *simulation) waitForWindow(key string, opens time.Duration) {
	sim.changeByRollFn(key, func(set *appsv1.StatefulSet) {
		setPhaseAndRecord(set, rollout.PhasePending, fmt.Sprintf(`{"uid":%q,"seq":2,"target":"template2","gatesPassed":true,"pods":{"2":{"began":"2000-01-01T00:00:00Z"}},"waitsUntil":%q}`,
			key, sim.began.Add(opens).Format(time.RFC3339)))
		set.Annotations[keys.AnnotationReason] = string(rollout.ReasonWaitingForWindow)
	})
}

func TestAClosedWindowCostsOneEventPerHour(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.answer = func(events.Request, event.Event) (events.Response, error) {
			return events.Response{Status: http.StatusOK}, nil
		}
		sim.addConverged("prod/a")
		sim.changeByUser("prod/a", changeTemplate)
		sim.wantSendTimes(t, "prod/a", 0)
		sim.waitForWindow("prod/a", 150*time.Minute)
		time.Sleep(150 * time.Minute)
		sim.wantSendTimes(t, "prod/a", 0, time.Second, time.Hour+time.Second, 2*time.Hour+time.Second, 150*time.Minute)
	})
}

func TestARolloutThatWaitsForAWindowGivesItsPlaceToTheNext(t *testing.T) {
	inSimulation(t, Limits{MaxRolling: 1}, func(t *testing.T, sim *simulation) {
		for _, key := range []string{"prod/a", "prod/b"} {
			sim.addConverged(key)
			sim.changeByUser(key, changeTemplate)
		}
		sim.startRollout("prod/a")
		time.Sleep(time.Minute)
		sim.waitForWindow("prod/a", time.Hour)
		sim.wantSendTimes(t, "prod/b", time.Minute)
		sim.startRollout("prod/b")
		sim.changeByUser("prod/a", func(*appsv1.StatefulSet) {})
		time.Sleep(time.Minute)
		sim.wantHolds(t, "prod/a") // it goes on showing its window
	})
}

func TestRolloutsWhoseWindowOpensTakeTurns(t *testing.T) {
	inSimulation(t, Limits{MaxRolling: 1}, func(t *testing.T, sim *simulation) {
		for _, key := range []string{"prod/a", "prod/b"} {
			sim.addConverged(key)
			sim.changeByUser(key, changeTemplate)
			sim.waitForWindow(key, 10*time.Minute)
		}
		time.Sleep(10*time.Minute + 30*time.Second)
		goesOn := func(key string) bool {
			return slices.ContainsFunc(sim.sendTimes(key), func(at time.Duration) bool { return at >= 10*time.Minute })
		}
		if a, b := goesOn("prod/a"), goesOn("prod/b"); a == b {
			t.Errorf("prod/a goes on: %t, prod/b: %t; want exactly one", a, b)
		}
	})
}
