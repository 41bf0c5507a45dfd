package plan

import (
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
)

// This file works out what the API server would store outside of the pod template.

// specField is a field that a manifest may leave out.
type specField struct {
	name string
	// usual is its default, as in SetDefaults_StatefulSet of Kubernetes.
	usual       string
	isImmutable bool
}

const partitionField = "spec.updateStrategy.rollingUpdate.partition"

var specFields = []specField{
	{name: "spec.replicas", usual: "1"},
	{name: "spec.ordinals.start", usual: "0"},
	{name: "spec.minReadySeconds", usual: "0"},
	{name: "spec.revisionHistoryLimit", usual: "10"},
	{name: "spec.persistentVolumeClaimRetentionPolicy.whenDeleted", usual: "Retain"},
	{name: "spec.persistentVolumeClaimRetentionPolicy.whenScaled", usual: "Retain"},
	{name: "spec.updateStrategy.type", usual: "RollingUpdate"},
	{name: "spec.updateStrategy.rollingUpdate.maxUnavailable", usual: "1"},
	{name: partitionField, usual: "0"},
	{name: "spec.podManagementPolicy", usual: "OrderedReady", isImmutable: true},
	{name: "spec.serviceName", isImmutable: true},
	{name: "spec.volumeClaimTemplates", isImmutable: true},
}

func (f specField) path() []string { return strings.Split(f.name, ".") }

func (f specField) textIn(object map[string]any) string {
	if value := valueAt(object, f.path()); value != nil {
		return safetext.OneLine(fmt.Sprint(value), 63)
	}
	return f.usual
}

// fateIn is for a manifest that lacks the field. If that lacks what encloses the field too, and the earlier one had
// it, all within it goes.
func (f specField) fateIn(written, live map[string]any, h history) fate {
	path := f.path()
	own := h.fateOf(path...)
	for length := 2; length < len(path); length++ {
		if outer := path[:length]; valueAt(written, outer) == nil && h.dropsAllIn(outer) {
			return dropped
		}
	}
	switch {
	case own != dropped && f.textIn(live) == f.usual: // whoever creates an object owns its defaults too
		return kept
	case own == unknownFate && f.isImmutable: // no other tool can have changed it
		return probablyDropped
	}
	return own
}

// withKeptFields adds to the manifest the fields that an apply leaves as they are, or may. It also returns the fate of
// each field that the manifest lacks.
func withKeptFields(live, written *appsv1.StatefulSet, files manifest.Objects) (*appsv1.StatefulSet, map[string]fate) {
	present, given, stored := asFields(live), asFields(written), asFields(written)
	h, fates := historyOf(live), map[string]fate{}
	for _, f := range specFields {
		if valueAt(given, f.path()) != nil {
			continue
		}
		fates[f.name] = f.fateIn(given, present, h)
		if files.IsNull(written, f.path()) { // each tool takes that as the order to remove the field, whoever has set it
			fates[f.name] = dropped
		}
		if value := valueAt(present, f.path()); value != nil && !fates[f.name].takesDefault() {
			_ = unstructured.SetNestedField(stored, value, f.path()...) // both have the same type
		}
	}
	var converted appsv1.StatefulSet
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(stored, &converted)
	set := written.DeepCopy()
	converted.Spec.Template, converted.Spec.Selector = set.Spec.Template, set.Spec.Selector
	set.Spec = converted.Spec
	return set, fates
}

func asFields(set *appsv1.StatefulSet) map[string]any {
	fields, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(set) // objects of Kubernetes always convert
	return fields
}

// describeFields lists the changes of the fields that an update may change, and warns of those whose fate is not known.
// The partition of a managed StatefulSet is left to judgeLock, because etcdroll moves it all the time.
func (p *proposal) describeFields(c change) {
	before, after := asFields(c.live), asFields(c.proposed)
	for _, f := range specFields {
		switch from, to := f.textIn(before), f.textIn(after); {
		case f.isImmutable, f.name == partitionField && !p.Unguarded:
		case from != to:
			p.Changes = append(p.Changes, revisions.Change{Field: f.name, From: from, To: to})
		case c.fates[f.name] == unknownFate:
			p.warn(fmt.Sprintf("the manifest lacks %s, and the StatefulSet does not show whether the earlier one had it. "+
				"If so, the apply changes it from %s to %s. To keep it, write it into the manifest", f.name, from, f.usual))
		}
	}
}
