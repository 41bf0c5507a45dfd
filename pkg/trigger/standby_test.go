package trigger

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/events"
)

func TestAStandbyForgetsDeletedStatefulSets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		standby := New(&Cache{}, nil, Options{}, &Health{}, NewMetrics(), slog.New(slog.DiscardHandler))
		defer standby.queue.ShutDown()
		for _, key := range []string{"ci/first", "ci/second", "ci/third"} {
			time.Sleep(48 * time.Hour)
			standby.states[key] = &setState{}
			standby.Changed(key, byOthers) // the cache no longer has it
		}
		if len(standby.states) != 0 || len(standby.vanished) != 1 || standby.queue.Len() != 0 {
			t.Errorf("it remembers %v and %v, and has queued %d", standby.states, standby.vanished, standby.queue.Len())
		}
		standby.takeOver()
		if n := standby.queue.Len(); n != 1 {
			t.Errorf("as the leader, it looks for %d lost labels, want only that of the last StatefulSet", n)
		}
	})
}

func TestATriggerThatStopsSendsNothingThatIsQueued(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		sim := &simulation{sets: map[string]*appsv1.StatefulSet{}, pods: map[string]string{}}
		sim.answer = func(events.Request, event.Event) (events.Response, error) {
			stop()
			return events.Response{Status: http.StatusAccepted}, nil
		}
		sim.Trigger = New(sim, sim, Options{}, &Health{}, NewMetrics(), slog.New(slog.DiscardHandler))
		for _, key := range []string{"prod/a", "prod/b", "prod/c"} {
			sim.addConverged(key)
			sim.changeByUser(key, changeTemplate)
		}
		const workers = 1
		sim.runWorkers(ctx, workers)
		if len(sim.sent) != 1 {
			t.Errorf("it has sent %v", sim.sent)
		}
	})
}

// Only one rollout may run, and prod/b has taken the place of the halted prod/a.
// Case SS-29 in test/checks/cases.
func TestARolloutWaitsForItsTurnHoweverItsHaltEnds(t *testing.T) {
	const record = `{"uid":"prod/a","seq":2,"target":"template2","pods":{"2":{"began":"2026-12-17T12:00:00Z"}}`
	for name, endHalt := range map[string]func(*appsv1.StatefulSet){
		"by a new template": changeTemplate,
		"by the annotation": func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationResume] = "template2-2" },
		"by an event": func(set *appsv1.StatefulSet) {
			setPhaseAndRecord(set, "Rolling", record+`,"needsTurn":true}`)
			delete(set.Annotations, keys.AnnotationHaltID)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inSimulation(t, Limits{MaxRolling: 1}, func(t *testing.T, sim *simulation) {
				sim.addConverged("prod/b")
				sim.changeByUser("prod/b", changeTemplate)
				sim.startRollout("prod/b")
				sim.addConverged("prod/a")
				sim.changeByRollFn("prod/a", func(set *appsv1.StatefulSet) {
					changeTemplate(set)
					setPhaseAndRecord(set, "Halted", record+`}`)
					set.Annotations[keys.AnnotationHaltID], set.Annotations[keys.AnnotationHaltedRevision] = "template2-2", "template2"
				})
				sim.changeByUser("prod/a", endHalt)
				time.Sleep(time.Minute)
				sim.wantSendTimes(t, "prod/a") // only events with a hold
				sim.mu.Lock()
				defer sim.mu.Unlock()
				if !slices.Contains(sim.holds["prod/a"], events.Hold{WaitsFor: "prod/b", MaxRolling: 1}) {
					t.Errorf("the holds were %v", sim.holds)
				}
			})
		})
	}
}
