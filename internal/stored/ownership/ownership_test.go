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
