package plan

import (
	"context"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// withRightsOfFunction decides again with the optional rights of the function, because the observation has those
// of the user. If it cannot find them out, the notes say so.
func withRightsOfFunction(ctx context.Context, c *plugin.Cluster, o roll.Observed, decision roll.Decision) (_ roll.Decision, notes []string) {
	if !dependsOnRights(o) {
		return decision, nil
	}
	if in, err := install.Find(ctx, c, nil); err == nil {
		o.MayDelete, o.MaySetRevision = in.RepairRights(ctx)
		if own := roll.Next(o); o.MayDelete != snapshot.Unknown && o.MaySetRevision != snapshot.Unknown && own.Needs == decision.Needs {
			if own.Effect.Kind == roll.DeletePod && o.Pod(own.Effect.Index).Ready {
				notes = []string{"this command cannot see whether an admission policy lets etcdroll delete a pod that is Ready"}
			}
			return own, notes
		}
	}
	return decision, []string{"this command checks whether you may delete pods and patch statefulsets/status, and not whether etcdroll may"}
}

func dependsOnRights(o roll.Observed) bool {
	with := func(rights snapshot.Answer) roll.Decision {
		o.MayDelete, o.MaySetRevision = rights, rights
		return roll.Next(o)
	}
	all, none := with(snapshot.Yes), with(snapshot.No)
	return all.Step != none.Step || all.Reason != none.Reason
}
