package config

import (
	"maps"
	"strconv"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

func startRolloutWith(t *testing.T, p *product.Installation, settings map[string]any) {
	config := etcdset.ShortTimeouts()
	maps.Copy(config, settings)
	must(t, manageOneMember(t, p, config, nil).Edit(t.Context(), etcdset.WithEnv("ROLLOUT", "1")))
}

// checkRehearsalIsRefused checks that a rollout is blocked, and names the right and the chart's value.
func checkRehearsalIsRefused(t *testing.T, p *product.Installation, r right) {
	startRolloutWith(t, p, map[string]any{"rehearse": true})
	waitForMessage(t, p, "JobRefused", "jobs: true", "cannot "+r.verb, strconv.Quote(r.resource))
}

// The right to read a CronJob comes from another value of the chart, which lists each by name.
func checkHookIsRefused(t *testing.T, p *product.Installation, _ right) {
	startRolloutWith(t, p, map[string]any{"hooks": map[string]any{"before": "etcd-snapshot"}})
	waitForMessage(t, p, "JobRefused", "may not read the CronJob", "add etcd-snapshot to cronJobs")
}

// checkJobIsLeft checks that a Job which etcdroll cannot delete is named in the log.
func checkJobIsLeft(t *testing.T, p *product.Installation, r right) {
	config := etcdset.ShortTimeouts()
	config["rehearse"], config["allowDowntime"] = true, true
	set, err := etcdset.Create(t.Context(), shared.Client, etcdset.Options{Namespace: p.Namespace, Replicas: 1, Config: config})
	must(t, err)
	function := startManaging(t, p)
	must(t, set.Edit(t.Context(), etcdset.WithEnv("ROLLOUT", "1")))
	eventually(t, "the log does not name the right", func() bool { return lineAbout(read(t, function.Log()), r) != "" })
}

// checkNoPodIsDeleted checks that a rollout is blocked before its first pod, and names the right.
func checkNoPodIsDeleted(t *testing.T, p *product.Installation, r right) {
	startRolloutWith(t, p, nil)
	eventually(t, "the rollout is not blocked for the right", func() bool {
		written := annotations(t, p)
		return written[keys.AnnotationPhase] == string(rollout.PhaseBlocked) && containsAll(written[keys.AnnotationMessage], r.resource)
	})
	set, err := shared.Client.AppsV1().StatefulSets(p.Namespace).Get(t.Context(), "etcd", metav1.GetOptions{})
	must(t, err)
	if set.Status.UpdatedReplicas > 0 || set.Status.ReadyReplicas == 0 {
		t.Errorf("the pod was deleted: %+v", set.Status)
	}
}
