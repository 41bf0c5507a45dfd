package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

const (
	manual     = "https://github.com/etcdroll/etcdroll/blob/main/docs/"
	causeWidth = diagnosis.ErrorWidth // for each pod
)

// causeFinder finds the one cause that a person should look at first, and the safest command for it.
type causeFinder struct {
	*Status
	Evidence
	set     *appsv1.StatefulSet
	o       roll.Observed
	cluster diagnosis.Cluster
	faults
}

// Diagnose adds the changes, the cause and the advice. If there is no better cause than etcdroll's message, it adds none.
func (s *Status) Diagnose(set *appsv1.StatefulSet, o roll.Observed, e Evidence) {
	if !o.Set.Managed || o.Set.Deleting {
		return
	}
	cluster := e.Join(set, o)
	d := causeFinder{s, e, set, o, cluster, e.faultsOf(cluster)}
	if len(o.Pods) > 0 {
		s.deletionFacts = cluster.DeletionFacts
		s.addOffer(o)
	}
	s.addFaults(cluster, d.faults)
	s.addServices(e.services)
	s.claims = claimsWarning(d.faults.claims, s.Command("status"))
	s.Changes = e.templates.Between(d.base(), s.UpdateRevision)
	for _, find := range []func() (string, guard.Advice){
		d.savesClaims, d.dataFault, d.alarm, d.membersDown, d.leftOvers, d.blockedTemplate, d.invalidSettings,
	} {
		if cause, advice := find(); cause != "" {
			s.Cause, s.Advice = cause, s.Flags.AddTo(advice.For(guard.Subject{Set: o.Set}).String())
			break
		}
	}
	// Whatever the cause is, nobody may decide on a pod without knowing that its data would go.
	if len(d.faults.claims) > 0 && !d.claimsComeFirst() {
		s.Cause += "; " + describeClaims(d.faults.claims)
	}
}

func (d causeFinder) base() string { return baseOf(d.o) }

// baseOf is the revision from which the rollout has begun.
func baseOf(o roll.Observed) string { return cmp.Or(o.Record.Base, o.Set.CurrentRevision) }

// alarm is for a converged StatefulSet, at which the function does not look.
func (d causeFinder) alarm() (string, guard.Advice) {
	if !d.Converged || !d.o.OutOfSpace() {
		return "", guard.Advice{}
	}
	advice := spaceAdvice(d.o)
	if advice.Command == "" {
		advice = guard.Say(advice.Text+" After that rollout, disarm the alarm ("+manual+"runbooks.md#etcd-is-out-of-space).").
			Run("To change the flag without your deployment tool", "kubectl edit statefulset NAME")
	}
	largest := slices.MaxFunc(d.o.Members, func(a, b guard.Member) int { return cmp.Compare(a.DBSize, b.DBSize) })
	return fmt.Sprintf("a database has reached its quota; the largest has %d bytes, %d of them in use", largest.DBSize, largest.DBInUse), advice
}

// membersDown names every pod that is down, and advises on the first.
func (d causeFinder) membersDown() (string, guard.Advice) {
	cause, advice := describe(d.troubles)
	if cause == "" {
		return "", advice
	}
	first := d.troubles[0]
	if d.Reason == roll.ReasonPodNotRecreated && first.Remedy.Action == diagnosis.Investigate {
		cause += "; " + safetext.BothEnds(d.Message, 2*causeWidth) // the function has read the Events
	}
	ofOffer := cmp.Or(lookup.Find(d.troubles, func(f diagnosis.Finding) bool { return f.Subject == d.offer.pod }), &first)
	mayHelp := d.offer.Text != "" && !ofOffer.Cause.OutlastsTemplate()
	if mayHelp && !d.offer.isRisky {
		return cause, guard.Say(d.offer.Text)
	}
	// For a stranded pod, the new template is the cure. So the thing to deal with is what keeps that from it.
	isStranded, wait := d.cluster.Deletion.Pod(first.Subject).Stranded && first.Cause == diagnosis.NoNode, d.waitBeforeRepair()
	switch fault, cure := d.rolloutFault(); {
	case fault != "" && isStranded:
		cause, advice = fault+"; "+cause, cure
	case fault != "" && d.HaltID != "": // the reason of the halt stands before it
		cause = fault + "; " + cause
	case fault != "":
		cause += "; " + fault
	case isStranded && wait.Command != "":
		advice = guard.Advice{}
	}
	if d.Health.State == noQuorum {
		advice.Text = strings.TrimSpace("Do not restart a member that answers. " + advice.Text)
	}
	switch {
	case mayHelp && !strings.HasSuffix(d.offer.Text, ": "+advice.Command):
		d.LastResort = d.Flags.AddTo(d.offer.Text)
	case wait.Command != "" && advice.Command == "" && first.Remedy.Action != diagnosis.RevertTemplate:
		return cause, guard.Say(strings.TrimSpace(advice.Text+" "+wait.Text)).Run(wait.Purpose, wait.Command)
	case wait.Command != "":
		d.LastResort = d.Flags.AddTo(wait.For(guard.Subject{Set: d.o.Set}).String())
	}
	if d.LastResort != "" && first.Remedy.Risk == diagnosis.Harmless { // its command cures nothing
		d.oneAdvice = strings.TrimSpace(advice.Text + " Last resort: " + d.LastResort)
	}
	return cause, advice
}

