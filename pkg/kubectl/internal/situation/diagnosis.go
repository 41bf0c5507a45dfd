package situation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

const causeWidth = diagnosis.ErrorWidth // for each pod

// Diagnosis is what only the plugin can find, because it reads more than the function.
type Diagnosis struct {
	Cause Cause
	// Faults are those of the data, the pods and the membership, in the order in which to deal with them.
	Faults    []diagnosis.Finding
	Witnesses []diagnosis.Witnesses
	// Changes are those of the template.
	Changes []string

	// Restarting is the pod that may be down without a fault.
	Restarting string
	// Claims and SharedNode have a warning of claims that are being deleted, and of a node that holds the quorum.
	Claims, SharedNode []check.Finding
	DeadServices       []advice.Advice

	deletionFacts func() deletion.Facts // nil unless the pods were read
}

// causeFinder finds the one cause that a person should look at first, and the safest command for it.
type causeFinder struct {
	*Situation
	cluster diagnosis.Cluster
	faults
}

func (s *Situation) addDiagnosis() {
	o, e := s.Observed, s.Evidence
	s.SharedNode = SharedNode(o, e.SeveralNodes)
	if !s.runsEtcd() || o.Set.Deleting {
		return
	}
	cluster := e.Join(s.Set, o)
	d := causeFinder{s, cluster, e.faultsOf(cluster)}
	if s.Operator() != "" {
		d.leaveToOperator(s.Set)
	} else {
		s.addStopHazard(cluster)
	}
	if len(o.Pods) > 0 {
		s.deletionFacts = cluster.DeletionFacts
		s.addReport()
	}
	s.addFaults(cluster, d.faults)
	s.addWitnesses(cluster)
	s.addServices()
	s.addNote(cluster.Notes()...)
	s.Claims, s.Restarting = ClaimsWarning(cluster, d.claims), podInRestart(cluster)
	// Under OnDelete, Kubernetes leaves the current revision behind for good.
	if o.Set.Managed || s.Updated < o.Set.Replicas {
		s.Changes = e.Templates.Between(cluster.Rollout.Base, o.Set.UpdateRevision)
	}
	found := d.firstCause()
	// Whatever the cause is, nobody may decide on a pod without knowing that its data would go.
	if len(d.claims) > 0 && !d.claimsComeFirst() {
		found.Evidence = slices.Insert(found.Evidence, 0, describeClaims(d.claims))
	}
	if s.Operator() == "" {
		found = e.withPinnedVolume(found, cluster, o.Record.Jobs.NoNode)
	}
	s.setCause(found)
}

func (d causeFinder) firstCause() Cause {
	for _, find := range []func() Cause{
		d.savesClaims, d.dataFault, d.alarm, d.membersDown, d.functionCutOff, d.leftOvers, d.blockedTemplate, d.invalidSettings,
	} {
		if found := find(); found.Exists() {
			return found
		}
	}
	return Cause{}
}

// alarm is for a converged or unmanaged StatefulSet, at which the function does not look.
func (d causeFinder) alarm() Cause {
	if functionLooks := d.Observed.Set.Managed && !d.Converged; functionLooks || !d.Observed.OutOfSpace() {
		return Cause{}
	}
	advised := spaceAdvice(d.Observed)
	if d.Operator() != "" {
		advised = plugin.LeaveToOperator(d.Set)
	} else if advised.Command == "" || !d.Observed.Set.Managed { // the command disarm is for managed StatefulSets
		advised = advice.Say(advised.Text + " The alarm stays until you disarm it (" + runbook.Address + "etcd-is-out-of-space).")
	}
	largest := slices.MaxFunc(d.Observed.Members, func(a, b snapshot.Member) int { return cmp.Compare(a.DBSize, b.DBSize) })
	fact := fmt.Sprintf("etcd has raised the alarm for a full database; now the largest has %d bytes, %d of them in use", largest.DBSize, largest.DBInUse)
	return Cause{Predicate: "is out of space", Code: "NOSPACE", Evidence: []string{fact}, Advice: advised}
}

