package evidence

import (
	"context"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// This file has the checks that other commands share with status. They have no Commands, so they change no exit code.
// They find nothing if the pods cannot be read.

// CheckNodes warns if one node holds the quorum.
func CheckNodes(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) []check.Finding {
	v := &LiveSet{Cluster: c, Set: set}
	if v.listPods(ctx) != nil {
		return nil
	}
	return situation.SharedNode(observe.Read(set, v.Pod, c.Clock()), func() snapshot.Answer { return hasSeveralNodes(ctx, c) })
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

// CheckClaims warns of claims that are being deleted. With onlyOutdated, it names the pods that a rollout leaves alone.
func CheckClaims(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, onlyOutdated bool) []check.Finding {
	v := &LiveSet{Cluster: c, Set: set}
	if v.listPods(ctx) != nil {
		return nil
	}
	e := situation.Evidence{Deleted: readDeletedClaims(ctx, c, set, slices.Collect(maps.Values(v.Pods)))}
	cluster := e.Join(set, observe.Read(set, v.Pod, c.Clock()))
	counts := func(f diagnosis.Finding) bool { return !onlyOutdated || cluster.Deletion.Pod(f.Subject).NeedsNew }
	found := situation.ClaimsWarning(cluster, lookup.Where(cluster.DeletedClaims(), counts))
	if onlyOutdated && len(found) > 0 {
		found[0].What += ". etcdroll replaces no such pod"
	}
	return found
}

// FindObstacle checks the installation, as far as the user may read it. It returns nil if it finds no fault.
func FindObstacle(ctx context.Context, c *plugin.Cluster, s situation.Situation) *check.Finding {
	if set := s.Observed.Set; !set.Managed || set.Deleting {
		return nil
	}
	return install.Obstacle(ctx, c, s.Set, s.Need())
}
