package fleet

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/stored/ownership"
)

// SetPartition changes the partition and annotations as the function does. It fails if the
// StatefulSet has changed since it was read.
func (f *Fleet) SetPartition(ctx context.Context, set *appsv1.StatefulSet, partition int, annotations map[string]any) error {
	return f.patch(ctx, set.Name, map[string]any{
		"metadata": map[string]any{"resourceVersion": set.ResourceVersion, "annotations": annotations},
		"spec":     map[string]any{"updateStrategy": map[string]any{"rollingUpdate": map[string]any{"partition": partition}}},
	}, keys.FieldManager)
}

// OwnsPartition says whether DisownPartition would change the field managers.
func OwnsPartition(set *appsv1.StatefulSet) bool {
	_, changed := finalOwners(set)
	return changed
}

// finalOwners returns the managedFields that the function leaves after a rollout.
func finalOwners(set *appsv1.StatefulSet) (_ []metav1.ManagedFieldsEntry, changed bool) {
	return ownership.Anchored(set, keys.FieldManager, ownership.Partition)
}

// DisownPartition ends that etcdroll is a field manager of the partition, as the function does
// after a rollout.
func (f *Fleet) DisownPartition(ctx context.Context, set *appsv1.StatefulSet) error {
	owners, _ := finalOwners(set)
	return f.patch(ctx, set.Name, map[string]any{
		"metadata": map[string]any{"resourceVersion": set.ResourceVersion, "managedFields": owners},
	}, keys.FieldManager)
}
