package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/findings"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

const causeWidth = diagnosis.ErrorWidth // for each pod

// causeFinder finds the one cause that a person should look at first, and the safest command for it.
type causeFinder struct {
	*Status
	Evidence
	cluster diagnosis.Cluster
	faults
}

// Diagnose adds the changes, the cause and the advice. If there is no better cause than etcdroll's message, it adds none.
func (s *Status) Diagnose(e Evidence) {
	o := s.observed
	if !s.runsEtcd || o.Set.Deleting {
		return
	}
	cluster := e.Join(s.set, o)
	d := causeFinder{s, e, cluster, e.faultsOf(cluster)}
	if s.operator != "" {
		d.leaveToOperator(s.set)
	} else {
		s.addStopHazard(cluster)
	}
	if len(o.Pods) > 0 {
		s.deletionFacts = cluster.DeletionFacts
		s.addOffer(o)
	}
	s.addFaults(cluster, d.faults)
	s.addWitnesses(e.witnesses(cluster))
	s.addServices(e.services)
	for _, note := range cluster.Notes() {
		s.addNote(note)
	}
	s.claims, s.restarting = claimsWarning(d.faults.claims, s.Command("status")), podInRestart(cluster)
	// Under OnDelete, Kubernetes leaves the current revision behind for good.
	if o.Set.Managed || s.Updated < s.Replicas {
		s.Changes = e.templates.Between(d.cluster.Rollout.Base, s.UpdateRevision)
	}
	found := d.firstCause()
	// Whatever the cause is, nobody may decide on a pod without knowing that its data would go.
	if len(d.faults.claims) > 0 && !d.claimsComeFirst() {
		found.evidence = slices.Insert(found.evidence, 0, describeClaims(d.faults.claims))
	}
	if s.operator == "" {
		found = e.withPinnedVolume(found, cluster, o.Record.Jobs.NoNode)
	}
	s.setCause(found)
}

func (d causeFinder) firstCause() cause {
	for _, find := range []func() cause{
		d.savesClaims, d.dataFault, d.alarm, d.membersDown, d.functionCutOff, d.leftOvers, d.blockedTemplate, d.invalidSettings,
	} {
		if found := find(); found.exists() {
			return found
		}
	}
	return cause{}
}

// alarm is for a converged or unmanaged StatefulSet, at which the function does not look.
func (d causeFinder) alarm() cause {
	if functionLooks := d.observed.Set.Managed && !d.Converged; functionLooks || !d.observed.OutOfSpace() {
		return cause{}
	}
	advised := spaceAdvice(d.observed)
	if d.operator != "" {
		advised = plugin.LeaveToOperator(d.set)
	} else if advised.Command == "" || !d.observed.Set.Managed { // the command disarm is for managed StatefulSets
		advised = advice.Say(advised.Text + " The alarm stays until you disarm it (" + runbook.Address + "etcd-is-out-of-space).")
	}
	largest := slices.MaxFunc(d.observed.Members, func(a, b snapshot.Member) int { return cmp.Compare(a.DBSize, b.DBSize) })
	fact := fmt.Sprintf("etcd has raised the alarm for a full database; now the largest has %d bytes, %d of them in use", largest.DBSize, largest.DBInUse)
	return cause{predicate: "is out of space", code: "NOSPACE", evidence: []string{fact}, advice: advised}
}

