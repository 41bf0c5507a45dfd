package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
)

// judgeImmutableFields follows ValidateStatefulSetUpdate of Kubernetes. The differences only put the answer into words.
func (p *proposal) judgeImmutableFields(c change) {
	live, proposed := c.live, c.proposed
	before, after := immutablePart(live), immutablePart(proposed)
	if c.isInCluster {
		p.excuseMarksOfAdmission(before.VolumeClaimTemplates, after.VolumeClaimTemplates, lastApplied(live).Spec.VolumeClaimTemplates)
	}
	if equality.Semantic.DeepEqual(before, after) {
		return
	}
	changes := revisions.Differences("spec", before, after)
	p.Changes = append(p.Changes, changes...)
	remedy := "keep the old value. A tool that replaces the StatefulSet for it, as Pulumi does, stops all members. " +
		wayToRecreate(live, proposed)
	p.find(codeImmutableField, remedy, "the API server refuses a change of %s", fieldsText(revisions.Fields(changes)))
}

// excuseMarksOfAdmission removes from the live claim templates the labels and annotations that no known manifest has. A
// policy may have added them, and would do so again before the API server compares the two.
func (p *proposal) excuseMarksOfAdmission(live, proposed, applied []corev1.PersistentVolumeClaim) {
	for _, claim := range live {
		written, earlier := claimNamed(proposed, claim.Name), claimNamed(applied, claim.Name)
		if written.Name == "" {
			continue
		}
		excuse := func(kind string, marks, known map[string]string) {
			for _, key := range lookup.SortedKeys(marks) {
				if _, isKnown := known[key]; !isKnown {
					delete(marks, key)
					p.warn(fmt.Sprintf("only the cluster's claim template %s has the %s %s. "+
						"The API server refuses this manifest, unless admission adds that again", claim.Name, kind, key))
				}
			}
		}
		excuse("label", claim.Labels, labels.Merge(earlier.Labels, written.Labels))
		excuse("annotation", claim.Annotations, labels.Merge(earlier.Annotations, written.Annotations))
	}
}

// claimNamed is empty if there is none.
func claimNamed(claims []corev1.PersistentVolumeClaim, name string) corev1.PersistentVolumeClaim {
	return lookup.First(claims, func(claim corev1.PersistentVolumeClaim) bool { return claim.Name == name })
}

// immutablePart returns the spec as the API server stores it, without the fields that an update may change.
func immutablePart(set *appsv1.StatefulSet) appsv1.StatefulSetSpec {
	spec := *set.Spec.DeepCopy()
	spec.Replicas, spec.Ordinals, spec.MinReadySeconds = nil, nil, 0
	spec.Template, spec.UpdateStrategy = corev1.PodTemplateSpec{}, appsv1.StatefulSetUpdateStrategy{}
	spec.RevisionHistoryLimit, spec.PersistentVolumeClaimRetentionPolicy = nil, nil

	spec.PodManagementPolicy = cmp.Or(spec.PodManagementPolicy, appsv1.OrderedReadyPodManagement)
	for i := range spec.VolumeClaimTemplates {
		claim := &spec.VolumeClaimTemplates[i]
		claim.TypeMeta = metav1.TypeMeta{}
		claim.Status.Phase = cmp.Or(claim.Status.Phase, corev1.ClaimPending)
		claim.Spec.VolumeMode = cmp.Or(claim.Spec.VolumeMode, new(corev1.PersistentVolumeFilesystem))
		for _, list := range []corev1.ResourceList{claim.Spec.Resources.Requests, claim.Spec.Resources.Limits} {
			for name, size := range list {
				size.RoundUp(resource.Milli)
				list[name] = size
			}
		}
	}
	return spec
}

func fieldsText(fields []string) string {
	const named = 3
	switch {
	case len(fields) == 0:
		return "spec.volumeClaimTemplates or spec.selector, even if only an order or an empty value differs"
	case len(fields) > named:
		return fmt.Sprintf("%s and %d more fields", fields[0], len(fields)-1)
	}
	return strings.Join(fields, ", ")
}

// wayToRecreate offers the recipe only if a new StatefulSet can take over the running pods.
func wayToRecreate(live, proposed *appsv1.StatefulSet) string {
	const restore = ", so see " + runbook.Address + "restore-a-snapshot"
	switch {
	case live.Spec.ServiceName != proposed.Spec.ServiceName:
		return "The members would get other DNS names" + restore
	case !slices.Equal(claimNames(live), claimNames(proposed)):
		return "The running pods have other claims" + restore
	}
	return "To change it while the pods keep running, follow " + runbook.Address + "recreate-the-statefulset"
}

func claimNames(set *appsv1.StatefulSet) []string {
	names := lookup.Map(set.Spec.VolumeClaimTemplates, func(claim corev1.PersistentVolumeClaim) string { return claim.Name })
	slices.Sort(names)
	return names
}
