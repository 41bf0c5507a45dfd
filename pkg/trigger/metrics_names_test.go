package trigger

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

func TestEachStatefulSetHasAStateAndASequenceNumber(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.addConverged(etcdSet)
		if metricValue(t, sim.Metrics.Registry, "etcdroll_set_state", "idle") != 1 {
			t.Error("a converged StatefulSet is not idle")
		}
		sim.changeByUser(etcdSet, changeTemplate)
		sim.startRollout(etcdSet)
		if metricValue(t, sim.Metrics.Registry, "etcdroll_set_state", "active") != 1 || metricValue(t, sim.Metrics.Registry, "etcdroll_set_seq") != 1 {
			t.Error("a rollout is not active with the sequence number 1")
		}
	})
}

func TestOnlyAnAcceptedListOrWatchCountsAsASync(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/api/v1/pods" {
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	defer api.Close()
	metrics, began := NewMetrics(), time.Now().Unix()
	client := http.Client{Transport: syncRecorder{api.Client().Transport, metrics.lastSync}}
	for _, path := range []string{"/api/v1/pods", "/apis/apps/v1/namespaces/db/statefulsets?watch=true"} {
		response, err := client.Get(api.URL + path)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
	}
	const name = "etcdroll_informer_last_sync_timestamp_seconds"
	if sets, pods := metricValue(t, metrics.Registry, name, "statefulsets"), metricValue(t, metrics.Registry, name, "pods"); sets < float64(began) || pods != noSuchMetric {
		t.Errorf("statefulsets: %v, pods: %v", sets, pods)
	}
}
