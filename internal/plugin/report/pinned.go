package report

import (
	"context"
	"sync"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/volumes"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// pins finds the claim whose volume keeps a member from the nodes that its template selects.
type pins func(podspec.Member) (claim string)

// readPins reads at the first use, and once for each pod.
func readPins(ctx context.Context, c *plugin.Cluster) pins {
	var known sync.Map
	return func(m podspec.Member) string {
		read, _ := known.LoadOrStore(m.Pod.Meta.Name, sync.OnceValue(func() string { return volumes.Pinning(ctx, c, m) }))
		return read.(func() string)()
	}
}

// moveAdvice is for a member that cannot take its volume to where the new template wants it. No wait ends that. The
// advice is empty if there is no such member.
func (e *Evidence) moveAdvice(c diagnosis.Cluster, rehearsalHasNoNode bool) guard.Advice {
	if e.pinning == nil || c.Note.Pod != "" || len(c.Changed) == 0 {
		return guard.Advice{}
	}
	for _, r := range c.Rows {
		pod := c.Deletion.Pod(r.Name)
		isHeldBack := pod.IsNext && rehearsalHasNoNode
		isStuck := r.Pod.Trouble == guard.Unschedulable && !pod.NeedsNew && r.Claim.State == diagnosis.Usable
		if !isHeldBack && !isStuck {
			continue
		}
		if claim := e.pinning(e.memberOn(c.Set.UpdateRevision, r.Index)); claim != "" {
			return guard.Say("No node that the new template selects can use the volume of claim "+claim+".").
				Run("To delete that copy, and move "+r.Name+" to a new volume", "kubectl etcdroll replace-member NAME "+r.Name+" --healthy").
				For(guard.Subject{Set: c.Set})
		}
	}
	return guard.Advice{}
}
