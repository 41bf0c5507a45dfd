package compat

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

func TestEverySettingIsStillAccepted(t *testing.T) {
	checkNames(t, "settings", "steps.invented=1", func(words []string) error {
		path, config, _ := strings.Cut(words[0], "=")
		for _, key := range slices.Backward(strings.Split(path, ".")) {
			config = "{" + key + ": " + config + "}"
		}
		if _, problem := settings.Configure(fixture.StatefulSet(3), config, nil); problem != nil {
			return problem
		}
		return nil
	})
}

func TestAnnotationsAndLabelsKeepTheirNames(t *testing.T) {
	names := slices.AppendSeq([]string{
		keys.LabelManaged, keys.AnnotationConfig, keys.AnnotationPaused, keys.AnnotationRelease, keys.AnnotationResume,
		keys.AnnotationOverride, keys.AnnotationWave, keys.AnnotationPriority, keys.AnnotationApproved,
		keys.AnnotationStatefulSet, keys.AnnotationRollout, keys.AnnotationHistory, keys.AnnotationEvictionRefused,
		keys.AnnotationOnlyReviewed, keys.AnnotationLastMemberApproved, keys.LabelJob, keys.LabelCronJob,
		keys.AnnotationRevision, keys.AnnotationPod, keys.AnnotationRefusedRevision, keys.AnnotationRefusedDespite,
		keys.AnnotationReplacing, keys.AnnotationWindowWaived,
	}, maps.Keys(stored.StatusAnnotations(rollout.Status{})))
	checkNames(t, "annotationsAndLabels", "etcdroll.dev/invented", isAmong(names...))
}

func TestEveryGateStillExists(t *testing.T) {
	var names []string
	for _, gate := range guard.Gates() {
		names = append(names, string(gate.Gate))
	}
	checkNames(t, "gates", "Invented", isAmong(names...))
}

func TestEveryReasonIsStillExplained(t *testing.T) {
	checkNames(t, "reasons", "Invented", func(words []string) error { return pluginExits("0", "explain", words[0]) })
}

func TestEveryEventTypeIsStillSent(t *testing.T) {
	target, now := events.Target{Namespace: "db", Name: "etcd"}, time.Now()
	sent := []string{
		events.NewDiverged(target, events.Diverged{}, now).Type(),
		events.NewHeld(target, events.Diverged{}, now).Type(),
		events.NewContinue(target, 1, now, now, nil).Type(),
		events.NewResume(target, "etcd-a-1", now).Type(),
	}
	for _, report := range []events.Report{events.Stepped{}, events.Blocked{}, events.Halted{}, events.Converged{}} {
		sent = append(sent, events.NewReport(target, report, now, nil).Type())
	}
	checkNames(t, "eventTypes", "dev.etcdroll.rollout.invented.v1", func(words []string) error {
		_, err := os.Stat(filepath.Join(root, "pkg", "events", "schemas", words[0]+".json"))
		return errors.Join(err, isAmong(sent...)(words))
	})
}
