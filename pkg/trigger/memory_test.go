package trigger

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// runFor lets Kubernetes, the triggers and the function work on the first StatefulSet. Nobody answers a halt.
func (f *fleet) runFor(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(fleetTick) {
		f.sets[0].runKubernetes()
		f.deliverLateEvents()
		f.updateCache(f.sets[0])
		f.runTrigger()
	}
}

// With the real trigger and the real handler, with a broker and without.
func TestAPauseThatAToolDropsStillHoldsTheRollout(t *testing.T) {
	for seed := range uint64(12) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFleet(t, seed)
				defer func() { f.leader.queue.ShutDown(); f.standby.queue.ShutDown() }()
				f.sets = f.sets[:1]
				s := f.sets[0]
				f.runFor(5 * time.Second)
				s.StatefulSet.Annotations[keys.AnnotationPaused] = "true"
				s.newTemplate()
				f.runFor(5 * time.Second)
				pods := maps.Clone(s.Pods)

				recreates := seed%4 > 1
				if recreates {
					s.cached = nil
					f.leader.Changed(s.target.String(), byOthers)
					f.standby.Changed(s.target.String(), byOthers)
					s.StatefulSet.UID += "-again"
					for _, pod := range s.Pods {
						pod.OwnerReferences[0].UID = s.StatefulSet.UID
					}
				}
				maps.DeleteFunc(s.StatefulSet.Annotations, func(key, _ string) bool { return key != keys.AnnotationConfig })
				s.Touch()
				if leaseMoves := seed%3 == 0; leaseMoves {
					f.leader, f.standby = f.standby, f.leader
				}
				f.runFor(time.Minute)
				if !maps.Equal(pods, s.Pods) || s.annotation(keys.AnnotationReason) != "RecordLost" || s.annotation(keys.AnnotationHaltID) == "" {
					f.fail("the rollout goes on")
				}
				sent := len(f.seen)
				if f.runFor(10 * time.Minute); len(f.seen) > sent {
					f.fail("the trigger goes on sending")
				}
				if !recreates { // the simulated controller knows only the first UID
					f.runUntilFinished()
				}
			})
		})
	}
}

func TestATriggerThatStartsAdmitsWhatItCannotKnow(t *testing.T) {
	var unknown sync.Map
	sink := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var data events.Diverged
		if json.NewDecoder(r.Body).Decode(&data) == nil && data.Reason != "" {
			unknown.LoadOrStore(r.Header.Get("Ce-Subject"), data.Dropped.Unknown)
		}
		w.WriteHeader(http.StatusAccepted)
	}))
	t.Cleanup(sink.Close)
	api := newAPIServer(t)
	createWithoutRecord := func(name string) {
		api.put("pods", newPod(name, 0, "old"))
		api.put("statefulsets", newStatefulSet(name, func(s *appsv1.StatefulSet) { s.Annotations = nil }))
	}
	createWithoutRecord("before")
	options := newOptions(t, api.kubeconfig(t), sink.URL)
	startProcess(t, options)
	waitUntilReady(t, options.Listen)
	createWithoutRecord("after")
	for key, want := range map[string]bool{"prod/before": true, "prod/after": false} {
		eventually(t, "an event about "+key, func() bool { _, sent := unknown.Load(key); return sent })
		if got, _ := unknown.Load(key); got != want {
			t.Errorf("%s: unknown is %v", key, got)
		}
	}
}

func TestAnnotationsThatAToolKeepsDroppingAreWrittenLessOftenAndReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 0)
		defer func() { f.leader.queue.ShutDown(); f.standby.queue.ShutDown() }()
		f.sets = f.sets[:1]
		s, drops, isReported := f.sets[0], 0, false
		for range 200 {
			f.runFor(3 * time.Second)
			if s.annotation(keys.AnnotationRollout) == "" {
				continue
			}
			maps.DeleteFunc(s.StatefulSet.Annotations, func(key, _ string) bool { return key != keys.AnnotationConfig })
			s.Touch()
			drops++
		}
		for _, note := range s.warnings {
			isReported = isReported || strings.Contains(note, "5 times")
		}
		if drops > 25 || !isReported {
			t.Errorf("%d writes were dropped, with the Warnings %q", drops, s.warnings)
		}
	})
}

