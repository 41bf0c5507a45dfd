package fn

import (
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// diagnose has only what the decision was made from, so it needs no further permission.
func (v *Reconciliation) diagnose() diagnosis.Cluster {
	o := v.Observation
	return diagnosis.Join(diagnosis.Facts{Snapshot: o.Snapshot, Deletion: o.DeletionFacts(), Rollout: diagnosis.Rollout{
		Base: o.Record.Base, Halted: v.Decision.Outcome == roll.Halted,
		Revert: advice.Say("If the change of the template can cause this, revert it."),
	}})
}

// nameFaults begins the message of a new block or halt with the faults of the data and the membership. A gate names the
// members that report such a fault, which are often the healthy ones.
func (v *Reconciliation) nameFaults() {
	d := &v.Decision
	stops := d.Outcome == roll.Blocked || d.Outcome == roll.Halted
	if !stops || d.Write == nil || d.Write.Status.Message == v.Observation.Status.Message {
		return
	}
	var faults []string
	for _, f := range v.diagnose().Findings() {
		if f.Cause != diagnosis.Alarm { // the gate says all that is known without hashes
			faults = append(faults, f.String())
		}
	}
	if len(faults) > 0 {
		const room = 300 // a command at the end of the message must still fit into the annotation
		d.Message = safetext.OneLine(strings.Join(faults, "; "), room) + "; " + d.Message
		d.Write.Status.Message = d.Message
	}
}

// haltRemedy prefers the diagnosis to the general advice for the reason. It leaves the command to the plugin, which can
// read logs and hashes, and knows the state at the time when a person acts.
func (v *Reconciliation) haltRemedy() advice.Advice {
	general := v.Decision.Advice(v.Observation.Observed)
	aboutAPod := []rollout.Reason{rollout.ReasonNotReady, rollout.ReasonPodBroken, rollout.ReasonNotHealthy, rollout.ReasonUnschedulable}
	if !slices.Contains(aboutAPod, v.Decision.Reason) {
		return general
	}
	cluster := v.diagnose()
	found := append(cluster.Findings(), cluster.Troubles()...)
	if len(found) == 0 {
		return general
	}
	advised := advice.Say(found[0].Remedy.Text + " After a repair, resume the rollout.")
	return advised.Run("For the error and the next step", "kubectl etcdroll status NAME").For(advice.Subject{Set: cluster.Set})
}
