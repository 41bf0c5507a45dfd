// Package engines tests the recipes of config/gitops with the libraries that the GitOps tools use: Lua
// for Argo CD, CEL for Flux, and the template engine of Helm.
package engines

import (
	"fmt"
	"testing"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// state is a state of a StatefulSet, and how the tools must understand it.
type state struct {
	name string
	set  *unstructured.Unstructured
	argo string
	flux status.Status
}

// otherStates returns recorded states with one change each.
func otherStates(t *testing.T) []state {
	sets := recordedSets(t)
	v := func(name, recorded string, argo string, flux status.Status, change func(*unstructured.Unstructured)) state {
		set := sets[recorded].DeepCopy()
		change(set)
		return state{name, set, argo, flux}
	}
	return []state{
		v("halted with an older template", "halted", "Progressing", status.InProgressStatus, setRevision("etcd-other")),
		v("halted, with a resume of this halt", "halted", "Progressing", status.InProgressStatus, func(set *unstructured.Unstructured) {
			setAnnotation("etcdroll.dev/resume", set.GetAnnotations()["etcdroll.dev/halt-id"])(set)
		}),
		v("halted, with a resume of another halt", "halted", "Degraded", status.FailedStatus, setAnnotation("etcdroll.dev/resume", "other")),
		v("refused", "blocked", "Degraded", status.FailedStatus, refused()),
		v("refused under a pause", "blocked", "Degraded", status.FailedStatus, refused(setAnnotation("etcdroll.dev/phase", "Paused"))),
		v("refused with an older template", "blocked", "Progressing", status.InProgressStatus, refused(setRevision("etcd-other"))),
		v("refused, with a new override", "blocked", "Progressing", status.InProgressStatus, refused(setAnnotation("etcdroll.dev/override", "x"))),
		v("refused despite the override", "blocked", "Degraded", status.FailedStatus,
			refused(setAnnotation("etcdroll.dev/override", "x"), setAnnotation("etcdroll.dev/refused-despite", "x"))),
		v("rolled by a version that leaves the refusal", "rolling", "Progressing", status.InProgressStatus, refused()),
		v("converged with an older template", "converged", "Progressing", status.InProgressStatus, setRevision("etcd-other")),
		v("converged, but not the new release", "converged", "Progressing", status.InProgressStatus, setAnnotation("etcdroll.dev/release", "v9")),
		v("converged, and a pod was evicted", "converged", "Progressing", status.InProgressStatus, setField(int64(2), "status", "readyReplicas")),
		v("converged, but the status is old", "converged", "Progressing", status.InProgressStatus, setField(int64(0), "status", "observedGeneration")),
		v("converged, and scaled to zero", "converged", "Healthy", status.CurrentStatus, func(set *unstructured.Unstructured) {
			setField(int64(0), "spec", "replicas")(set)
			unstructured.RemoveNestedField(set.Object, "status", "readyReplicas")
		}),
		v("converged although paused", "converged", "Healthy", status.CurrentStatus, setAnnotation("etcdroll.dev/paused", "true")),
		v("paused with a reason", "paused", "Suspended", status.InProgressStatus, setAnnotation("etcdroll.dev/paused", "until Monday")),
		v("no longer paused", "paused", "Progressing", status.InProgressStatus, setAnnotation("etcdroll.dev/paused", "false")),
		v("not approved", "blocked", "Suspended", status.InProgressStatus, setAnnotation("etcdroll.dev/reason", "NotApproved")),
		v("no annotations", "unmarked", "Progressing", status.InProgressStatus, func(set *unstructured.Unstructured) { set.SetAnnotations(nil) }),
		v("no release", "converged", "Healthy", status.CurrentStatus, func(set *unstructured.Unstructured) {
			annotations := set.GetAnnotations()
			delete(annotations, "etcdroll.dev/release")
			delete(annotations, "etcdroll.dev/converged")
			set.SetAnnotations(annotations)
		}),
	}
}

func refused(then ...func(*unstructured.Unstructured)) func(*unstructured.Unstructured) {
	return func(set *unstructured.Unstructured) {
		revision, _, _ := unstructured.NestedString(set.Object, "status", "updateRevision")
		setAnnotation("etcdroll.dev/refused-revision", revision)(set)
		for _, change := range then {
			change(set)
		}
	}
}

func setAnnotation(key, value string) func(*unstructured.Unstructured) {
	return func(set *unstructured.Unstructured) {
		annotations := set.GetAnnotations()
		annotations[key] = value
		set.SetAnnotations(annotations)
	}
}

func setRevision(revision string) func(*unstructured.Unstructured) {
	return setField(revision, "status", "updateRevision")
}

func setField(value any, path ...string) func(*unstructured.Unstructured) {
	return func(set *unstructured.Unstructured) {
		if err := unstructured.SetNestedField(set.Object, value, path...); err != nil {
			panic(err) // the path leads through a value that is not an object
		}
	}
}

// unmanagedSets returns StatefulSets in all combinations of the fields that the tools check by default.
func unmanagedSets(t *testing.T) map[string]*unstructured.Unstructured {
	base := recordedSets(t)["unmanaged-idle"]
	sets := map[string]*unstructured.Unstructured{}
	for _, strategy := range []map[string]any{
		{"type": "OnDelete"}, {"type": "RollingUpdate"},
		{"type": "RollingUpdate", "rollingUpdate": map[string]any{"partition": int64(0)}},
		{"type": "RollingUpdate", "rollingUpdate": map[string]any{"partition": int64(2)}},
		{"type": "RollingUpdate", "rollingUpdate": map[string]any{"partition": int64(3)}},
	} {
		for ready := range int64(4) {
			for updated := range int64(4) {
				for _, sameRevision := range []bool{false, true} {
					set := base.DeepCopy()
					setField(strategy, "spec", "updateStrategy")(set)
					setStatus(set, ready, updated, sameRevision)
					sets[fmt.Sprintf("%v ready %d updated %d sameRevision %t", strategy, ready, updated, sameRevision)] = set
				}
			}
		}
	}
	return sets
}

// setStatus sets the counters. Kubernetes leaves out those that are zero. Without sameRevision,
// updateRevision differs from currentRevision.
func setStatus(set *unstructured.Unstructured, ready, updated int64, sameRevision bool) {
	for name, n := range map[string]int64{"readyReplicas": ready, "updatedReplicas": updated, "currentReplicas": 3 - updated} {
		if n == 0 {
			unstructured.RemoveNestedField(set.Object, "status", name)
			continue
		}
		setField(n, "status", name)(set)
	}
	if !sameRevision {
		setRevision("etcd-other")(set)
	}
	if sameRevision {
		setField(int64(3), "status", "currentReplicas")(set)
	}
}
