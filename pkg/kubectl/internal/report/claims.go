package report

import (
	"context"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// This file says that a claim with a member's data is being deleted, in each command that must not be silent about it.

// claimsComeFirst says that a command keeps a copy that would go with its pod. A copy that is to be replaced needs none.
func (found faults) claimsComeFirst() bool {
	isKept := func(claim diagnosis.Finding) bool {
		return !slices.ContainsFunc(found.ofData, func(f diagnosis.Finding) bool {
			return f.Subject == claim.Subject && f.Remedy.Action == diagnosis.ReplaceMember
		})
	}
	if !slices.ContainsFunc(found.claims, isKept) {
		return false
	}
	first := found.claims[0]
	if first.Remedy.Action == diagnosis.RetainVolume || len(found.ofData)+len(found.troubles) == 0 {
		return true
	}
	// A member that is up waits until the others are.
	return slices.ContainsFunc(found.troubles, func(f diagnosis.Finding) bool { return f.Subject == first.Subject })
}

// savesClaims also names the other faults, because a person who only sees the claims would not know why members are down.
func (d causeFinder) savesClaims() cause {
	if !d.claimsComeFirst() {
		return cause{}
	}
	c := describe("is about to lose data", slices.Concat(d.faults.claims[:1], d.ofData, d.troubles))
	c.evidence[0] = describeClaims(d.faults.claims)
	return c
}

// describeClaims gives the reason once, and then only names the pods.
func describeClaims(list []diagnosis.Finding) string {
	others := lookup.Map(list[1:], func(f diagnosis.Finding) string { return f.Subject })
	if len(others) == 0 {
		return list[0].String()
	}
	return list[0].String() + ", and so would " + strings.Join(others, " and ")
}

// claimsWarning has no commands, so it changes no exit code. It is nil if there are no such claims.
func claimsWarning(list []diagnosis.Finding, status string) *check.Finding {
	if len(list) == 0 {
		return nil
	}
	return &check.Finding{Severity: check.Warn, Code: snapshot.Code(diagnosis.ClaimDeleted), What: describeClaims(list),
		Remedy: "restart and drain no such pod. For the way out, run: " + status}
}

// readClaims reads only the pods and their claims. If it cannot, it finds none.
func readClaims(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) diagnosis.Cluster {
	v := &LiveSet{Cluster: c, Set: set}
	if v.listPods(ctx) != nil {
		return diagnosis.Cluster{}
	}
	e := Evidence{deleted: readDeletedClaims(ctx, c, set, slices.Collect(maps.Values(v.Pods)))}
	return e.Join(set, observe.Read(set, v.Pod, c.Clock()))
}

// CheckClaimsOf warns of claims that are being deleted.
func CheckClaimsOf(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) []check.Finding {
	list := readClaims(ctx, c, set).DeletedClaims()
	if found := claimsWarning(list, c.Flags.PluginCommand("status", set.Namespace, set.Name)); found != nil {
		return []check.Finding{*found}
	}
	return nil
}

// GoOn writes the annotations that end a wait of the rollout. It then prints the lines, and names each pod that the
// rollout will not replace because of its claim.
func (s Status) GoOn(ctx context.Context, cli *plugin.CLI, c *plugin.Cluster, annotations map[string]any, lines ...string) error {
	cluster := readClaims(ctx, c, s.set)
	if err := c.Annotate(ctx, s.set, annotations); err != nil {
		return err
	}
	list := lookup.Where(cluster.DeletedClaims(), func(f diagnosis.Finding) bool { return cluster.Deletion.Pod(f.Subject).NeedsNew })
	if warning := claimsWarning(list, c.Flags.PluginCommand("status", s.Namespace, s.Name)); warning != nil {
		warning.What += ". etcdroll replaces no such pod"
		lines = append(lines, warning.Lines(cli.Style())...)
	}
	cli.PrintLines(lines)
	return nil
}
