package resume

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// forgetDoubt ends only what holds the drain of a blind function. No rollout goes on because of it, so the checks and the
// forecast of other resumes do not apply.
func forgetDoubt(ctx context.Context, c *plugin.CLI, cluster *plugin.Cluster, set *appsv1.StatefulSet, id string) error {
	if err := cluster.Annotate(ctx, set, map[string]any{keys.AnnotationResume: id}); err != nil {
		return err
	}
	c.PrintLines([]string{forgetsDoubt(set)})
	return nil
}

func forgetsDoubt(set *appsv1.StatefulSet) string {
	return set.Namespace + "/" + set.Name + ": etcdroll forgets the faults that it has seen in the members. " +
		"While it cannot read them, a drain may take one Ready pod at a time"
}
