package roll

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// This file gathers the facts for package deletion, which judges each deletion of a pod.

// DeletionFacts has the facts of all pods, so that the plugin judges its advice as etcdroll judges its own steps.
func (o Observed) DeletionFacts() deletion.Facts {
	o.MayDelete = snapshot.No // a person takes the step, whatever permissions were seen
	return newView(o).deletionFacts(o.podsWhere(func(int) bool { return true })...)
}

func (v *view) deletionFacts(indexes ...int) deletion.Facts {
	set := v.o.Set
	answers := v.o.someMemberAnswers()
	f := deletion.Facts{
		Namespace: set.Namespace, Name: set.Name, Replicas: set.Replicas, Surplus: v.surplusPods(),
		FurtherClaims:     map[string]deletion.Claims{},
		NobodyAnswers:     !answers,
		QuorumIsLost:      v.o.quorumIsLost(),
		TooFewRun:         v.o.fewerRunThan(quorum.OfPods(set.Replicas)),
		CurrentIsOutgrown: v.allHaveUpgraded(),
	}
	for _, m := range v.o.Members {
		f.SurplusMembers = max(f.SurplusMembers, len(m.Peers)-set.Replicas)
	}
	f.Exchanged, f.NewMember = v.o.membersWereExchanged(), v.o.newMember()
	f.Hazard, f.AcceptedHazard = v.o.hazards()
	if !answers && v.o.anyPod(v.o.runs) {
		f.Unchecked = "First ask the plugin's command status, because etcdroll reaches no member."
	}
	if set.Strategy == snapshot.RollingUpdate && set.MaxUnavailable > 1 {
		f.Unpaced = "rollingUpdate.maxUnavailable is more than 1"
	}
	if advice.IsPlainName(v.target()) { // it comes from a field that people can write
		f.NewRevision = v.target()
	}
	for _, i := range indexes {
		pod := deletion.Pod{Name: set.PodName(i), State: v.o.factsOf(i).classify().reason, Exists: v.o.Pod(i).Exists}
		pod.Revision, pod.Unlocked = v.o.Pod(i).Revision, set.Unlocked() && i >= set.Partition
		verdict := v.judge(v.o.planFor(i))
		v.addVote(&pod, i, verdict)
		v.addClaims(&f, &pod, i)
		v.addSuccessor(&pod, i, verdict)
		f.Pods = append(f.Pods, pod)
	}
	return f
}

// newMember is the first that has taken the place of a recorded one in the known cluster.
func (o *Observed) newMember() deletion.Pod {
	for i, m := range o.Members {
		isNew := o.Baseline.Members[i] != 0 && o.Baseline.Members[i] != m.ID
		if isNew && m.Cluster == o.Baseline.Cluster {
			return deletion.Pod{Name: o.Set.PodName(i), Serves: m.Read == snapshot.Yes}
		}
	}
	return deletion.Pod{}
}

func (o *Observed) runs(i int) bool { return o.Member(i).Reached || etcdMayRunIn(o.Pod(i)) }

// quorumIsLost needs evidence. That no member serves may only mean that etcdroll reaches none.
func (o *Observed) quorumIsLost() bool {
	return o.fewerRunThan(quorum.OfPods(o.Set.Replicas)) || o.someMemberAnswers() && !o.someMemberKnowsALeader()
}

func (o *Observed) fewerRunThan(needed int) bool {
	return !o.hasQuorum() && len(o.podsWhere(o.runs)) < needed
}

func votersListedBy(m snapshot.Member) int {
	return len(slices.DeleteFunc(slices.Clone(m.Peers), func(p snapshot.Peer) bool { return p.Learner }))
}

func (o *Observed) someMemberAnswers() bool {
	return slices.ContainsFunc(o.Members, func(m snapshot.Member) bool { return m.Reached })
}

func (o *Observed) someMemberKnowsALeader() bool {
	return slices.ContainsFunc(o.Members, func(m snapshot.Member) bool { return m.Leader != 0 })
}

