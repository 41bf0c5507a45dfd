package e2e

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// A pipeline deploys with kubectl replace, and runs again during a pause and during a halt. No lock policy is installed.
func TestAReplaceEndsNeitherAPauseNorAHalt(t *testing.T) {
	t.Parallel()
	o := quickOptions()
	o.Config["readyTimeoutSeconds"] = 20
	s := newTestbed(t, o)
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	p := s.newPerson()
	replace := func(change func(*appsv1.StatefulSet)) {
		p.edits(func(set *appsv1.StatefulSet) {
			change(set)
			set.Spec.UpdateStrategy.RollingUpdate = &appsv1.RollingUpdateStatefulSetStrategy{Partition: set.Spec.Replicas}
		})
		p.types("for try in 1 2 3; do kubectl replace -f statefulset.yaml && break; done") // the status may change meanwhile
	}
	// This reads from the API server, because the observer may still show the halt from before the replace.
	haltedBy := func(reason rollout.Reason) {
		p.waitUntil(rolloutTimeout, "no halt because of "+string(reason), func() bool {
			set, err := shared.Client.AppsV1().StatefulSets(p.namespace).Get(p.ctx, p.set.Name, getOptions)
			p.must(err)
			return set.Annotations[keys.AnnotationHaltID] != "" && set.Annotations[keys.AnnotationReason] == string(reason)
		})
	}
	hasBrokenPods := func(want int) {
		images := p.types("kubectl get pods -o jsonpath='{.items[*].spec.containers[0].image}'")
		if strings.Count(images, "etcd-missing") != want {
			t.Fatalf("want %d pods with the broken template: %s", want, images)
		}
	}
	broken := etcdset.Template(etcdset.ToImage("quay.io/coreos/etcd-missing:v3.6.16"))

	p.plugin("pause", "etcd")
	p.waitFor("no pause", func(v observer.View) bool { return v.Set.Annotations[keys.AnnotationPaused] != "" })
	replace(broken)
	haltedBy(rollout.ReasonRecordLost)
	hasBrokenPods(0)

	p.plugin("resume", "etcd")
	haltedBy(rollout.ReasonPodBroken)
	replace(broken)
	haltedBy(rollout.ReasonPodBroken)
	if out, err := p.tries("kubectl etcdroll wait etcd --timeout=30s"); err == nil || !strings.Contains(out, "etcd-2") {
		t.Errorf("wait: %v: %s", err, out)
	}
	p.waitUntil(startTimeout, "the three halts have not caused three Warnings", func() bool {
		return len(strings.Fields(p.types("kubectl get events --field-selector type=Warning,reason=Halted -o name"))) >= 3
	})
	hasBrokenPods(1)
}
