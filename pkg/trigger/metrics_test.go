package trigger

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
)

// noSuchMetric is the result of metricValue if no metric has these labels.
const noSuchMetric = -1

// metricValue returns the value of the metric that has all these labels.
func metricValue(t *testing.T, from prometheus.Gatherer, name string, labels ...string) float64 {
	t.Helper()
	families, err := from.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		for _, m := range family.GetMetric() {
			if family.GetName() == name && hasLabels(m, labels) { // m has only one of these values; the others are 0
				return m.GetGauge().GetValue() + m.GetCounter().GetValue() + float64(m.GetHistogram().GetSampleCount())
			}
		}
	}
	return noSuchMetric
}

// hasLabels reports whether the metric has a label with each of these values.
func hasLabels(m *dto.Metric, values []string) bool {
	for _, value := range values {
		if !slices.ContainsFunc(m.GetLabel(), func(label *dto.LabelPair) bool { return label.GetValue() == value }) {
			return false
		}
	}
	return true
}

func TestMetricsShowWhatEachStatefulSetIsDoing(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		sim.answer = func(events.Request, event.Event) (events.Response, error) {
			return events.Response{}, errConnectionRefused
		}
		for _, key := range []string{etcdSet, "prod/blocked", "prod/strange", "prod/idle", "prod/unapproved"} {
			sim.addConverged(key)
		}
		sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) {
			changeTemplate(set)
			setPhaseAndRecord(set, rollout.PhaseHalted, `{"uid":"prod/etcd","seq":7,"target":"template2","unplannedElections":1,"unguarded":[{"index":2,"at":"1970-01-01T00:01:00Z"}],"moves":2}`)
			set.Annotations[keys.AnnotationHaltID], set.Annotations[keys.AnnotationHaltedRevision] = "template2-7", "template2"
			set.Annotations[keys.AnnotationReason] = "PodBroken"
			*set.Spec.UpdateStrategy.RollingUpdate.Partition = 2
		})
		sim.changeByUser("prod/blocked", func(set *appsv1.StatefulSet) {
			changeTemplate(set)
			setPhaseAndRecord(set, rollout.PhaseBlocked, `{"uid":"prod/blocked","seq":3,"target":"template2","blockedBy":["CaughtUp","ReadyLongEnough"]}`)
		})
		sim.changeByUser("prod/unapproved", func(set *appsv1.StatefulSet) {
			changeTemplate(set)
			setPhaseAndRecord(set, rollout.PhasePaused, `{"uid":"prod/unapproved","seq":3,"target":"template2"}`)
			set.Annotations[keys.AnnotationApproved], set.Annotations[keys.AnnotationReason] = "none", string(rollout.ReasonNotApproved)
		})
		sim.changeByUser("prod/strange", func(set *appsv1.StatefulSet) { setPhaseAndRecord(set, "not a phase\n", `{}`) })
		time.Sleep(90 * time.Second)
		synctest.Wait()
		for _, c := range []struct {
			name   string
			labels []string
			want   float64
		}{
			{"etcdroll_set_phase", []string{"etcd", string(rollout.PhaseHalted)}, 1},
			{"etcdroll_set_phase", []string{"idle", string(rollout.PhaseConverged)}, 1},
			{"etcdroll_set_phase", []string{"strange", "Other"}, 1},
			{"etcdroll_set_outdated_pods", []string{"etcd"}, 3},
			{"etcdroll_set_outdated_pods", []string{"idle"}, noSuchMetric},
			{"etcdroll_set_open_seconds", []string{"etcd"}, 90},
			{"etcdroll_set_open_seconds", []string{"blocked"}, 0},
			{"etcdroll_set_diverged_seconds", []string{"blocked"}, 90},
			{"etcdroll_set_halted", []string{"etcd"}, 1},
			{"etcdroll_set_blocked", []string{"blocked"}, 1},
			{"etcdroll_set_waiting", []string{"blocked"}, 0},
			{"etcdroll_set_waiting", []string{"unapproved"}, 1},
			{"etcdroll_set_unplanned_elections", []string{"etcd"}, 1},
			{"etcdroll_set_unguarded_restart_timestamp_seconds", []string{"etcd"}, 60},
			{"etcdroll_set_unguarded_restart_timestamp_seconds", []string{"idle"}, noSuchMetric},
			{"etcdroll_set_leader_moves", []string{"etcd"}, 2},
			{"etcdroll_set_reason", []string{"etcd", "PodBroken"}, 1},
			{"etcdroll_set_blocked_gate", []string{"blocked", "CaughtUp"}, 1},
			{"etcdroll_set_blocked_gate", []string{"etcd"}, noSuchMetric},
			{"etcdroll_set_last_progress_timestamp_seconds", []string{"etcd"}, float64(sim.began.Unix())},
			{"etcdroll_events_sent_total", []string{"diverged", events.ResultFailed}, float64(len(sim.sent))},
			{"etcdroll_delivery_seconds", nil, float64(len(sim.sent))},
		} {
			if got := metricValue(t, sim.Metrics.Registry, c.name, c.labels...); got != c.want {
				t.Errorf("%s%v is %v, want %v", c.name, c.labels, got, c.want)
			}
		}
	})
}

// A response can contain an event of any type, and each new value of a label costs memory.
func TestMetricsNameOnlyKnownEventTypes(t *testing.T) {
	for eventType, want := range map[string]string{
		events.TypeDiverged: "diverged", events.TypeContinue: "continue", events.TypeConverged: "converged",
		"com.example.x": "other", "dev.etcdroll.rollout.invented.v1": "other", "": "other",
	} {
		if got := shortType(eventType); got != want {
			t.Errorf("%q is shown as %q, want %q", eventType, got, want)
		}
	}
}