// surplusPods names each pod that may exist above the replicas. The status says how many are left, but not which.
func (v *view) surplusPods() (names []string) {
	if !v.o.cannotScaleDown() || !v.judge(snapshot.HealthOnly).Get(guard.QuorumRemains).Passed {
		return nil
	}
	for i := v.o.Set.Replicas; i < max(snapshot.MaxReplicas, v.o.Set.Replicas+1); i++ {
		names = append(names, v.o.Set.PodName(i))
	}
	return names
}

// hazards are the findings of the gate TemplateSafe that are about the end of any pod.
func (o *Observed) hazards() (standing, accepted string) {
	if o.Template.Data == snapshot.Ephemeral {
		accepted = "its data directory does not outlive the pod"
	}
	waived := guard.JudgeGate(guard.TemplateSafe, o.Snapshot, snapshot.HealthOnly).Override != ""
	for _, f := range guard.TemplateFindings(o.Snapshot) {
		switch {
		case f.Code == snapshot.CodeFlagRemoved, f.Code == snapshot.CodeGraceTooShort:
		case f.Blocks() && !waived:
			standing = cmp.Or(standing, f.Measured)
		default:
			accepted = cmp.Or(accepted, f.Measured)
		}
	}
	return standing, accepted
}

func (v *view) addVote(pod *deletion.Pod, i int, verdict guard.Verdict) {
	m := v.o.Member(i)
	pod.Runs, pod.Serves, pod.HasNoVote = v.o.runs(i), serves(m), v.o.surelyHasNoVote(i)
	pod.OnlyLacksPeers = v.o.onlyLacksPeers(i)
	pod.Leads = v.o.namedAsLeader(i) && !m.CannotMoveLeadership()
	pod.OthersAreQuorum = v.o.quorumWithout(i, func(int) bool { return true })
	health := append(verdict.For(guard.ForHealth), verdict.Get(guard.QuorumRemains))
	if pod.GatesPass = health.Allows(); !pod.GatesPass {
		first := append(health.Causes(), health.Objections()...)[0]
		pod.Objection = first.Measured
	}
	if !pod.Serves {
		pod.Busy = v.o.busyWith(i)
	}
}

// onlyLacksPeers is false for a pod with a fault of its own, for which Kubernetes holds the others back.
func (o *Observed) onlyLacksPeers(i int) bool {
	m := o.Member(i)
	holdsThemBack := o.Pod(i).SidecarFails && i+1 < o.Set.Replicas && o.heldBack(i+1)
	return m.Reached && !holdsThemBack && o.fewerRunThan(quorum.OfBoth(votersListedBy(m), o.Set.Replicas))
}

// quorumWithout says that the voters that serve are a majority without this one, if only those count that the caller wants.
func (o *Observed) quorumWithout(index int, counts func(i int) bool) bool {
	votes, listed := 0, 0
	for i, m := range o.Members {
		staysAndServes := i != index && serves(m) && !o.Pod(i).Missing()
		if staysAndServes && !m.Learner && counts(i) {
			votes, listed = votes+1, max(listed, cmp.Or(votersListedBy(m), o.Set.Replicas))
		}
	}
	return votes >= quorum.OfList(listed)
}

func (o *Observed) keepsClaim(i int) bool { return o.Claims.Of(i).Name == "" }

// lacksClaimsOf is false for a pod without a node, because Kubernetes keeps no deleted claim for such a pod.
func (o *Observed) lacksClaimsOf(i int) bool { return o.Claims.Denied && o.Pod(i).Node != "" }

func (v *view) addClaims(f *deletion.Facts, pod *deletion.Pod, i int) {
	var all deletion.Claims
	for _, claim := range v.o.Claims.AllOf(i) {
		if !advice.IsPlainName(claim.Volume) {
			claim.Volume = ""
		}
		all = append(all, deletion.Claim{Deleted: claim.Name, Volume: claim.Volume, Retained: claim.Retained})
	}
	if len(all) > 0 {
		pod.Claim, f.FurtherClaims[pod.Name] = all[0], all[1:]
	}
	pod.ClaimsUnread = v.o.lacksClaimsOf(i)
	pod.OthersKeepClaims = v.o.quorumWithout(i, v.o.keepsClaim)
}

