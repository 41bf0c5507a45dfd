package report

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// CheckNodes warns if one node holds the quorum. It has no commands, so it changes no exit code.
func CheckNodes(ctx context.Context, c *plugin.Cluster, o roll.Observed) []check.Finding {
	if found := sharedNode(o, func() snapshot.Answer { return hasSeveralNodes(ctx, c) }); found != nil {
		return []check.Finding{*found}
	}
	return nil
}

// CheckNodesOf first reads the pods, and says nothing if it cannot.
func CheckNodesOf(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) []check.Finding {
	v := &LiveSet{Cluster: c, Set: set}
	if v.listPods(ctx) != nil {
		return nil
	}
	return CheckNodes(ctx, c, observe.Read(set, v.Pod, c.Clock()))
}

// sharedNode is silent on a cluster with a single node, where nothing can be done. If that cannot be ruled out, the
// finding is a note. Silence would hide it from all who have permissions only in their namespace.
func sharedNode(o roll.Observed, listsSeveralNodes func() snapshot.Answer) *check.Finding {
	what, remedy := diagnosis.SharedNode(o.Snapshot)
	if what == "" {
		return nil
	}
	found := &check.Finding{Severity: check.Warn, Code: diagnosis.QuorumOnOneNode, What: what, Remedy: remedy}
	if len(o.PodsByNode()) > 1 {
		return found
	}
	switch several := listsSeveralNodes(); {
	case several == snapshot.No:
		return nil
	case several == snapshot.Unknown && !rolloutHasGathered(o):
		found.Severity = check.Note
		found.What += ". This command cannot list the nodes, so it does not know whether the cluster has another one"
	}
	return found
}

// rolloutHasGathered says that the last rollout has moved the quorum from several nodes to the one that holds it now.
func rolloutHasGathered(o roll.Observed) bool {
	last := o.Record.Last()
	return last != nil && last.QuorumOn != "" && last.QuorumOn == o.NodeWithQuorum()
}

func hasSeveralNodes(ctx context.Context, c *plugin.Cluster) snapshot.Answer {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	switch nodes, err := c.Client.CoreV1().Nodes().List(ctx, metav1.ListOptions{Limit: 2}); {
	case err != nil:
		return snapshot.Unknown
	case len(nodes.Items) > 1:
		return snapshot.Yes
	}
	return snapshot.No
}

// sharedNodeLines give way to a fault, so that a small terminal shows one thing to do.
func (s Status) sharedNodeLines(style terminal.Style, wide bool) []string {
	hasFault := s.Cause != "" || s.Phase == rollout.PhaseBlocked || s.Phase == rollout.PhaseHalted
	if s.SharedNode == nil || hasFault && !wide {
		return nil
	}
	return s.SharedNode.Lines(style)
}

// AfterRollout warns of a claim that is being deleted, and if the last rollout has put the quorum on one node.
func (s Status) AfterRollout(style terminal.Style) (lines []string) {
	if s.claims != nil {
		lines = s.claims.Lines(style)
	}
	if s.SharedNode != nil && rolloutHasGathered(s.observed) {
		lines = append(lines, s.SharedNode.Lines(style)...)
	}
	return lines
}