// membersDown names every pod that is down, and advises on the first.
func (d causeFinder) membersDown() Cause {
	c := describe(IsNotHealthy, d.troubles)
	if !c.Exists() {
		return c
	}
	first := d.troubles[0]
	if first.Cause == diagnosis.OutdatedCA {
		return c
	}
	if c.endsByRepair = d.isAboutToRepair(); c.endsByRepair {
		c.Advice = advice.Say("No action is needed, because etcdroll is about to give it the latest template.")
		return c
	}
	if d.Reason == rollout.ReasonPodNotRecreated && d.Evidence.Signs[first.Subject].NotCreated == "" {
		c.Evidence = append(c.Evidence, d.wordsOfFunction()) // it has read the Events
	}
	// A probe or a script that asks all members fails for one that has no pod.
	if stray := lookup.Find(d.leftOver, func(f diagnosis.Finding) bool { return f.Cause == diagnosis.Stray }); stray != nil {
		c.Evidence = append(c.Evidence, stray.String())
	}
	ofOffer := cmp.Or(lookup.Find(d.troubles, func(f diagnosis.Finding) bool { return f.Subject == d.Report.pod }), &first)
	mayHelp := d.Report.Cures && !ofOffer.Cause.OutlastsTemplate()
	if mayHelp && !d.Report.isRisky {
		c.Advice = d.Report.Advice()
		return c
	}
	if move := d.Observed.HeldMove(); move != nil && len(d.troubles) == 1 && first.Subject == d.Observed.Set.PodName(move.Index) {
		return withHeldMove(c, first.Subject, move.Why)
	}
	// For a stranded pod, the new template is the cure. So the thing to deal with is what keeps that from it.
	isStranded, wait := d.cluster.Deletion.Pod(first.Subject).Stranded && first.Cause == diagnosis.NoNode, d.waitBeforeRepair()
	fault := d.rolloutFault()
	switch c.Names = fault.Names; {
	case fault.Exists() && isStranded:
		c.Evidence, c.Advice = append(fault.Evidence, c.Evidence...), fault.Advice
	case fault.Exists() && d.HaltID != "": // the reason of the halt stands before it
		c.Evidence = append(fault.Evidence, c.Evidence...)
	case fault.Exists():
		c.Evidence = append(c.Evidence, fault.Evidence...)
	case isStranded && wait.Command != "":
		c.Advice = advice.Advice{}
	}
	if d.Health.State == NoQuorum {
		c.Advice.Text = strings.TrimSpace("Do not restart a member that answers. " + c.Advice.Text)
	}
	switch {
	case mayHelp && d.Report.Advice().Command != c.Advice.Command:
		c.LastResort = d.Report.Advice()
	case wait.Command != "" && c.Advice.Command == "" && first.Remedy.Action != diagnosis.RevertTemplate:
		c.Advice = advice.Say(strings.TrimSpace(c.Advice.Text+" "+wait.Text)).Run(wait.Purpose, wait.Command)
	default:
		c.LastResort = wait
	}
	return c
}

// withHeldMove is for a pod that gets the template although the rollout waits for a person. So it does not advise to end that wait.
func withHeldMove(c Cause, pod, obstacle string) Cause {
	c.Advice = advice.Say("Wait. " + pod + " gets the held template once its rehearsal has passed on a new node, and the hold can stay.")
	if obstacle != "" {
		c.Evidence = append([]string{safetext.EachCause(obstacle, 2*causeWidth)}, c.Evidence...)
		c.Advice = advice.Say("Remove that obstacle, or correct the template. " + pod + " then gets the held template, and the hold can stay.")
	}
	return c
}

