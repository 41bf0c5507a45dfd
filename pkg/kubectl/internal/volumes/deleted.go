package volumes

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe/claims"
)

// Deleted finds the claims with data that are being deleted, and says whether their volumes outlive them. The pods may
// come in any order.
func Deleted(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) snapshot.Claims {
	names := plugin.ReadSet(set)
	byIndex := make([]*corev1.Pod, names.PodCount())
	for i := range byIndex {
		byIndex[i] = lookup.First(pods, func(p *corev1.Pod) bool { return p != nil && p.Name == names.PodName(i) })
	}
	get := func(ctx context.Context, namespace, name string) (*corev1.PersistentVolumeClaim, error) {
		return c.Client.CoreV1().PersistentVolumeClaims(namespace).Get(ctx, name, metav1.GetOptions{})
	}
	found, _ := claims.Read(ctx, get, set, byIndex) // after an error they count as unread, which each offer then says
	readPolicies(ctx, c, found.Deleted)
	for _, further := range found.Further {
		readPolicies(ctx, c, further)
	}
	return found
}

func readPolicies(ctx context.Context, c *plugin.Cluster, list []snapshot.DeletedClaim) {
	for i, claim := range list {
		if claim.Volume != "" {
			volume, err := c.Client.CoreV1().PersistentVolumes().Get(ctx, claim.Volume, metav1.GetOptions{})
			list[i].Retained = err == nil && volume.Spec.PersistentVolumeReclaimPolicy == corev1.PersistentVolumeReclaimRetain
		}
	}
}

// Rebinds says that the next claims of the member would get the volumes of its deleted ones, once those are reserved
// for them.
func Rebinds(ctx context.Context, c *plugin.Cluster, m podspec.Member, deleted deletion.Claims) bool {
	for _, old := range deleted {
		claim := lookup.Find(m.Set.Spec.VolumeClaimTemplates, func(template corev1.PersistentVolumeClaim) bool {
			return template.Name+"-"+m.Pod.Meta.Name == old.Deleted
		}).DeepCopy()
		volume, err := c.Client.CoreV1().PersistentVolumes().Get(ctx, old.Volume, metav1.GetOptions{})
		if claim == nil || err != nil {
			return false
		}
		claim.Namespace, claim.Name = m.Set.Namespace, old.Deleted
		volume.Spec.ClaimRef = &corev1.ObjectReference{Namespace: claim.Namespace, Name: claim.Name}
		if !wouldBind(claim, *volume) {
			return false
		}
	}
	return true
}
