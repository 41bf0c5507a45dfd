package ownership

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
)

// Another tool that owns the partition may undo what etcdroll writes, so etcdroll names these tools:
// each once, in alphabetical order. It ignores entries that it cannot read.
func TestPartitionOwnersAreReadFromManagedFields(t *testing.T) {
	others := OtherOwners([]metav1.ManagedFieldsEntry{
		fixture.PartitionSetBy("pulumi"), fixture.PartitionSetBy(keys.FieldManager), fixture.PartitionSetBy("argocd"), fixture.PartitionSetBy("argocd"),
		{Manager: "kube-controller-manager", FieldsV1: metav1.NewFieldsV1(`{"f:status":{"f:replicas":{}}}`)}, {Manager: "broken", FieldsV1: metav1.NewFieldsV1("{")}, {Manager: "empty"},
	})
	if !cmp.Equal(others, []string{"argocd", "pulumi"}) {
		t.Errorf("others %v", others)
	}
	if others := OtherOwners(nil); others != nil {
		t.Errorf("no entries: %v", others)
	}
}

// The function may set currentRevision a moment before Kubernetes would. Its name must not outlast kubectl etcdroll remove.
func TestAReleasedStatefulSetHasNoOwnerOfOursInItsStatus(t *testing.T) {
	ofStatus := func(manager, field string) metav1.ManagedFieldsEntry {
		return metav1.ManagedFieldsEntry{Manager: manager, Subresource: "status", FieldsV1: metav1.NewFieldsV1(`{"f:status":{"f:` + field + `":{}}}`)}
	}
	entries, changed := Released([]metav1.ManagedFieldsEntry{ofStatus("etcdroll", "currentRevision"), ofStatus("kube-controller-manager", "replicas")}, "plugin")
	var owners []string
	for _, e := range entries {
		if !OwnedFields(e).Empty() {
			owners = append(owners, e.Manager)
		}
	}
	if !changed || !cmp.Equal(owners, []string{"kube-controller-manager"}) {
		t.Errorf("changed %v, owners %v", changed, owners)
	}
}