// isAboutToRepair says that a new template has just arrived for the one pod that is down, and that nothing is known to
// hold it. If the function does not act within this time, something does.
func (d causeFinder) isAboutToRepair() bool {
	const usualDelay = 30 * time.Second
	o, first := d.Observed, d.troubles[0]
	isFree := d.Phase == rollout.PhaseRolling && d.RecordIsCurrent() && !d.Report.Cures
	needsIt := d.cluster.Deletion.Pod(first.Subject).NeedsNew && !first.Cause.OutlastsTemplate()
	isOnlyFault := len(d.troubles) == 1 && len(d.faults.claims) == 0 && d.Health.State != NoQuorum
	return isFree && needsIt && isOnlyFault && o.Now.Sub(o.Record.Started) < usualDelay
}

// functionCutOff blames no member for a silence that only the function meets.
func (d causeFinder) functionCutOff() Cause {
	if d.Phase != rollout.PhaseBlocked || d.Reason != rollout.ReasonMemberUnreachable || d.Health.State != AllUp {
		return Cause{}
	}
	fact := "all members are reachable from here, but etcdroll's function could not reach them at its last check: " + d.wordsOfFunction()
	return Cause{Evidence: []string{fact}, Advice: d.Observed.Advice(rollout.ReasonNoMemberAnswers)}
}

// wordsOfFunction is its message without the command.
func (d causeFinder) wordsOfFunction() string { return safetext.EachCause(d.Report.Fact, 2*causeWidth) }

func (d causeFinder) failedRehearsal() string {
	return "the new template does not pass its rehearsal: " + safetext.EachCause(d.Observed.Record.RehearsalSays, 2*causeWidth)
}

// rolloutFault is what would stop the rollout even if all members were up. Its advice has no revert, which would not help
// a pod that needs the new template.
func (d causeFinder) rolloutFault() Cause {
	fault := func(fact string, cure advice.Advice, names ...string) Cause {
		return Cause{Evidence: []string{fact}, Advice: cure, Names: names}
	}
	unreadable, record := rollout.ReasonClaimsUnreadable, d.Observed.Record
	switch found := d.templateFinding(); {
	case d.Reason == rollout.ReasonHookFailed && d.HaltID != "":
		return fault(d.wordsOfFunction(), advice.Say("Repair the hook.").Run(d.Report.Advice().Purpose, d.Report.Command))
	case d.Reason == rollout.ReasonHookFailed: // it has failed again beside a stranded pod, which is a block
		return fault(d.wordsOfFunction(), d.run("Repair the hook.", "To run it again", "resume NAME"))
	case d.Reason == unreadable, slices.Contains(record.Findings, string(unreadable)):
		const fact = "etcdroll may not get persistentvolumeclaims, so it replaces no pod until its Role allows that"
		return fault(fact, d.Observed.Advice(unreadable))
	case found != nil:
		return fault("the new template is refused: "+found.Key+": "+found.What, found.Advice(), found.Key)
	case d.Objects && record.RehearsalSays != "":
		return fault(d.failedRehearsal(), advice.Say("If the template is right, supply what it lacks, and etcdroll retries. Otherwise correct it."))
	}
	return Cause{}
}

// templateFinding is the first objection of a gate to the new template; nil if there is none.
func (d causeFinder) templateFinding() *check.Finding {
	return lookup.Find(d.Open, check.Finding.IsAboutTemplate)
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
	case d.Observed.Paused:
		return advice.Say("The pause keeps the new template from "+pod.Subject+".").
			Run("If that template is the cure, to end the pause", "kubectl etcdroll resume NAME")
	case d.Reason == rollout.ReasonNotApproved:
		return advice.Say("The new template waits for its approval, also for "+pod.Subject+".").
			Run("If it is the cure, to approve it", "kubectl etcdroll approve NAME")
	}
	return advice.Advice{}
}

