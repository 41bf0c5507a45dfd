package trigger

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
)

// configMaps is the simulation's one ConfigMap.
type configMaps struct {
	readable          bool
	version           int
	reviews, readings int
}

func (sim *simulation) mayReadConfigMap(context.Context, string, string) (bool, error) {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	sim.configMaps.reviews++
	return sim.configMaps.readable, nil
}

func (sim *simulation) configMapVersion(context.Context, string, string) (string, error) {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	sim.configMaps.readings++
	return fmt.Sprint(sim.configMaps.version), nil
}

func (sim *simulation) withConfigMaps(use func(*configMaps)) {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	use(&sim.configMaps)
}

// eventsDuring lets the time pass, and counts the events about prod/a.
func (sim *simulation) eventsDuring(d time.Duration) int {
	before := len(sim.sendTimes("prod/a"))
	time.Sleep(d)
	return len(sim.sendTimes("prod/a")) - before
}

// withSettings adds prod/a with a ConfigMap.
func (sim *simulation) withSettings(readable bool) {
	sim.withConfigMaps(func(c *configMaps) { c.readable = readable })
	sim.answer = func(events.Request, event.Event) (events.Response, error) {
		return events.Response{Status: http.StatusOK}, nil
	}
	sim.addConverged("prod/a")
	sim.changeByUser("prod/a", func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationConfig] = "roll" })
}

var standstills = map[string]func(*simulation){
	"a window": func(sim *simulation) {
		sim.changeByUser("prod/a", changeTemplate)
		sim.waitForWindow("prod/a", 48*time.Hour)
	},
	"a pause": func(sim *simulation) {
		sim.changeByUser("prod/a", changeTemplate)
		sim.changeByRollFn("prod/a", func(set *appsv1.StatefulSet) {
			setPhaseAndRecord(set, rollout.PhasePaused, `{"uid":"prod/a","seq":2,"target":"template2","gatesPassed":true,"jobs":{"untried":"rehearsals are off"}}`)
			set.Annotations[keys.AnnotationPaused], set.Annotations[keys.AnnotationReason] = "true", string(rollout.ReasonPaused)
			delete(set.Annotations, keys.AnnotationConvergedRevision)
		})
	},
}

func TestChangedSettingsOfAWaitingRolloutCauseOneEventWithinTwoMinutes(t *testing.T) {
	for name, wait := range standstills {
		t.Run(name, func(t *testing.T) {
			inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
				sim.withSettings(true)
				wait(sim)
				time.Sleep(10 * time.Second)
				if n := sim.eventsDuring(20 * time.Minute); n != 0 {
					t.Errorf("%d events without a change", n)
				}
				sim.withConfigMaps(func(c *configMaps) { c.version++ })
				if soon, later := sim.eventsDuring(2*time.Minute), sim.eventsDuring(20*time.Minute); soon != 1 || later != 0 {
					t.Errorf("%d events within two minutes, and %d later", soon, later)
				}
			})
		})
	}
}

func TestSettingsThatChangeBeforeTheFirstReadingAreNotMissed(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.withSettings(true)
		standstills["a window"](sim)
		time.Sleep(3 * time.Second)
		sim.withConfigMaps(func(c *configMaps) { c.version++ })
		if n := sim.eventsDuring(2 * time.Minute); n != 1 {
			t.Errorf("%d events", n)
		}
	})
}

func TestTheEventAboutChangedSettingsIsRepeatedUntilItIsDelivered(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.withSettings(true)
		delivered := make(chan time.Duration, 100)
		sim.answer = func(events.Request, event.Event) (events.Response, error) {
			if since := time.Since(sim.began); since > time.Minute && since < 10*time.Minute {
				return events.Response{}, errors.New("connection refused")
			} else if since > time.Minute {
				delivered <- since
			}
			return events.Response{Status: http.StatusOK}, nil
		}
		standstills["a pause"](sim)
		time.Sleep(2 * time.Minute)
		sim.withConfigMaps(func(c *configMaps) { c.version++ })
		time.Sleep(20 * time.Minute)
		if len(delivered) != 1 {
			t.Errorf("%d events were delivered", len(delivered))
		}
	})
}

func TestSettingsAreReadOnlyWithThePermissionAndDuringAWait(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.withSettings(false)
		time.Sleep(time.Hour)
		sim.changeByUser("prod/a", changeTemplate)
		sim.startRollout("prod/a")
		time.Sleep(time.Hour)
		sim.withConfigMaps(func(c *configMaps) {
			if c.reviews+c.readings > 0 {
				t.Errorf("without a wait: %+v", *c)
			}
		})
		sim.waitForWindow("prod/a", 48*time.Hour)
		time.Sleep(2 * time.Minute)
		sent := sim.eventsDuring(50 * time.Minute)
		sim.withConfigMaps(func(c *configMaps) {
			if sent > 0 || c.readings > 0 || c.reviews > 4 {
				t.Errorf("without the permission: %d events, %+v", sent, *c)
			}
		})
	})
}

func TestTheTriggerAsksForOneConfigMapAndReadsOnlyItsMetadata(t *testing.T) {
	requests := make(chan string, 10)
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch {
		case r.Method == http.MethodPost:
			allowed := strings.Contains(string(body), `{"name":"roll","namespace":"prod","resource":"configmaps","verb":"get"}`)
			writeJSON(w, http.StatusCreated, map[string]any{
				"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview", "status": map[string]any{"allowed": allowed},
			})
		case wantsMetadata(r):
			requests <- r.URL.Path
			writeJSON(w, http.StatusOK, map[string]any{
				"apiVersion": "meta.k8s.io/v1", "kind": "PartialObjectMetadata", "metadata": map[string]any{"resourceVersion": "7"},
			})
		}
	}))
	defer api.Close()
	clients, err := connect(Options{Kubeconfig: writeKubeconfig(t, api.URL)}, NewMetrics())
	if err != nil {
		t.Fatal(err)
	}
	var results []bool
	var settings followedSettings
	for _, name := range []string{"another", "roll", "roll"} {
		isNew, err := settings.reread(t.Context(), &Cache{clients: clients}, "prod", name)
		if err != nil {
			t.Fatal(err)
		}
		results = append(results, isNew)
	}
	if !slices.Equal(results, []bool{false, true, false}) || len(requests) != 2 || <-requests != "/api/v1/namespaces/prod/configmaps/roll" {
		t.Errorf("new: %v, after %d requests", results, len(requests))
	}
}