// kubectl replace drops a pause, and a person resumes. Later, a drain moves the Lease during a healthy rollout.
func TestAStandbyTellsNoLossThatWasDealtWith(t *testing.T) {
	for name, c := range map[string]struct {
		noticesLater bool // for example after the status that Kubernetes writes for the new template
		missedAWrite bool
		takesOverIn  time.Duration
	}{
		"both notice it at once":             {takesOverIn: 7 * 24 * time.Hour},
		"one write later":                    {noticesLater: true, takesOverIn: 7 * 24 * time.Hour},
		"one write later, and no time after": {noticesLater: true},
		"it has seen an earlier record last": {missedAWrite: true, takesOverIn: 2 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFleet(t, 1)
				defer func() { f.leader.queue.ShutDown(); f.standby.queue.ShutDown() }()
				f.sets = f.sets[:1]
				s := f.sets[0]
				f.runFor(5 * time.Second)
				s.StatefulSet.Annotations[keys.AnnotationPaused] = "true"
				s.Touch()
				f.runFor(5 * time.Second)
				standby := f.standby
				if c.missedAWrite {
					f.standby = f.leader
				}
				s.newTemplate()
				f.runFor(5 * time.Second)
				f.standby = standby
				maps.DeleteFunc(s.StatefulSet.Annotations, func(key, _ string) bool { return key != keys.AnnotationConfig })
				s.Touch()
				if c.noticesLater {
					s.cached = s.StatefulSet.DeepCopy()
					f.leader.Changed(s.target.String(), byOthers)
					s.Touch()
				}
				f.runFor(time.Minute)
				s.StatefulSet.Annotations[keys.AnnotationResume] = s.annotation(keys.AnnotationHaltID)
				s.Touch()
				if f.runFor(5 * time.Minute); !s.finished() || len(s.warnings) != 1 {
					t.Fatalf("set-up: %s; the Warnings: %q", s.annotation(keys.AnnotationMessage), s.warnings)
				}
				time.Sleep(c.takesOverIn)
				s.newTemplate()
				f.runFor(fleetTick)
				f.leader, f.standby = f.standby, f.leader
				if f.runFor(time.Minute); len(s.warnings) > 1 || !s.finished() {
					t.Errorf("%s; the Warnings: %q", s.annotation(keys.AnnotationMessage), s.warnings[1:])
				}
			})
		})
	}
}

func TestADroppedPauseOutlastsAFunctionThatIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 1)
		defer func() { f.leader.queue.ShutDown(); f.standby.queue.ShutDown() }()
		f.sets = f.sets[:1]
		s := f.sets[0]
		f.runFor(5 * time.Second)
		s.StatefulSet.Annotations[keys.AnnotationPaused] = "true"
		s.newTemplate()
		f.runFor(5 * time.Second)
		maps.DeleteFunc(s.StatefulSet.Annotations, func(key, _ string) bool { return key != keys.AnnotationConfig })
		for range 3 {
			s.Touch()
			f.updateCache(s)
			time.Sleep(24 * time.Hour)
		}
		if f.runFor(time.Minute); s.annotation(keys.AnnotationReason) != "RecordLost" {
			f.fail("the rollout goes on")
		}
	})
}

// The record that the function writes after a loss has the sequence number 1, and so has the one after the next loss.
func TestASecondLossIsToldAlthoughTheCacheHasSkippedIt(t *testing.T) {
	var m memory
	o := roll.Observed{Paused: true, Record: rollout.Record{UID: "set", Seq: 1, Dropped: rollout.Dropped{ID: "first loss"}}}
	o.Set.UID = "set"
	if told := m.update(&appsv1.StatefulSet{}, o); told.ID != "" {
		t.Fatalf("nothing is lost yet: %+v", told)
	}
	o.Paused, o.Record.Dropped = false, rollout.Dropped{}
	if told := m.update(&appsv1.StatefulSet{}, o); !told.Paused {
		t.Errorf("the pause is forgotten: %+v", told)
	}
}
