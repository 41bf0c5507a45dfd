package compat

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/pkg/trigger"
)

// oneSet is a trigger.Store with one StatefulSet.
type oneSet struct {
	set      *appsv1.StatefulSet
	observed roll.Observed
}

func (s oneSet) Observe(string, time.Time) (*appsv1.StatefulSet, roll.Observed, bool) {
	return s.set, s.observed, true
}

func TestTheTriggerKeepsItsMetrics(t *testing.T) {
	// Some metrics exist only while they have something to report.
	set, observed := readState(t, "c3e97f3", "rolling-cooldown")
	observed.Status.Phase, observed.Status.Unauthenticated = rollout.PhaseBlocked, true
	observed.Record.BlockedBy, observed.Record.UnplannedElections = []string{"PodsReady"}, 1
	observed.Record.Unguarded = []rollout.UnguardedRestart{{At: observed.Now}}
	metrics := trigger.NewMetrics()
	running := trigger.New(oneSet{set, observed}, nil, trigger.Options{}, &trigger.Health{}, metrics, slog.New(slog.DiscardHandler))
	running.Changed(set.Namespace+"/"+set.Name, false)
	metrics.Sent(events.TypeDiverged, "accepted", time.Second)
	metrics.Replied(events.TypeContinue)
	metrics.DeadLetter(events.TypeContinue)
	families, err := metrics.Registry.Gather()
	must(t, err)

	checkNames(t, "metrics", "etcdroll_leading gauge invented", func(words []string) error {
		at := slices.IndexFunc(families, func(f *dto.MetricFamily) bool { return f.GetName() == words[0] })
		if at < 0 {
			return errors.New("it is not exported")
		}
		if kind := families[at].GetType().String(); !strings.EqualFold(kind, words[1]) {
			return fmt.Errorf("it is a %s", kind)
		}
		for _, label := range words[2:] {
			if !slices.ContainsFunc(families[at].GetMetric()[0].GetLabel(), func(l *dto.LabelPair) bool { return l.GetName() == label }) {
				return fmt.Errorf("it has no label %s", label)
			}
		}
		return nil
	})
}
