package plugin

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/stored/ownership"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/observe/credentials"
)

// FieldManager is the field manager of the plugin, and of the kubectl commands that it prints. It must not begin
// with "kubectl": Flux takes over the fields of all such managers, and removes those that are not in Git.
// roll-fn uses another name, because it gives up the partition after each rollout.
const FieldManager = credentials.FieldManager

// FieldManagerFlag belongs into each printed kubectl command that sets a field.
const FieldManagerFlag = "--field-manager=" + FieldManager

// oldFieldManager is the name that earlier versions of the plugin have used.
const oldFieldManager = "kubectl-etcdroll"

// IsByHand reports whether the field manager is a command that a person has typed. The other managers apply
// manifests, and must keep their fields, so that removing a field from the manifest removes it from the cluster.
func IsByHand(manager string) bool {
	return slices.Contains([]string{FieldManager, oldFieldManager, "kubectl-annotate", "kubectl-label", "kubectl-patch", "kubectl-edit"}, manager)
}

// IsAppliedByFlux reports whether a Kustomization of Flux applies the object.
func IsAppliedByFlux(o metav1.Object) bool {
	return o.GetLabels()["kustomize.toolkit.fluxcd.io/name"] != "" ||
		slices.ContainsFunc(o.GetManagedFields(), func(e metav1.ManagedFieldsEntry) bool { return e.Manager == "kustomize-controller" })
}

// exposedFields returns the fields of the entry that belong to etcdroll, and that Flux would take over.
func exposedFields(e metav1.ManagedFieldsEntry) *fieldpath.Set {
	exposed := fieldpath.NewSet()
	if e.Manager == FieldManager || !IsByHand(e.Manager) || !isUpdate(e) {
		return exposed
	}
	for path := range ownership.OwnedFields(e).All() {
		if e.Manager == oldFieldManager || keyOfEtcdroll(path) != "" {
			exposed.Insert(path.Copy())
		}
	}
	return exposed
}

func isUpdate(e metav1.ManagedFieldsEntry) bool {
	return e.Operation == metav1.ManagedFieldsOperationUpdate && e.Subresource == ""
}

// keyOfEtcdroll returns the key if the path is that of a label or an annotation of etcdroll on the StatefulSet
// itself, and otherwise "".
func keyOfEtcdroll(path fieldpath.Path) string {
	const depth = 3 // metadata, labels or annotations, and the key
	if len(path) != depth || path[0].String() != ".metadata" || path[2].FieldName == nil {
		return ""
	}
	if key := *path[2].FieldName; strings.HasPrefix(key, keys.Prefix) {
		return key
	}
	return ""
}

// KeysThatFluxRemoves returns the labels and annotations of etcdroll that Flux removes if they are not in Git.
func KeysThatFluxRemoves(set *appsv1.StatefulSet) []string {
	var keys []string
	for _, e := range set.ManagedFields {
		for path := range exposedFields(e).All() {
			if key := keyOfEtcdroll(path); key != "" {
				keys = append(keys, key)
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// ClaimFields makes FieldManager the owner of what a person or an earlier version of the plugin has set for
// etcdroll. No value changes. It returns the StatefulSet as it is afterwards.
func (c *Cluster) ClaimFields(ctx context.Context, set *appsv1.StatefulSet) (*appsv1.StatefulSet, error) {
	return c.changeOwners(ctx, set, withClaimedFields)
}

// changeOwners replaces the managedFields, and begins again, a few times, if another client has changed the StatefulSet.
func (c *Cluster) changeOwners(ctx context.Context, set *appsv1.StatefulSet,
	change func(*appsv1.StatefulSet) (entries []metav1.ManagedFieldsEntry, changed bool)) (*appsv1.StatefulSet, error) {
	const maxAttempts = 10
	for range maxAttempts {
		entries, changed := change(set)
		p, err := patch.Owners(set, entries)
		if err != nil || !changed {
			return set, err
		}
		written, err := c.Client.AppsV1().StatefulSets(set.Namespace).Patch(ctx, set.Name, p.Type, p.Body, metav1.PatchOptions{FieldManager: FieldManager})
		if !apierrors.IsConflict(err) {
			return written, WithRemedy(fmt.Sprintf("change the field managers of statefulset %s/%s", set.Namespace, set.Name), err)
		}
		if set, err = c.StatefulSet(ctx, set.Name); err != nil {
			return nil, err
		}
	}
	// This is not errChangedMeanwhile, which would repeat a change that has been made.
	return nil, fmt.Errorf("another client keeps changing statefulset %s/%s, so its field managers stay as they are", set.Namespace, set.Name)
}

// withClaimedFields moves the exposed fields into one entry of FieldManager. The API server would keep only
// one of several such entries.
func withClaimedFields(set *appsv1.StatefulSet) (result []metav1.ManagedFieldsEntry, changed bool) {
	var ours metav1.ManagedFieldsEntry
	claimed := fieldpath.NewSet()
	for _, e := range set.ManagedFields {
		owned, moved := ownership.OwnedFields(e), exposedFields(e)
		switch {
		case e.Manager == FieldManager && isUpdate(e):
			moved = owned
		case moved.Empty():
			result = append(result, e)
			continue
		default:
			changed = true
		}
		ours, claimed = e, claimed.Union(moved)
		if rest := owned.Difference(moved); !rest.Empty() {
			e.FieldsV1 = ownership.FieldsV1(rest)
			result = append(result, e)
		}
	}
	ours.Manager, ours.FieldsV1 = FieldManager, ownership.FieldsV1(claimed)
	return append(result, ours), changed
}
