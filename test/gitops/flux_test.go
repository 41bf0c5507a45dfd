package gitops

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// startFlux applies the manifest again and again, as Flux does, until the test calls stop.
func (s *testbed) startFlux(interval time.Duration, manifest *appsv1.StatefulSet) (stop func() (timesApplied int)) {
	s.Helper()
	ctx, cancel := context.WithCancel(s.ctx)
	object := toMap(s.T, manifest)
	timesApplied, done := 0, sync.WaitGroup{}
	done.Go(func() {
		for ; ctx.Err() == nil; timesApplied++ {
			if err := s.forceApply(ctx, "kustomize-controller", object); err != nil && ctx.Err() == nil {
				s.Error(err)
			}
			select {
			case <-ctx.Done():
			case <-time.After(interval):
			}
		}
	})
	stop = func() int { cancel(); done.Wait(); return timesApplied }
	s.Cleanup(func() { stop() })
	return stop
}

// manifestInGit returns the StatefulSet without what Kubernetes and etcdroll have added.
func (s *testbed) manifestInGit(change func(*appsv1.StatefulSet)) *appsv1.StatefulSet {
	s.Helper()
	set := s.getSet()
	set.APIVersion, set.Kind = "apps/v1", "StatefulSet"
	set.ManagedFields, set.UID, set.ResourceVersion, set.Generation, set.CreationTimestamp = nil, "", "", 0, metav1.Time{}
	maps.DeleteFunc(set.Annotations, func(key, _ string) bool { return key != keys.AnnotationConfig && key != keys.AnnotationRelease })
	change(set)
	return set
}

// The manifest in Git has no partition, as the documents recommend before Flux 2.9. So Flux does not disturb
// the rollout, even if it applies the manifest every second.
// Case GO-01 in test/checks/cases.
func TestFluxReappliesWithoutPartition(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	s.startEtcdrollAndWait()
	manifest := s.manifestInGit(func(set *appsv1.StatefulSet) {
		set.Spec.UpdateStrategy.RollingUpdate = nil
		etcdset.ToVersion("3.7.3")(&set.Spec.Template)
	})
	s.reportFrom = s.observer.Mark()
	stop := s.startFlux(time.Second, manifest)
	s.waitNewRevision()
	r := s.waitCleanRollout()
	if n := stop(); n < 5 {
		t.Errorf("Flux applied the manifest only %d times", n)
	}
	if want := map[int]int{0: 1, 1: 1, 2: 1}; !maps.Equal(r.Deletions, want) {
		t.Errorf("deletions by index %v, want %v", r.Deletions, want)
	}
}

// Git has the partition, and Flux does not ignore it. So Flux locks the set again every
// 3 seconds, even while a pod is being replaced. Some pods may need several attempts. After
// three failed attempts, the rollout halts and names kustomize-controller. The test then stops
// Flux and resumes the rollout.
// Case GO-01 in test/checks/cases.
func TestFluxPutsPartitionBackEveryFewSeconds(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	s.startEtcdrollAndWait()
	manifest := s.manifestInGit(func(set *appsv1.StatefulSet) { etcdset.ToVersion("3.7.3")(&set.Spec.Template) })
	s.reportFrom = s.observer.Mark()
	stop := s.startFlux(3*time.Second, manifest)
	s.waitNewRevision()
	haltID := ""
	s.waitUntil(rolloutTimeout, "neither converged nor halted", func(v observer.View) bool {
		if v.Set.Annotations[keys.AnnotationReason] == string(rollout.ReasonPartitionContention) {
			haltID = v.Set.Annotations[keys.AnnotationHaltID]
		}
		return haltID != "" || v.AllUpdated() && v.AllUp() && v.Set.MarkedConverged() && v.Set.Locked()
	})
	if n := stop(); n < 3 {
		t.Errorf("Flux applied the manifest only %d times", n)
	}
	maxDeletions := 3
	if haltID != "" {
		s.checkMessageNames("kustomize-controller")
		s.resume(haltID)
		maxDeletions++
	}
	r := s.waitCleanRollout()
	for index, n := range r.Deletions {
		if n > maxDeletions {
			t.Errorf("pod %d was deleted %d times, at most %d are allowed", index, n, maxDeletions)
		}
	}
	t.Logf("deletions by index %v, partitions %v, halt %q", r.Deletions, r.Partitions, haltID)
}

func (s *testbed) checkMessageNames(tool string) {
	s.Helper()
	if message := s.getSet().Annotations[keys.AnnotationMessage]; !strings.Contains(message, tool) {
		s.Errorf("the message does not name %s: %q", tool, message)
	}
}

func (s *testbed) resume(haltID string) {
	s.Helper()
	patch := fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, keys.AnnotationResume, haltID)
	_, err := shared.Client.AppsV1().StatefulSets(s.namespace).Patch(s.ctx, s.set.Name, types.MergePatchType, []byte(patch), metav1.PatchOptions{})
	must(s.T, err)
}