// membersDown names every pod that is down, and advises on the first.
func (d causeFinder) membersDown() cause {
	c := describe(isNotHealthy, d.troubles)
	if !c.exists() {
		return c
	}
	first := d.troubles[0]
	if first.Cause == diagnosis.OutdatedCA {
		return c
	}
	if c.endsByRepair = d.isAboutToRepair(); c.endsByRepair {
		c.advice = advice.Say("No action is needed, because etcdroll is about to give it the latest template.")
		return c
	}
	if d.Reason == rollout.ReasonPodNotRecreated && d.signs[first.Subject].NotCreated == "" {
		c.evidence = append(c.evidence, d.wordsOfFunction()) // it has read the Events
	}
	// A probe or a script that asks all members fails for one that has no pod.
	if stray := lookup.Find(d.leftOver, func(f diagnosis.Finding) bool { return f.Cause == diagnosis.Stray }); stray != nil {
		c.evidence = append(c.evidence, stray.String())
	}
	ofOffer := cmp.Or(lookup.Find(d.troubles, func(f diagnosis.Finding) bool { return f.Subject == d.offer.pod }), &first)
	mayHelp := d.offer.Text != "" && !ofOffer.Cause.OutlastsTemplate()
	if mayHelp && !d.offer.isRisky {
		c.advice = d.offer.advice
		return c
	}
	// For a stranded pod, the new template is the cure. So the thing to deal with is what keeps that from it.
	isStranded, wait := d.cluster.Deletion.Pod(first.Subject).Stranded && first.Cause == diagnosis.NoNode, d.waitBeforeRepair()
	switch fault, cure := d.rolloutFault(); {
	case fault != "" && isStranded:
		c.evidence, c.advice = slices.Insert(c.evidence, 0, fault), cure
	case fault != "" && d.HaltID != "": // the reason of the halt stands before it
		c.evidence = slices.Insert(c.evidence, 0, fault)
	case fault != "":
		c.evidence = append(c.evidence, fault)
	case isStranded && wait.Command != "":
		c.advice = advice.Advice{}
	}
	if d.Health.State == noQuorum {
		c.advice.Text = strings.TrimSpace("Do not restart a member that answers. " + c.advice.Text)
	}
	switch {
	case mayHelp && d.offer.advice.Command != c.advice.Command:
		c.lastResort = d.offer.advice
	case wait.Command != "" && c.advice.Command == "" && first.Remedy.Action != diagnosis.RevertTemplate:
		c.advice = advice.Say(strings.TrimSpace(c.advice.Text+" "+wait.Text)).Run(wait.Purpose, wait.Command)
	default:
		c.lastResort = wait
	}
	return c
}

// isAboutToRepair says that a new template has just arrived for the one pod that is down, and that nothing is known to
// hold it. If the function does not act within this time, something does.
func (d causeFinder) isAboutToRepair() bool {
	const usualDelay = 30 * time.Second
	o, first := d.observed, d.troubles[0]
	isFree := d.Phase == rollout.PhaseRolling && d.recordIsCurrent() && d.offer.Text == ""
	needsIt := d.cluster.Deletion.Pod(first.Subject).NeedsNew && !first.Cause.OutlastsTemplate()
	isOnlyFault := len(d.troubles) == 1 && len(d.faults.claims) == 0 && d.Health.State != noQuorum
	return isFree && needsIt && isOnlyFault && d.now.Sub(o.Record.Started) < usualDelay
}

// functionCutOff blames no member for a silence that only the function meets.
func (d causeFinder) functionCutOff() cause {
	if d.Phase != rollout.PhaseBlocked || d.Reason != rollout.ReasonMemberUnreachable || d.Health.State != allUp {
		return cause{}
	}
	fact := "all members are reachable from here, but etcdroll's function could not reach them at its last check: " + d.wordsOfFunction()
	return cause{evidence: []string{fact}, advice: d.observed.Advice(rollout.ReasonNoMemberAnswers)}
}

// wordsOfFunction is its message without the command.
func (d causeFinder) wordsOfFunction() string { return safetext.EachCause(d.offer.fact, 2*causeWidth) }

func (d causeFinder) failedRehearsal() string {
	return "the new template does not pass its rehearsal: " + safetext.EachCause(d.observed.Record.RehearsalSays, 2*causeWidth)
}

// rolloutFault is what would stop the rollout even if all members were up. Its advice has no revert, which would not help
// a pod that needs the new template.
func (d causeFinder) rolloutFault() (string, advice.Advice) {
	if d.HaltID != "" && d.Reason == rollout.ReasonHookFailed {
		return d.wordsOfFunction(), advice.Say("Repair the hook.").Run(d.offer.advice.Purpose, d.offer.advice.Command)
	}
	if d.Reason == rollout.ReasonHookFailed { // it has failed again beside a stranded pod, which is a block
		return d.wordsOfFunction(), advice.Say("Repair the hook.").Run("To run it again", "kubectl etcdroll resume NAME")
	}
	if unreadable := rollout.ReasonClaimsUnreadable; d.Reason == unreadable || slices.Contains(d.observed.Record.Findings, string(unreadable)) {
		const fault = "etcdroll may not get persistentvolumeclaims, so it replaces no pod until its Role allows that"
		return fault, d.observed.Advice(unreadable)
	}
	if !d.objects {
		return "", advice.Advice{}
	}
	if found := d.templateFinding(); found != nil {
		return "the new template is refused: " + found.Key + ": " + found.What, found.Advice
	}
	if d.observed.Record.RehearsalSays != "" {
		return d.failedRehearsal(), advice.Say("If the template is right, supply what it lacks, and etcdroll retries. Otherwise correct it.")
	}
	return "", advice.Advice{}
}

