package plan

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// withFieldsOfOthers adds to the manifest what other tools, such as Reloader or kubectl set resources, have added to
// the pod template. An apply leaves that alone.
func withFieldsOfOthers(live, written *appsv1.StatefulSet) *appsv1.StatefulSet {
	set := written.DeepCopy()
	others, deployed := ownersOfTemplate(live)
	if len(others) == 0 {
		return set
	}
	root := place{live: asTree(live.Spec.Template), applied: asTree(lastApplied(live).Spec.Template), deployed: deployed}
	tree := asTree(written.Spec.Template)
	for _, owned := range others {
		tree = root.keep(owned, tree)
	}
	var template corev1.PodTemplateSpec
	if text, err := json.Marshal(tree); err == nil && json.Unmarshal(text, &template) == nil {
		set.Spec.Template = template
	}
	return set
}

// ownersOfTemplate returns the fields of the managers that do not deploy the StatefulSet, and of those that deploy it
// without server-side apply.
func ownersOfTemplate(live *appsv1.StatefulSet) (others, deployed []fieldSet) {
	for _, o := range ownersOf(live) {
		switch template := o.fields["f:spec"]["f:template"]; {
		case template == nil, o.isUndoneByFlux:
		case !o.deploys:
			others = append(others, template)
		case !o.isServerSide():
			deployed = append(deployed, template)
		}
	}
	return others, deployed
}

// place is one field or item of the pod template, as the cluster and the last manifest have it.
type place struct {
	live, applied any
	deployed      []fieldSet
}

func (p place) at(key string) place {
	next := place{live: childOf(p.live, key), applied: childOf(p.applied, key)}
	for _, fields := range p.deployed {
		// Whoever has created the StatefulSet also owns its empty defaults, which no manifest had.
		if len(fields[key]) > 0 {
			next.deployed = append(next.deployed, fields[key])
		}
	}
	return next
}

// keep returns the value of the manifest with the owned parts that it lacks; nil if nothing is left.
func (p place) keep(owned fieldSet, written any) any {
	if written == nil {
		// A client-side apply removes the whole of what it drops.
		if wasDeployed := p.applied != nil || len(p.deployed) > 0; wasDeployed {
			return nil
		}
		if len(owned) == 0 {
			return p.live
		}
	}
	for _, key := range lookup.SortedKeys(owned) {
		child := childOf(written, key)
		isOnlyPartOfItem := strings.HasPrefix(key, "k:") && owned[key]["."] == nil
		if child == nil && isOnlyPartOfItem {
			continue
		}
		if kept := p.at(key).keep(owned[key], child); kept != nil {
			written = p.withChild(written, key, kept)
		}
	}
	return written
}

func asTree(template corev1.PodTemplateSpec) (tree any) {
	// Objects of Kubernetes always encode.
	text, _ := json.Marshal(template)
	_ = json.Unmarshal(text, &tree)
	return tree
}

func childOf(tree any, key string) any {
	switch tree := tree.(type) {
	case map[string]any:
		return tree[strings.TrimPrefix(key, "f:")]
	case []any:
		if i := indexOf(tree, key); i >= 0 {
			return tree[i]
		}
	}
	return nil
}

func (p place) withChild(tree any, key string, child any) any {
	if name, isField := strings.CutPrefix(key, "f:"); isField {
		fields, exists := tree.(map[string]any)
		if !exists {
			fields = map[string]any{}
		}
		fields[name] = child
		return fields
	}
	items, _ := tree.([]any)
	if i := indexOf(items, key); i >= 0 {
		return slices.Replace(items, i, i+1, child)
	}
	return slices.Insert(items, p.positionAmong(items, key), child)
}

// positionAmong keeps an item of another tool before those that follow it now, because another order is a new template.
func (p place) positionAmong(items []any, key string) int {
	live, _ := p.live.([]any)
	later := live[indexOf(live, key)+1:]
	for i, item := range items {
		hasItsName := func(other any) bool { return childOf(other, "name") == childOf(item, "name") }
		if slices.ContainsFunc(later, hasItsName) {
			return i
		}
	}
	return len(items)
}

func indexOf(items []any, key string) int {
	var wanted map[string]any
	if json.Unmarshal([]byte(strings.TrimPrefix(key, "k:")), &wanted) != nil {
		return -1
	}
	return slices.IndexFunc(items, func(item any) bool {
		fields, _ := item.(map[string]any)
		for name, value := range wanted {
			isDefault := fields[name] == nil && value == string(corev1.ProtocolTCP)
			if !isDefault && !reflect.DeepEqual(fields[name], value) {
				return false
			}
		}
		return true
	})
}
