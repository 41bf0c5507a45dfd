package observe

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// withDeletedClaims is a cluster in which every claim is Terminating.
type withDeletedClaims struct {
	*fakeCluster
	mayGet bool
}

func (c withDeletedClaims) Claim(ctx context.Context, namespace, name string) (*corev1.PersistentVolumeClaim, error) {
	claim, err := c.fakeCluster.Claim(ctx, namespace, name)
	if !c.mayGet {
		return nil, apierrors.NewForbidden(corev1.Resource("persistentvolumeclaims"), name, errors.New("no Role allows it"))
	}
	claim.DeletionTimestamp = &metav1.Time{Time: noon}
	return claim, err
}

// Case SS-50 in test/checks/cases.
func TestTheClaimsAreReadOnlyBeforeADeletion(t *testing.T) {
	evict := roll.Intent{Kind: roll.Evict, PodUID: "uid-etcd-2", Request: "1"}
	for name, c := range map[string]struct {
		cluster       *fakeCluster
		intent        roll.Intent
		mayGet, reads bool
		want          rollout.Reason
	}{
		"before a step":          {newFakeCluster(3).withNewTemplate(), roll.Intent{}, true, true, rollout.ReasonClaimDeleted},
		"before an eviction":     {newFakeCluster(3), evict, true, true, rollout.ReasonClaimDeleted},
		"without the permission": {newFakeCluster(3).withNewTemplate(), roll.Intent{}, false, true, rollout.ReasonClaimsUnreadable},
		"a drain without it":     {newFakeCluster(3), evict, false, true, rollout.ReasonEvicting},
		"without a rollout":      {newFakeCluster(3), roll.Intent{}, true, false, rollout.ReasonConverged},
	} {
		for name, pod := range c.cluster.Pods {
			pod.Spec.NodeName = "node-a"
			pod.Spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: corev1.VolumeSource{
				PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data-" + name}}}}
		}
		observer := newObserver(c.cluster)
		observer.API = withDeletedClaims{c.cluster, c.mayGet}
		_, d, err := observer.Decide(t.Context(), target, c.intent)
		reads := slices.ContainsFunc(c.cluster.Calls, func(call string) bool { return strings.HasPrefix(call, "get claim") })
		if err != nil || d.Reason != c.want || reads != c.reads {
			t.Errorf("%s: %s, %v, after %v", name, d, err, c.cluster.Calls)
		}
	}
}