// templateFinding is the first objection of a gate to the new template; nil if there is none.
func (d causeFinder) templateFinding() *findings.Finding {
	return lookup.Find(d.open, findings.Finding.IsAboutTemplate)
}

// waitBeforeRepair is for a pod that is down and lacks the new template, while the function waits for a person. It then
// repairs nothing, and offers nothing.
func (d causeFinder) waitBeforeRepair() advice.Advice {
	pod := lookup.Find(d.troubles, func(f diagnosis.Finding) bool {
		return d.cluster.Deletion.Pod(f.Subject).NeedsNew && !f.Cause.OutlastsTemplate()
	})
	switch {
	case pod == nil, d.HaltID != "": // every halt says how to end it
		return advice.Advice{}
	case len(d.faults.claims) > 0: // the data must be safe before a rollout goes on
		return advice.Advice{}
	case d.observed.Paused:
		return advice.Say("The pause keeps the new template from "+pod.Subject+".").
			Run("If that template is the cure, to end the pause", "kubectl etcdroll resume NAME")
	case d.Reason == rollout.ReasonNotApproved:
		return advice.Say("The new template waits for its approval, also for "+pod.Subject+".").
			Run("If it is the cure, to approve it", "kubectl etcdroll approve NAME")
	}
	return advice.Advice{}
}

// blockedTemplate offers the revert beside the way forward.
func (d causeFinder) blockedTemplate() cause {
	if !d.objects || d.cluster.Rollout.Base == d.UpdateRevision {
		return cause{}
	}
	c := cause{predicate: "has a new template that does not pass", evidence: []string{d.offer.fact}, advice: d.cluster.Rollout.Revert}
	forward := ""
	switch found := d.templateFinding(); {
	case d.Reason == rollout.ReasonRehearsalFailed && d.Refused:
		c.evidence, forward = []string{d.wordsOfFunction()}, "Correct the template."
	case d.Reason == rollout.ReasonRehearsalFailed:
		c.evidence, forward = []string{d.wordsOfFunction()}, "If the template is right, supply what it lacks, and etcdroll retries. Otherwise:"
	case found != nil && d.findingsLead:
		c.key, c.evidence, forward, d.revert = found.Key, []string{found.What}, strings.TrimSuffix(found.Remedy, ".")+".", c.advice
	case !d.Refused:
		return cause{}
	case d.observed.Record.RehearsalSays != "" && d.Phase == rollout.PhaseBlocked:
		c.evidence = []string{d.failedRehearsal(), d.offer.fact}
	}
	c.advice.Text = strings.TrimSpace(forward + " " + c.advice.Text)
	return c
}

func (d causeFinder) invalidSettings() cause {
	if d.Reason != rollout.ReasonConfigInvalid || !isInSettingsFile(d.offer.fact) {
		return cause{}
	}
	return cause{predicate: cannotRollOut, code: string(d.Reason), evidence: []string{d.offer.fact}, advice: editSettings(d.set)}
}

// Explains says that a gate fails only because of the members that Cause names.
func (s Status) Explains(o roll.Observed, f guard.Finding, plan snapshot.Plan) bool {
	if s.Cause == "" || len(s.Down) == 0 || f.Key != "" {
		return false
	}
	for i := range o.Pods {
		if diagnosis.WhyDown(o.Snapshot, i) != "" {
			plan = plan.Despite(i)
		}
	}
	return s.Health.State == noQuorum || f.Gate == guard.QuorumRemains || guard.JudgeGate(f.Gate, o.Snapshot, plan).Passed
}
