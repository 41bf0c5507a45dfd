package fn

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
)

func TestOnlyARolloutThatPutsTheQuorumOnOneNodeEndsWithAWarning(t *testing.T) {
	for name, c := range map[string]struct {
		before, after string // a letter for the node of each pod
		warnings      int
	}{
		"all move to one node":      {"abc", "ddd", 1},
		"two move to one node":      {"abc", "dde", 1},
		"each gets a node":          {"abc", "def", 0},
		"it was so before":          {"aab", "ddd", 0},
		"the cluster has one node":  {"aaa", "aaa", 0},
		"the rollout is their cure": {"aaa", "abc", 0},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := rehearsingByDefault(t, "rehearse: false")
			schedule := func() bool {
				for i := range 3 {
					pod, nodes := cluster.Pods[fmt.Sprint("etcd-", i)], c.before
					if pod.Labels[keys.PodRevisionLabel] == cluster.StatefulSet.Status.UpdateRevision {
						nodes = c.after
					}
					pod.Spec.NodeName = "node-" + nodes[i:i+1]
				}
				return cluster.observed().Converged()
			}
			cluster.runUntil(schedule)
			cluster.StatefulSet.Annotations[keys.AnnotationRelease] = "v2" // converges again, with the same pods
			cluster.runUntil(nil)

			warnings := 0
			for _, e := range cluster.kubeEvents {
				if e.Reason != "QuorumOnOneNode" {
					continue
				}
				if warnings++; e.Type != corev1.EventTypeWarning || !strings.Contains(e.Note, "node-d") {
					t.Errorf("%s: %s", e.Type, e.Note)
				}
			}
			if node := cluster.observed().Record.Last().QuorumOn; warnings != c.warnings || (node == "node-d") != (c.warnings > 0) {
				t.Errorf("Events %s, and the history names the node %q", eventReasons(cluster.fakeCluster), node)
			}
		})
	}
}
