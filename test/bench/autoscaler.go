package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
)

const (
	// poolLabel is on a node from the moment at which it has arrived. No pod of a slow day runs without it.
	poolLabel = "bench.etcdroll.dev/pool"
	firstPool = "first" // the nodes with which the cluster starts
)

// autoscaler adds one node at a time to a pool, for any pod that selects the pool and is unschedulable.
type autoscaler struct {
	client      kubernetes.Interface
	pool        string
	delay, poll time.Duration
	startNode   func(context.Context) (name string, err error)
}

// run returns when the context ends, or with the first error.
func (a autoscaler) run(ctx context.Context) error {
	served := map[types.UID]bool{} // a pod still reads as unschedulable for a moment after its node has arrived
	for sleep(ctx, a.poll) {
		pods, err := a.client.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{FieldSelector: "spec.nodeName="})
		if err == nil {
			if i := slices.IndexFunc(pods.Items, func(p corev1.Pod) bool { return !served[p.UID] && a.needsNode(p) }); i >= 0 {
				served[pods.Items[i].UID] = true
				err = a.addNode(ctx, pods.Items[i].Name)
			}
		}
		if err != nil && ctx.Err() == nil {
			return fmt.Errorf("autoscaler: %w", err)
		}
	}
	return nil
}

func (a autoscaler) needsNode(p corev1.Pod) bool {
	unschedulable := func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodScheduled && c.Reason == corev1.PodReasonUnschedulable
	}
	return p.Spec.NodeSelector[poolLabel] == a.pool && slices.ContainsFunc(p.Status.Conditions, unschedulable)
}

// addNode starts a node at once, and lets it join the pool after the delay. So the time that this machine needs to
// start a node is not in the figure.
func (a autoscaler) addNode(ctx context.Context, pod string) error {
	arrives := time.Now().Add(a.delay)
	name, err := a.startNode(ctx)
	if err != nil {
		return err
	}
	if !sleep(ctx, time.Until(arrives)) {
		return ctx.Err()
	}
	node, err := a.client.CoreV1().Nodes().Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return fmt.Errorf("%s has not started within %s: %w", name, a.delay, err)
	}
	if len(node.Spec.Taints) > 0 { // a node has one until it is Ready
		return fmt.Errorf("%s is not Ready within %s: it has the taint %s", name, a.delay, node.Spec.Taints[0].Key)
	}
	fmt.Printf("%s arrives for pod %s\n", name, pod)
	return joinPool(ctx, a.client, name, a.pool)
}

func joinPool(ctx context.Context, client kubernetes.Interface, node, pool string) error {
	patch := fmt.Appendf(nil, `{"metadata": {"labels": {%q: %q}}}`, poolLabel, pool)
	_, err := client.CoreV1().Nodes().Patch(ctx, node, types.MergePatchType, patch, metav1.PatchOptions{})
	return err
}

// startNode starts a node that the cluster has never had.
func (b *bench) startNode(ctx context.Context) (string, error) {
	number := strconv.Itoa(int(b.nodes.Add(1)))
	return "node-" + number, b.NodesCommand(ctx, "power-on", number)
}

// sleep returns false if the context ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
