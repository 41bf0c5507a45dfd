package plan

import (
	"context"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// This file runs checks of adopt and doctor, and keeps what concerns the change.

func (p *proposal) warnOfProbes(ctx context.Context, c change, clientPort int) {
	if p.basis == noPredecessor { // a note sends the reader to adopt -f, which has the whole advice
		return
	}
	before, after := c.memberBefore(ctx, 0), c.memberAfter(ctx, 0)
	if c.awake != nil {
		before.Set, after.Set = c.awake, withReplicas(after.Set, *c.awake.Spec.Replicas)
	}
	oldPort := clientPort
	if ports := before.Exposure().ClientPorts; len(ports) > 0 && !slices.Contains(ports, clientPort) {
		oldPort = ports[0]
	}
	old := check.Probes(before, oldPort)
	for _, found := range check.Probes(after, clientPort) {
		if !slices.ContainsFunc(old, func(f finding) bool { return f.Code == found.Code && f.Key == found.Key }) {
			p.warn(found.What + ": " + found.Remedy)
		}
	}
}

// judgeJobs refuses a change whose rollout would be blocked by a Job that cannot run. That is not final, because the same
// deployment may bring what is missing. Without a rollout, it only warns, and only if the settings change.
func (p *proposal) judgeJobs(ctx context.Context, cluster *plugin.Cluster, view *install.FunctionView, c change, observed *observe.Observation) {
	rollsOut := len(p.PodsToReplace) > 0
	if p.Unguarded || !rollsOut && !c.changesSettings(ctx, observed.Object.Annotations[keys.AnnotationConfig]) {
		return
	}
	limits := observed.Limits
	// A rehearsal that is only the default is skipped if it cannot run.
	limits.Rehearse = limits.Rehearse && observed.Settings.IsConfigured("rehearse")
	hooks := slices.Compact(strings.Fields(limits.BeforeHook + " " + limits.AfterEachHook))
	if len(hooks) == 0 && !limits.Rehearse {
		return
	}
	inCluster := lookup.Where(hooks, func(name string) bool { return !c.files.Creates("CronJob", p.Namespace, name) })
	for _, f := range slices.Concat(install.HookMistakes(ctx, cluster, c.live, inCluster), view.JobNotes(ctx, p.Name, limits)) {
		switch {
		case f.Code == "JobsNotChecked":
			p.Notes = append(p.Notes, f.What)
		case rollsOut:
			p.Findings = append(p.Findings, finding{Code: f.Code, Key: string(f.Code), What: f.What, Remedy: f.Remedy})
		default:
			p.warn(f.What + ": " + f.Remedy)
		}
	}
}

// changesSettings takes the name of the ConfigMap that has them after the apply.
func (c change) changesSettings(ctx context.Context, name string) bool {
	if name != c.live.Annotations[keys.AnnotationConfig] {
		return true
	}
	proposed, err := c.files.ConfigMap(c.live.Namespace, name)
	if err != nil {
		return false
	}
	present, err := c.present.ConfigMap(ctx, c.live.Namespace, name)
	return err != nil || present.Data[settings.ConfigKey] != proposed.Data[settings.ConfigKey]
}
