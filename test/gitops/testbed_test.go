package gitops

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

const (
	startTimeout   = 90 * time.Second
	rolloutTimeout = 3 * time.Minute
)

// testbed is one etcd StatefulSet in its own namespace.
type testbed struct {
	*testing.T
	ctx        context.Context
	namespace  string
	set        *etcdset.Set
	observer   *observer.Observer
	reportFrom observer.Mark // waitCleanRollout checks what has happened since then
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// quickOptions are for a StatefulSet that etcdroll manages with short timeouts.
func quickOptions() etcdset.Options {
	return etcdset.Options{Config: etcdset.ShortTimeouts(), Release: "v1"}
}

// newTestbed creates a StatefulSet and waits until its members have joined. It does not start
// etcdroll.
func newTestbed(t *testing.T, o etcdset.Options) *testbed {
	t.Helper()
	s := &testbed{T: t, ctx: context.Background()} // every wait has its own timeout
	name, remove, err := shared.Namespace(s.ctx, "gitops")
	must(t, err)
	t.Cleanup(remove)
	s.namespace, o.Namespace, o.MoreArgs = name, name, []string{etcdset.LongElectionTimeout}
	s.set, err = etcdset.Create(s.ctx, shared.Client, o)
	must(t, err)
	s.observer, err = observer.Start(s.ctx, shared.Client, name, s.set.Name)
	must(t, err)
	t.Cleanup(s.observer.Stop)
	s.waitUntil(startTimeout, "not all pods are Ready", observer.View.AllUp)
	must(t, s.observer.UntilMembersHaveJoined(s.ctx, startTimeout))
	s.reportFrom = s.observer.Mark()
	return s
}

func (s *testbed) startEtcdroll() (trigger *product.Part) {
	s.Helper()
	built, err := programs()
	must(s.T, err)
	installation, err := product.Install(s.ctx, shared, built, s.namespace, false)
	must(s.T, err)
	function, err := installation.StartFunction()
	must(s.T, err)
	s.Cleanup(function.Stop)
	trigger, err = installation.StartTrigger(function.URL, "--leader-elect=false")
	must(s.T, err)
	s.Cleanup(trigger.Stop)
	return trigger
}

// startEtcdrollAndWait starts etcdroll and waits until it has marked the StatefulSet as
// converged.
func (s *testbed) startEtcdrollAndWait() (trigger *product.Part) {
	s.Helper()
	trigger = s.startEtcdroll()
	s.waitConverged()
	return trigger
}

func (s *testbed) waitUntil(timeout time.Duration, failure string, condition func(observer.View) bool) {
	s.Helper()
	must(s.T, s.observer.Until(s.ctx, timeout, failure, condition))
}

func (s *testbed) waitConverged() {
	s.Helper()
	s.waitUntil(rolloutTimeout, "not converged", observer.View.Converged)
}

func (s *testbed) waitPhase(phase rollout.Phase) {
	s.Helper()
	s.waitUntil(rolloutTimeout, "the phase is not "+string(phase), func(v observer.View) bool {
		return v.Set.ObservedGeneration == v.Set.Generation && v.Set.Annotations[keys.AnnotationPhase] == string(phase)
	})
}

// waitNewRevision waits until Kubernetes has created a revision of the new template.
func (s *testbed) waitNewRevision() {
	s.Helper()
	s.waitUntil(startTimeout, "there is no new revision", func(v observer.View) bool {
		return v.Set.ObservedGeneration == v.Set.Generation && v.Set.UpdateRevision != v.Set.Annotations[keys.AnnotationConvergedRevision]
	})
}

// startRollout changes the owner's manifest, which must change the pod template.
func (s *testbed) startRollout(change func(*appsv1.StatefulSet)) {
	s.Helper()
	must(s.T, s.set.Apply(s.ctx, change))
	s.waitNewRevision()
}

// waitCleanRollout waits until the rollout has converged, and checks that nothing went wrong.
func (s *testbed) waitCleanRollout() observer.Report {
	s.Helper()
	s.waitConverged()
	r, err := s.observer.Report(s.reportFrom)
	must(s.T, err)
	for _, problem := range r.Problems() {
		s.Error(problem)
	}
	return r
}

// getSet reads the StatefulSet from the API server.
func (s *testbed) getSet() *appsv1.StatefulSet {
	s.Helper()
	set, err := shared.Client.AppsV1().StatefulSets(s.namespace).Get(s.ctx, s.set.Name, metav1.GetOptions{})
	must(s.T, err)
	return set
}

// forceApply applies a manifest as GitOps tools do: server-side, and with force.
func (s *testbed) forceApply(ctx context.Context, fieldManager string, manifest map[string]any) error {
	delete(manifest, "status")
	body, err := json.Marshal(manifest)
	if err != nil {
		return err
	}
	_, err = shared.Client.AppsV1().StatefulSets(s.namespace).Patch(ctx, s.set.Name, types.ApplyPatchType, body,
		metav1.PatchOptions{FieldManager: fieldManager, Force: new(true)})
	if err != nil {
		return fmt.Errorf("apply as %s: %w", fieldManager, err)
	}
	return nil
}

func toMap(t *testing.T, set *appsv1.StatefulSet) map[string]any {
	t.Helper()
	m, err := runtime.DefaultUnstructuredConverter.ToUnstructured(set)
	must(t, err)
	return m
}