func (v *view) addSuccessor(pod *deletion.Pod, i int, verdict guard.Verdict) {
	set := v.o.Set
	if v.o.heldBack(i) {
		pod.HeldBackBy = set.PodName(v.o.lowestUnusable())
	}
	pod.GetsNew = v.o.RecreatesWithNewTemplate() || set.Strategy == snapshot.RollingUpdate && i >= set.Partition
	if !pod.GetsNew && v.o.Pod(i).Revision != set.CurrentRevision {
		pod.DownOnCurrent = v.downOn(set.CurrentRevision)
	}
	if pod.NeedsNew = v.o.lacksTarget(i); !pod.NeedsNew {
		pod.WasDown = v.wasDownOnBase(i)
		return
	}
	if !pod.Serves {
		verdict = v.judge(v.o.planOfAPerson(i))
	}
	if aboutTemplate := onlyTemplate(verdict); !aboutTemplate.Allows() {
		pod.Refusal = explain(aboutTemplate)
	}
	pod.IsNext, pod.Flaw, pod.RaisesVersion = i == v.next.pod, v.flawFor(i), v.mayRaiseVersion(i)
	// A rehearsal that is being retried has no verdict yet, but a person must know how it has last ended.
	if r := v.o.Record; pod.Flaw == "" && r.RehearsalSays != "" && r.Target == v.target() && !r.Jobs.NoNode {
		pod.Flaw = "the new template has not passed its rehearsal"
	}
	pod.Hold, pod.DownOnNew, pod.Stranded = v.holdOf(i), v.downOn(v.target()), v.o.isStranded(i)
}

// wasDownOnBase infers what the record does not store. etcdroll promotes a template only while a pod is not Ready, and
// takes that pod first. So the answer holds for the only pod that has the new template.
func (v *view) wasDownOnBase(index int) bool {
	promotion := v.promotionOfTarget()
	leftBase := promotion.Writes > 0 && promotion.From == v.rec.Base
	wasForAnother := v.o.anyPod(func(i int) bool { return i != index && v.o.state(i) == podServing })
	// A rollout that was given up may have left the pod on a third template.
	for _, earlier := range slices.Backward(v.rec.History) {
		if !earlier.Superseded {
			break
		}
		if _, hasReplacedIt := earlier.Pods[index]; hasReplacedIt || earlier.Restarted {
			return false
		}
	}
	return leftBase && !wasForAnother
}

// downOn names a pod that is down on this revision; "" if there is none.
func (v *view) downOn(revision string) string {
	for i, pod := range v.o.Pods {
		if pod.Exists && pod.Revision == revision && v.o.state(i).down() {
			return v.o.Set.PodName(i)
		}
	}
	return ""
}

// onlyTemplate keeps the gates that judge the new template, whatever the health of the cluster.
func onlyTemplate(verdict guard.Verdict) guard.Verdict { return verdict.Only(templateGates...) }

var templateGates = []snapshot.Gate{guard.TemplateSafe, guard.ChangeSafe, guard.UpgradeSupported}

var holdNames = map[wait]string{
	forHalt: "the end of the halt", forPause: "the end of the pause", forApproval: "its approval",
	forWave: "a lower wave", forLimit: "its turn among the StatefulSets", forWindow: "the maintenance window",
	forLastMember: "the hold of the last member", forJobs: "the rehearsal and the hooks",
}

// holdOf names all that the table makes the pod wait for. A repair skips the hold of the last member, but a person
// should know that it ends.
func (v *view) holdOf(index int) string {
	var names []string
	row := table[v.taskFor(index).cause]
	for w := forHalt; w <= forJobs; w++ {
		counts := w == forLastMember && !v.o.OutOfSpace() || w != forFlaw && slices.Contains(row, w)
		asksForIt := w == forHalt && v.o.Status.Reason == rollout.ReasonDeleteNeeded
		if counts && !asksForIt && v.applies(w, index) {
			names = append(names, holdNames[w])
		}
	}
	return strings.Join(names, " and ")
}
