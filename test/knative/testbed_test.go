package knative

import (
	"context"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
	"github.com/etcdroll/etcdroll/test/knative/ingress"
)

const (
	startTimeout   = 2 * time.Minute
	rolloutTimeout = 3 * time.Minute
)

// testbed is a namespace with etcdroll and one etcd StatefulSet.
type testbed struct {
	*testing.T
	ctx       context.Context
	namespace string
	set       *etcdset.Set
	observer  *observer.Observer
	writer    *writer.Writer

	// When the current rollout began.
	reportFrom observer.Mark
	since      time.Time
}

// newTestbed installs a folder of config/ without changes, and creates the StatefulSet.
func newTestbed(t *testing.T, folder string) *testbed {
	t.Helper()
	s := newNamespace(t)
	s.install(folder)
	s.createSet()
	return s
}

// install applies a folder of config/.
func (s *testbed) install(folder string, components ...string) {
	s.Helper()
	must(s.T, overlay.Apply(s.ctx, shared, overlay.Overlay{Namespace: s.namespace, Resources: []string{folder}, Components: components}))
	s.waitReady(folder)
}

// waitReady waits until all parts of etcdroll are ready.
func (s *testbed) waitReady(folder string) {
	s.Helper()
	s.kubectl("rollout", "status", "deployment/etcdroll-trigger", "--timeout=2m")
	parts := []string{"services.serving.knative.dev/etcdroll-roll-fn"}
	if folder == "broker" {
		parts = append(parts, "broker/etcdroll", "trigger/etcdroll-diverged", "trigger/etcdroll-held", "trigger/etcdroll-continue", "trigger/etcdroll-resume")
	}
	s.kubectl(append([]string{"wait", "--for=condition=Ready", "--timeout=2m"}, parts...)...)
}

// kubectl runs in the namespace of the testbed.
func (s *testbed) kubectl(args ...string) string {
	s.Helper()
	out, err := shared.Kubectl(s.ctx, nil, append([]string{"--namespace=" + s.namespace}, args...)...)
	must(s.T, err)
	return string(out)
}

func (s *testbed) waitConverged() {
	s.Helper()
	must(s.T, s.observer.Until(s.ctx, rolloutTimeout, "not converged", observer.View.Converged))
}

// startRollout changes the pod template. The checks of this rollout begin here.
func (s *testbed) startRollout(change func(*corev1.PodTemplateSpec)) {
	s.Helper()
	s.reportFrom, s.since = s.observer.Mark(), time.Now()
	must(s.T, s.set.Apply(s.ctx, etcdset.Template(change)))
	must(s.T, s.observer.Until(s.ctx, startTimeout, "there is no new revision", func(v observer.View) bool {
		return v.Set.ObservedGeneration == v.Set.Generation && v.Set.UpdateRevision != v.Set.Annotations[keys.AnnotationConvergedRevision]
	}))
}

// waitCleanRollout waits until the rollout has converged. It checks that nothing went wrong, and that
// each pod was replaced once, by a step of its own.
func (s *testbed) waitCleanRollout() observer.Report {
	s.Helper()
	s.waitConverged()
	r := s.checkReport()
	if want := []int{3, 2, 3, 1, 3, 0, 3}; !slices.Equal(r.Partitions, want) {
		s.Errorf("partitions %v, want %v", r.Partitions, want)
	}
	return r
}

func (s *testbed) checkReport() observer.Report {
	s.Helper()
	r, err := s.observer.Report(s.reportFrom)
	must(s.T, err)
	for _, problem := range r.Problems() {
		s.Error(problem)
	}
	for i := range r.Final.Set.Replicas {
		if r.Deletions[i] != 1 {
			s.Errorf("pod %d was deleted %d times, want once", i, r.Deletions[i])
		}
	}
	writes, requests := s.writer.Stats(r.From), s.requests()
	s.Logf("%s: %d steps, %d leader moves, longest write gap %s, %d failed writes, %d events (%d from the function itself)",
		r.To.Sub(r.From).Round(100*time.Millisecond), r.Steps, r.Planned, writes.LongestPause.Took.Round(time.Millisecond), writes.Failed,
		len(requests), len(ofType(requests, events.TypeContinue)))
	return r
}

// requests returns the requests to the function since the rollout began.
func (s *testbed) requests() []ingress.Request {
	if toFn == nil { // no test has needed Knative so far
		return nil
	}
	return toFn.Requests(s.namespace, s.since)
}

func ofType(requests []ingress.Request, eventType string) []ingress.Request {
	return slices.DeleteFunc(slices.Clone(requests), func(r ingress.Request) bool { return r.Type != eventType })
}
