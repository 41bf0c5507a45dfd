package e2e

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

var getOptions metav1.GetOptions

// installRights creates the ServiceAccounts of etcdroll's trigger and function, with the rights of
// config/rbac. It starts no program.
func (s *testbed) installRights() *product.Installation {
	s.Helper()
	return s.install(overlay.WithoutPodDelete)
}

// installRightsWithPodDelete also gives the function the right to delete pods, which etcdroll uses
// if a bad template has broken a pod.
func (s *testbed) installRightsWithPodDelete() *product.Installation {
	s.Helper()
	return s.install(overlay.WithPodDelete)
}

// rightsToRepair are the rights with which the function gives a broken pod the new template.
func (s *testbed) rightsToRepair() overlay.Overlay {
	o := overlay.Rights(s.namespace, overlay.WithoutPodDelete, s.secrets...)
	o.Components = append(o.Components, "repair-pods")
	return o
}

func (s *testbed) installRightsToRepair() *product.Installation {
	s.Helper()
	built, err := programs()
	s.must(err)
	s.Cleanup(func() { // the policy of the component does not end with the namespace
		_, err := shared.Kubectl(s.ctx, nil, "delete", "--ignore-not-found",
			"validatingadmissionpolicies,validatingadmissionpolicybindings", "etcdroll-repair-pods-"+s.namespace)
		if err != nil {
			s.Error(err)
		}
	})
	installation, err := product.InstallOverlay(s.ctx, shared, built, s.rightsToRepair())
	s.must(err)
	return installation
}

func (s *testbed) install(podDelete bool) *product.Installation {
	s.Helper()
	built, err := programs()
	s.must(err)
	installation, err := product.Install(s.ctx, shared, built, s.namespace, podDelete, s.secrets...)
	s.must(err)
	return installation
}

// startEtcdroll starts etcdroll's two programs. The trigger watches the StatefulSet and sends
// events. The function handles them, and makes one step of the rollout for each.
func (s *testbed) startEtcdroll() (trigger, function *product.Part) {
	s.Helper()
	return s.startPrograms(s.installRights())
}

func (s *testbed) startPrograms(installation *product.Installation) (trigger, function *product.Part) {
	s.Helper()
	function = s.mustStart(installation.StartFunction())
	trigger = s.mustStart(installation.StartTrigger(function.URL, "--leader-elect=false"))
	return trigger, function
}

// mustStart fails the test if the program did not start. The program ends with the test.
func (s *testbed) mustStart(p *product.Part, err error) *product.Part {
	s.Helper()
	s.must(err)
	s.Cleanup(func() {
		p.Stop()
		if s.Failed() {
			s.Logf("log of this program: %s", p.Log())
		}
	})
	return p
}

// waitConverged waits until etcdroll has marked the StatefulSet as converged. It returns
// the report of the rollout.
func (s *testbed) waitConverged() observer.Report {
	s.Helper()
	s.must(s.observer.Until(s.ctx, rolloutTimeout, "the rollout has not converged", observer.View.Converged))
	return s.report()
}

// checkSafe checks what must be true for every rollout, even for one that was disturbed:
// each election was planned, no leader was taken down, at most one member was down, and etcdroll
// never allowed Kubernetes to replace more than one pod before it locked the StatefulSet again.
func checkSafe(t *testing.T, r observer.Report) {
	t.Helper()
	for _, problem := range r.Problems() {
		t.Error(problem)
	}
	if got := int(r.LastTerm - r.FirstTerm); got != r.Planned+r.Unplanned {
		t.Errorf("the term rose by %d, but there were %d leader moves and %d unplanned elections", got, r.Planned, r.Unplanned)
	}
	for _, early := range r.MarkedTooEarly {
		t.Errorf("marked converged too early: %s", early)
	}
	for _, u := range r.Unlocks {
		if len(u.Replaced) > 1 || u.Replaceable > 1 {
			t.Errorf("Kubernetes could replace %d pods and replaced %v before the StatefulSet was locked again: %+v", u.Replaceable, u.Replaced, u)
		}
	}
}

// checkEachPodReplacedOnce checks that each pod was replaced exactly once, starting with
// the highest index. The StatefulSet must be locked before, between and after.
func checkEachPodReplacedOnce(t *testing.T, r observer.Report) {
	t.Helper()
	replicas := r.Final.Set.Replicas
	locked := replicas // the partition, so that Kubernetes replaces no pod
	want := []int{locked}
	for i := replicas - 1; i >= 0; i-- {
		want = append(want, i, locked)
		if r.Deletions[i] != 1 {
			t.Errorf("pod %d was deleted %d times, want once", i, r.Deletions[i])
		}
	}
	if !slices.Equal(r.Partitions, want) {
		t.Errorf("the partition had the values %v, want %v", r.Partitions, want)
	}
}

// checkConverged checks that the StatefulSet is converged and locked, and that no
// annotation of a halt is left.
func checkConverged(t *testing.T, r observer.Report) {
	t.Helper()
	if !r.Final.Converged() {
		t.Errorf("not converged and locked: %s", r.Final)
	}
	for _, key := range []string{"halted-revision", "halt-id"} {
		if value, ok := r.Final.Set.Annotations["etcdroll.dev/"+key]; ok && value != "" {
			t.Errorf("annotation %s is left: %q", key, value)
		}
	}
}

// waitNewRevision waits until Kubernetes has made a new revision from the last change of
// the template. Before that, the StatefulSet still looks converged.
func (s *testbed) waitNewRevision() {
	s.Helper()
	s.must(s.observer.Until(s.ctx, startTimeout, "Kubernetes has not processed the new template", func(v observer.View) bool {
		return v.Set.ObservedGeneration >= s.set.EditedGeneration && v.Set.UpdateRevision != v.Set.Annotations[keys.AnnotationConvergedRevision]
	}))
}

func (s *testbed) logRollout(r observer.Report) {
	writes := s.writer.Stats(r.From)
	s.Logf("%d steps in %s, %d moves, %d unplanned elections, longest write gap %s, %d failed writes",
		r.Steps, r.To.Sub(r.From).Round(100*time.Millisecond), r.Planned, r.Unplanned, writes.LongestPause.Took.Round(time.Millisecond), writes.Failed)
}
