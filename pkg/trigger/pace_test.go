package trigger

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/pkg/events"
)

// behindABroker runs the test with a broker whose function never gets to an event.
func behindABroker(t *testing.T, test func(t *testing.T, sim *simulation)) {
	t.Helper()
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.answer = func(events.Request, event.Event) (events.Response, error) {
			return events.Response{Status: http.StatusAccepted, Relayed: true}, nil
		}
		sim.addConverged(etcdSet)
		test(t, sim)
	})
}

// Case KN-04 in test/checks/cases.
func TestBehindABrokerChangesWaitForThePause(t *testing.T) {
	behindABroker(t, func(t *testing.T, sim *simulation) {
		for range 12 {
			sim.changeByUser(etcdSet, changeTemplate)
			time.Sleep(time.Second - time.Millisecond)
		}
		sim.wantSendTimes(t, etcdSet, seconds(0, 5, 10)...)
	})
}

func TestBehindABrokerALockIsAskedForAtOnceAndRepeatedAfterThePause(t *testing.T) {
	behindABroker(t, func(t *testing.T, sim *simulation) {
		sim.changeByUser(etcdSet, changeTemplate)
		time.Sleep(time.Second)
		sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) {
			set.Generation++
			*set.Spec.UpdateStrategy.RollingUpdate.Partition = 0
		})
		time.Sleep(time.Second)
		sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) { set.Status.ObservedGeneration++ })
		time.Sleep(6 * time.Second)
		sim.wantSendTimes(t, etcdSet, seconds(0, 1, 6)...)
	})
}

func TestBehindABrokerACheckExpiresAndALockDoesNot(t *testing.T) {
	behindABroker(t, func(t *testing.T, sim *simulation) {
		var expiries []string
		sim.answer = func(_ events.Request, e event.Event) (events.Response, error) {
			expiry, _ := events.Extension(e, "expirytime")
			expiries = append(expiries, expiry)
			return events.Response{Status: http.StatusAccepted, Relayed: true}, nil
		}
		sim.changeByUser(etcdSet, changeTemplate)
		time.Sleep(6 * time.Second)
		sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) { *set.Spec.UpdateStrategy.RollingUpdate.Partition = 0 })
		sim.wantSendTimes(t, etcdSet, seconds(0, 5, 6)...)
		// Before the first answer, the trigger does not know that there is a broker.
		if want := []string{"", "2000-01-01T00:00:10Z", ""}; !slices.Equal(expiries, want) {
			t.Errorf("the events expire at %q, want %q", expiries, want)
		}
	})
}

// Kubernetes names the new revision a moment after the template has changed. The first event is outdated then.
func TestBehindABrokerARolloutBeginsWithoutAPause(t *testing.T) {
	behindABroker(t, func(t *testing.T, sim *simulation) {
		sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) { set.Generation++ })
		time.Sleep(10 * time.Millisecond)
		sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) {
			set.Status.ObservedGeneration, set.Status.UpdateRevision = set.Generation, "template2"
		})
		time.Sleep(4 * time.Second)
		sim.wantSendTimes(t, etcdSet, 0, minInterval)
	})
}

// Its continue event is lost, or has given way. No object changes at the end of a cool-down.
func TestBehindABrokerARunningRolloutIsCheckedOftenAtFirst(t *testing.T) {
	behindABroker(t, func(t *testing.T, sim *simulation) {
		sim.changeByUser(etcdSet, changeTemplate)
		time.Sleep(time.Second)
		sim.startRollout(etcdSet)
		time.Sleep(50 * time.Second)
		sim.wantSendTimes(t, etcdSet, seconds(0, 5, 10, 15, 23, 31, 39, 47)...)
	})
}
