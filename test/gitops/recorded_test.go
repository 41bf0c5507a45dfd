package gitops

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// The recipes must tell these states of a StatefulSet apart. The module in engines tests the
// recipes with the files in testdata, and this test checks that the files are still true.
func TestRecordedStates(t *testing.T) {
	t.Run("managed", func(t *testing.T) {
		t.Parallel()
		s := newTestbed(t, quickOptions())
		s.checkRecorded("unmarked")
		s.startEtcdrollAndWait()
		s.checkRecorded("converged")
		s.annotate(keys.AnnotationPaused + "=true")
		s.startRollout(etcdset.Template(etcdset.WithEnv("GENERATION", "2")))
		s.waitPhase(rollout.PhasePaused)
		s.checkRecorded("paused")
		s.startRollout(etcdset.Template(etcdset.ToVersion("3.5.35"))) // etcd does not allow this downgrade yet
		s.annotate(keys.AnnotationPaused + "-")
		s.waitPhase(rollout.PhaseBlocked)
		s.checkRecorded("blocked")
		s.startRollout(func(set *appsv1.StatefulSet) {
			etcdset.Template(etcdset.ToVersion("3.7.3"))(set)
			set.Annotations[keys.AnnotationRelease] = "v2"
		})
		s.waitUntil(rolloutTimeout, "the second member has not been replaced", func(v observer.View) bool {
			return v.Pods[1].Revision == v.Set.UpdateRevision && v.Pods[1].Ready && v.Set.Annotations[keys.AnnotationPhase] == string(rollout.PhaseRolling)
		})
		s.checkRecorded("rolling")
		s.waitConverged()
		s.checkRecorded("converged-again")
	})
	t.Run("halted", func(t *testing.T) {
		t.Parallel()
		o := quickOptions()
		o.Config["readyTimeoutSeconds"] = 10
		s := newTestbed(t, o)
		s.startEtcdrollAndWait()
		s.startRollout(etcdset.Template(etcdset.ToImage("registry.local/etcd:v3.6.99")))
		s.waitPhase(rollout.PhaseHalted)
		s.checkRecorded("halted")
	})
	t.Run("unmanaged", func(t *testing.T) {
		t.Parallel()
		s := newTestbed(t, etcdset.Options{Native: true})
		// Kubernetes updates the status some time after the pods are Ready.
		s.waitUntil(startTimeout, "the status does not count all pods", func(observer.View) bool { return s.getSet().Status.ReadyReplicas == 3 })
		s.checkRecorded("unmanaged-idle")
		must(t, s.set.Edit(s.ctx, etcdset.ToImage("registry.local/etcd:v3.6.99")))
		s.waitUntil(rolloutTimeout, "the native rolling update has not begun", func(v observer.View) bool {
			return v.Set.ObservedGeneration == v.Set.Generation && v.Pods[2].Revision == v.Set.UpdateRevision && !v.Pods[2].Ready
		})
		s.checkRecorded("unmanaged-rolling")
	})
}

// checkRecorded checks that the file in testdata still describes the StatefulSet. With the flag
// -record, it writes the file instead.
func (s *testbed) checkRecorded(name string) {
	s.Helper()
	set := s.getSet()
	file := filepath.Join("testdata", name+".yaml")
	if *record {
		set.APIVersion, set.Kind, set.ManagedFields = "apps/v1", "StatefulSet", nil
		set.Spec.Template.Spec.Containers[0].Args = nil // long, and no recipe reads them
		text, err := yaml.Marshal(set)
		must(s.T, err)
		must(s.T, os.WriteFile(file, []byte("# Recorded by TestRecordedStates.\n"+strings.ReplaceAll(string(text), s.namespace, "etcd")), 0o644))
		return
	}
	text, err := os.ReadFile(file)
	must(s.T, err)
	var recorded appsv1.StatefulSet
	must(s.T, yaml.UnmarshalStrict(text, &recorded))
	if want, got := summary(&recorded), summary(set); got != want {
		s.Errorf("%s was recorded as\n%s\nand is now\n%s\n", name, want, got)
	}
}

// summary describes what the recipes read, without values that differ each time.
func summary(set *appsv1.StatefulSet) string {
	a, status := set.Annotations, set.Status
	reason := a[keys.AnnotationReason]
	if a[keys.AnnotationPhase] == string(rollout.PhaseRolling) {
		reason = "" // it changes with every step
	}
	return fmt.Sprintf("phase %q reason %q managed %q halted here %t converged here %t token %t promoted %t observed %t",
		a[keys.AnnotationPhase], reason, set.Labels[keys.LabelManaged],
		a[keys.AnnotationHaltedRevision] == status.UpdateRevision, a[keys.AnnotationConvergedRevision] == status.UpdateRevision,
		a[keys.AnnotationRelease] == a[keys.AnnotationConverged], status.CurrentRevision == status.UpdateRevision,
		status.ObservedGeneration == set.Generation)
}

// annotate sets an annotation with KEY=VALUE, or removes it with KEY-.
func (s *testbed) annotate(change string) {
	s.Helper()
	_, err := shared.Kubectl(s.ctx, nil, "-n", s.namespace, "annotate", "statefulset", s.set.Name, change, "--overwrite")
	must(s.T, err)
}
