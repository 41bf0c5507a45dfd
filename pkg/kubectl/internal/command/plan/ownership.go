package plan

import (
	"encoding/json"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// This file reads from an object who has written its fields, and so what an apply does to one that the manifest lacks.

// deployers are the field managers that apply whole manifests with an ordinary update. They remove what their last
// manifest had, also if another tool has created the StatefulSet.
var deployers = []string{
	"kubectl-client-side-apply", "kubectl-replace", "helm", "argocd-controller", "argocd-application-controller",
}

// fieldSet is a part of managedFields. Its keys are f:NAME for a field, k:JSON for an item of a list, and a dot for the
// part itself.
type fieldSet map[string]fieldSet

func (s fieldSet) at(path []string) fieldSet {
	for _, name := range path {
		s = s["f:"+name]
	}
	return s
}

// has is also true if the set has only something below the path.
func (s fieldSet) has(path []string) bool { return s.at(path) != nil }

// owner is one entry of managedFields.
type owner struct {
	metav1.ManagedFieldsEntry
	fields fieldSet

	// deploys says that it writes whole manifests.
	deploys bool
	// isUndoneByFlux says that Flux takes these fields over before it applies, and so removes those that Git lacks.
	isUndoneByFlux bool
}

func (o owner) isServerSide() bool { return o.Operation == metav1.ManagedFieldsOperationApply }

func ownersOf(live metav1.Object) (list []owner) {
	for _, entry := range live.GetManagedFields() {
		o := owner{ManagedFieldsEntry: entry}
		if entry.FieldsV1 == nil || json.Unmarshal(entry.FieldsV1.GetRawBytes(), &o.fields) != nil {
			continue
		}
		// Each whole manifest has a selector.
		writesManifests := o.fields.has([]string{"spec", "selector"}) || slices.Contains(deployers, entry.Manager)
		o.deploys = writesManifests && entry.Subresource == ""
		o.isUndoneByFlux = plugin.IsAppliedByFlux(live) && strings.HasPrefix(entry.Manager, "kubectl") && entry.Subresource == ""
		list = append(list, o)
	}
	return list
}

// lastApplied is empty if another tool than kubectl deploys the StatefulSet.
func lastApplied(live *appsv1.StatefulSet) (applied appsv1.StatefulSet) {
	_ = json.Unmarshal([]byte(live.Annotations[corev1.LastAppliedConfigAnnotation]), &applied)
	return applied
}

// fate is what an apply does to a field that the manifest lacks.
type fate int

const (
	kept    fate = iota // the earlier manifest has lacked it too, or another tool owns it as well
	dropped             // it takes its default
	// probablyDropped is for a tool such as Helm 3, which keeps its earlier manifest elsewhere. It owns the field, so it
	// has written it, unless admission has changed a default when the tool created the StatefulSet.
	probablyDropped
	unknownFate
)

func (f fate) takesDefault() bool { return f == dropped || f == probablyDropped }

// history is what a StatefulSet or a Service shows of the manifest from which it was last deployed.
type history struct {
	deployer owner // the zero value if managedFields show none
	others   []owner
	applied  map[string]any // the manifest of a client-side apply; nil if there is none
}

// historyOf takes the tool that has deployed last for the one that deploys next.
func historyOf(live metav1.Object) (h history) {
	owners, latest := ownersOf(live), -1
	for i, o := range owners {
		if o.deploys && !o.isUndoneByFlux && (latest < 0 || o.succeeds(owners[latest])) {
			latest = i
		}
	}
	if latest >= 0 {
		h.deployer = owners[latest]
		h.others = slices.Delete(owners, latest, latest+1)
	}
	if h.deployer.Manager != "helm" { // Helm leaves the annotation of an earlier kubectl apply as it is
		_ = json.Unmarshal([]byte(live.GetAnnotations()[corev1.LastAppliedConfigAnnotation]), &h.applied)
	}
	return h
}

func (o owner) succeeds(other owner) bool {
	if o.Time == nil || other.Time == nil || o.Time.Equal(other.Time) {
		return o.isServerSide()
	}
	return other.Time.Before(o.Time)
}

// fateOf is for a part of the object that the manifest lacks, such as spec.replicas or the whole of spec.updateStrategy.
func (h history) fateOf(path ...string) fate {
	isOwned := h.deployer.fields.has(path)
	switch {
	case h.deployer.isServerSide():
		for _, other := range h.others {
			if other.fields.has(path) && !other.isUndoneByFlux {
				return kept
			}
			isOwned = isOwned || other.fields.has(path)
		}
		if isOwned {
			return dropped
		}
		return kept
	case h.applied != nil:
		if valueAt(h.applied, path) != nil {
			return dropped
		}
		return kept
	case isOwned && h.deployer.Manager != "kubectl-create": // the first kubectl apply after a create removes nothing
		return probablyDropped
	}
	return unknownFate
}

// dropsAllIn is fateOf for an object. An empty one does not count, because the new manifest may have it too.
func (h history) dropsAllIn(path []string) bool {
	wasEmpty := h.deployer.isServerSide() && len(h.deployer.fields.at(path)) == 0
	return !wasEmpty && h.fateOf(path...) == dropped
}

// valueAt is nil if the object lacks the field. An empty object counts as missing, because Go's types always encode
// an updateStrategy.
func valueAt(object map[string]any, path []string) (value any) {
	for _, name := range path {
		value = object[name]
		object, _ = value.(map[string]any)
	}
	if object != nil && len(object) == 0 {
		return nil
	}
	return value
}
