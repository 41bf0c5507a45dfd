package product

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

// LoadImages builds the images that the manifests in config/ name, and loads them into
// every node.
func LoadImages(ctx context.Context, c *cluster.Cluster) error {
	p, err := BuildShipped(ctx, ShippedDir(c))
	if err != nil {
		return err
	}
	if err := c.NodesCommand(ctx, "load", "ghcr.io/etcdroll/trigger:latest="+p.Trigger, "ghcr.io/etcdroll/roll-fn:latest="+p.Function,
		"ghcr.io/etcdroll/kubectl-etcdroll:latest="+p.Plugin); err != nil {
		return err
	}
	return UseLoadedImages(ctx, c)
}

// UseLoadedImages lets a policy set imagePullPolicy to IfNotPresent, because Kubernetes always pulls images without a tag.
func UseLoadedImages(ctx context.Context, c *cluster.Cluster) error {
	if _, err := c.Kubectl(ctx, []byte(useLoadedImages), "apply", "-f", "-"); err != nil {
		return err
	}
	// The policy takes effect after a moment. Then it also changes this pod, which is a dry run.
	for deadline := time.Now().Add(policyTimeout); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		testPod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "test"}, Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "any", Image: "any"}}}}
		pod, err := c.Client.CoreV1().Pods("default").Create(ctx, testPod, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		if err != nil {
			return err
		}
		if pod.Spec.Containers[0].ImagePullPolicy == corev1.PullIfNotPresent {
			return nil
		}
	}
	return errors.New("the policy for loaded images has no effect")
}

// ShippedDir is where LoadImages builds the programs.
func ShippedDir(c *cluster.Cluster) string { return filepath.Join(c.Dir, "shipped") }

// useLoadedImages is a policy that sets imagePullPolicy of all new pods to IfNotPresent.
const useLoadedImages = `
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: {name: loaded-images}
spec:
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: 'Object{spec: Object.spec{containers: object.spec.containers.map(c, Object.spec.containers{name: c.name, imagePullPolicy: "IfNotPresent"})}}'
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: {name: loaded-images}
spec: {policyName: loaded-images}
`