// rolloutFault is what would stop the rollout even if all members were up. Its advice has no revert, which would not help
// a pod that needs the new template.
func (d causeFinder) rolloutFault() (string, guard.Advice) {
	if d.HaltID != "" && d.Reason == roll.ReasonHookFailed {
		failure, command, _ := strings.Cut(d.Message, "; to see its log, run: ")
		return safetext.BothEnds(failure, 2*causeWidth), guard.Say("Repair the hook, and then resume.").Run("To see its log", command)
	}
	if !d.objects {
		return "", guard.Advice{}
	}
	if found := d.templateFinding(); found != nil {
		return "the new template is refused: " + found.Key + ": " + found.What, guard.Say(found.safeWay())
	}
	if words := d.o.Record.RehearsalSays; words != "" {
		return "the new template does not pass its rehearsal: " + safetext.OneLine(words, 2*causeWidth),
			guard.Say("Correct the template. If it is right, supply what it lacks; etcdroll retries.")
	}
	return "", guard.Advice{}
}

// templateFinding is the first objection of a gate to the new template; nil if there is none.
func (d causeFinder) templateFinding() *Finding {
	return lookup.Find(d.Findings, func(f Finding) bool {
		return f.Gate == guard.ChangeSafe || f.Gate == guard.UpgradeSupported || f.Code == guard.CodeFlagRemoved
	})
}

// waitBeforeRepair is for a pod that is down and lacks the new template, while the function waits for a person. It then
// repairs nothing, and offers nothing.
func (d causeFinder) waitBeforeRepair() guard.Advice {
	pod := lookup.Find(d.troubles, func(f diagnosis.Finding) bool {
		return d.cluster.Deletion.Pod(f.Subject).NeedsNew && !f.Cause.OutlastsTemplate()
	})
	switch {
	case pod == nil, d.HaltID != "": // every halt says how to end it
		return guard.Advice{}
	case d.o.Paused:
		return guard.Say("The pause keeps the new template from "+pod.Subject+".").
			Run("If that template is the cure, to end the pause", "kubectl etcdroll resume NAME")
	case d.Reason == roll.ReasonNotApproved:
		return guard.Say("The new template waits for its approval, also for "+pod.Subject+".").
			Run("If it is the cure, to approve it", "kubectl etcdroll approve NAME")
	}
	return guard.Advice{}
}

// blockedTemplate offers the revert beside the way forward.
func (d causeFinder) blockedTemplate() (string, guard.Advice) {
	if !d.objects || d.base() == d.UpdateRevision {
		return "", guard.Advice{}
	}
	cause, advice, found := d.Message, d.cluster.Rollout.Revert, d.templateFinding()
	switch {
	case d.Reason == roll.ReasonRehearsalFailed && d.Refused:
		cause, advice.Text = safetext.BothEnds(cause, 2*causeWidth), "Correct the template. "+advice.Text
	case d.Reason == roll.ReasonRehearsalFailed:
		cause, advice.Text = safetext.BothEnds(cause, 2*causeWidth), "If the template is right, supply what it lacks; etcdroll retries. "+advice.Text
	case found != nil && (d.Reason == roll.ReasonGatesFailed || d.Phase == roll.PhasePaused) && !d.missesFinding:
		d.causeKey = found.Key
		cause, advice.Text = found.Key+": "+found.What, found.safeWay()+" "+advice.Text
	case !d.Refused:
		return "", guard.Advice{}
	case d.o.Record.RehearsalSays != "" && d.Phase == roll.PhaseBlocked:
		cause = "the new template does not pass its rehearsal: " + safetext.OneLine(d.o.Record.RehearsalSays, 2*causeWidth) + "; also, " + cause
	}
	advice.Text = strings.TrimSpace(advice.Text)
	return cause, advice
}

func (d causeFinder) invalidSettings() (string, guard.Advice) {
	name := d.set.Annotations[events.AnnotationConfig]
	if d.Reason != roll.ReasonConfigInvalid || !d.settingsFail {
		return "", guard.Advice{}
	}
	return d.Message, guard.Say("").Run("To correct the settings", "kubectl edit configmap "+name+" -n "+d.Namespace)
}

// Explains says that a gate fails only because of the members that Cause names.
func (s Status) Explains(o roll.Observed, f guard.Finding, plan guard.Plan) bool {
	if s.Cause == "" || len(s.Down) == 0 || f.Key != "" {
		return false
	}
	for i := range o.Pods {
		if diagnosis.WhyDown(o.Snapshot, i) != "" {
			plan = plan.Despite(i)
		}
	}
	return s.Health.State == noQuorum || f.Gate == guard.QuorumRemains || f.Gate == guard.DisruptionAllowed || guard.JudgeGate(f.Gate, o.Snapshot, plan).Passed
}