// blockedTemplate offers the revert beside the way forward.
func (d causeFinder) blockedTemplate() Cause {
	if !d.Objects || d.cluster.Rollout.Base == d.Observed.Set.UpdateRevision {
		return Cause{}
	}
	c := Cause{Predicate: "has a new template that does not pass", Evidence: []string{d.Report.Fact}, Names: d.Report.Names, Advice: d.cluster.Rollout.Revert}
	forward := ""
	switch found := d.templateFinding(); {
	case d.Reason == rollout.ReasonRehearsalFailed && d.isRefused:
		c.Evidence, forward = []string{d.wordsOfFunction()}, "Correct the template."
	case d.Reason == rollout.ReasonRehearsalFailed:
		c.Evidence, forward = []string{d.wordsOfFunction()}, "If the template is right, supply what it lacks, and etcdroll retries. Otherwise:"
	case found != nil && d.FindingsLead:
		c.Key, c.Names, c.Evidence, c.Revert = found.Key, nil, []string{found.What}, c.Advice
		forward = strings.TrimSuffix(found.Advice().String(), ".") + "."
	case !d.isRefused:
		return Cause{}
	case d.Observed.Record.RehearsalSays != "" && d.Phase == rollout.PhaseBlocked:
		c.Evidence = []string{d.failedRehearsal(), d.Report.Fact}
	}
	c.Advice.Text = strings.TrimSpace(forward + " " + c.Advice.Text)
	return c
}

func (d causeFinder) invalidSettings() Cause {
	if d.Reason != rollout.ReasonConfigInvalid || !d.Report.InSettingsFile {
		return Cause{}
	}
	return Cause{Predicate: cannotRollOut, Code: string(d.Reason), Evidence: []string{d.Report.Fact}, Names: d.Report.Names, Advice: editSettings(d.Set)}
}

// Explains says that a gate fails only because of the members that Cause names.
func (s Situation) Explains(f guard.Finding, plan snapshot.Plan) bool {
	o := s.Observed
	if !s.Cause.Exists() || len(s.Down) == 0 || f.Key != "" {
		return false
	}
	for i := range o.Pods {
		if diagnosis.WhyDown(o.Snapshot, i) != "" {
			plan = plan.Despite(i)
		}
	}
	return s.Health.State == NoQuorum || f.Gate == guard.QuorumRemains || guard.JudgeGate(f.Gate, o.Snapshot, plan).Passed
}

// Cause is what a person should look at first. Its zero value is none.
type Cause struct {
	// Predicate and Code make the headline, unless a halt or a block has its own.
	Predicate, Code string
	Evidence        []string
	// Names has the keys of the findings that Evidence tells.
	Names      []string
	Advice     advice.Advice
	LastResort advice.Advice

	// Key names the finding of a gate, if the cause is one. Advice is then its remedy and Revert in one.
	Key    string
	Revert advice.Advice

	// IsObstacle says that the cause is in the installation, so that what the rollout waits for still counts.
	IsObstacle   bool
	endsByRepair bool
}

// The predicates, which follow the name of the StatefulSet.
const (
	losesData      = "is about to lose data"
	IsNotHealthy   = "is not healthy"
	needsAttention = "needs attention"
	cannotRollOut  = "cannot be rolled out"
)

// Exists is false if there is no better cause than etcdroll's message.
func (c Cause) Exists() bool { return cmp.Or(c.Evidence...) != "" }

// describe names every finding, and advises on the first.
func describe(predicate string, list []diagnosis.Finding) Cause {
	if len(list) == 0 {
		return Cause{}
	}
	evidence := lookup.Map(list, diagnosis.Finding.String)
	return Cause{Predicate: predicate, Code: string(list[0].Cause), Evidence: evidence, Advice: list[0].Remedy.Advice}
}

func (s *Situation) setCause(c Cause) {
	subject := advice.Subject{Set: s.Observed.Set}
	c.Advice, c.LastResort, c.Revert = c.Advice.For(subject), c.LastResort.For(subject), c.Revert.For(subject)
	s.Cause = c
	s.name()
}
