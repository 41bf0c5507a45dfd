package plan

import (
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// recall adds what etcdroll has recorded, and no gate sees. It refuses nothing, because the cause of a failure may be
// gone, or go with this apply. The update revision of o is that of the manifest.
func (p *proposal) recall(flags plugin.ClusterFlags, o roll.Observed) {
	record := o.Record
	if record.UID != o.Set.UID || len(p.PodsToReplace) == 0 {
		return
	}
	if record.StartedRefused != nil {
		p.showWayBack(*record.StartedRefused)
	}
	report := func(what, evidence, command string) {
		p.doubt = what
		p.warn(what + ": " + terminal.OneLine(evidence) + ". For details, run: " +
			flags.PluginCommand(command, p.Namespace, p.Name))
	}
	isApplied, rehearsal := record.Target == o.Set.UpdateRevision, record.Jobs.Rehearsal
	switch {
	case !isApplied:
		if stop := lastStop(record.History, o.Set.UpdateRevision); stop.Phase == rollout.PhaseHalted || stop.Reason == rollout.ReasonRehearsalFailed {
			report("an earlier rollout of this template has failed", string(stop.Reason), "history")
		}
	case rehearsal != nil && rehearsal.Failure != "":
		report("the rehearsal of this template has failed", rehearsal.Failure, "status")
	case o.Status.Phase == rollout.PhaseHalted:
		report("the rollout of this template is halted", string(o.Status.Reason), "status")
	}
}

// lastStop returns the one at which the latest rollout of the revision was given up. It is empty if there is none.
func lastStop(history []rollout.Summary, revision string) rollout.Stop {
	rollouts := lookup.Where(history, func(rollout rollout.Summary) bool { return rollout.Target == revision })
	if len(rollouts) > 0 {
		if latest := rollouts[len(rollouts)-1]; latest.Superseded && len(latest.Stops) > 0 {
			return latest.Stops[len(latest.Stops)-1]
		}
	}
	return rollout.Stop{}
}

// showWayBack is for members that run a refused template. The gates protect what runs, so their remedy is to keep it.
func (p *proposal) showWayBack(started rollout.StartedRefused) {
	protectsWhatRuns := func(f finding) bool { return f.Gate == guard.ChangeSafe || f.Gate == guard.UpgradeSupported }
	if f := lookup.Find(p.Findings, protectsWhatRuns); f != nil {
		f.Remedy = started.Warning() + " instead of a rollout. For any other change: " + f.Remedy
	}
}
