package evidence

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// This file has the checks that other commands share with status. They have no Commands, so they change no exit code.

// CheckNodes warns if one node holds the quorum.
func CheckNodes(ctx context.Context, c *plugin.Cluster, o roll.Observed) []check.Finding {
	return situation.SharedNode(o, func() snapshot.Answer { return hasSeveralNodes(ctx, c) })
}

func hasSeveralNodes(ctx context.Context, c *plugin.Cluster) snapshot.Answer {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	nodes, err := plugin.Shared(c, "two Nodes", func() (*corev1.NodeList, error) {
		return c.Client.CoreV1().Nodes().List(ctx, metav1.ListOptions{Limit: 2})
	})
	switch {
	case err != nil:
		return snapshot.Unknown
	case len(nodes.Items) > 1:
		return snapshot.Yes
	}
	return snapshot.No
}

// DeletedClaims joins the claims that are being deleted with the pods, which may be none.
func DeletedClaims(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods Pods) diagnosis.Cluster {
	e := situation.Evidence{Deleted: readDeletedClaims(ctx, c, set, pods.List())}
	return e.Join(set, observe.Read(set, pods.Named, c.Clock()))
}

// GoOn writes the annotations that end a wait of the rollout. It then prints the lines, and names each pod that the
// rollout will not replace because of its claim.
func GoOn(ctx context.Context, cli *plugin.CLI, c *plugin.Cluster, set *appsv1.StatefulSet, annotations map[string]any, lines ...string) error {
	pods, _ := ListPods(ctx, c, set)
	cluster := DeletedClaims(ctx, c, set, pods)
	if err := c.Annotate(ctx, set, annotations); err != nil {
		return err
	}
	stays := func(f diagnosis.Finding) bool { return cluster.Deletion.Pod(f.Subject).NeedsNew }
	for _, warning := range situation.ClaimsWarning(cluster, lookup.Where(cluster.DeletedClaims(), stays)) {
		warning.What += ". etcdroll replaces no such pod"
		lines = append(lines, check.Lines(cli.Style(), c.Flags, warning)...)
	}
	cli.PrintLines(lines)
	return nil
}

// FindObstacle checks the installation, as far as the user may read it. It returns nil if it finds no fault.
func FindObstacle(ctx context.Context, c *plugin.Cluster, s situation.Situation) *check.Finding {
	if set := s.Observed.Set; !set.Managed || set.Deleting {
		return nil
	}
	return install.Obstacle(ctx, c, s.Set, s.Need())
}
