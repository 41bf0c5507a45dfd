package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file proposes the remedies that delete a pod. Package deletion judges them.

// DeletionFacts adds what only the diagnosis knows about the copies.
func (c Cluster) DeletionFacts() deletion.Facts {
	f := c.Deletion
	f.Pods, f.Quorum = slices.Clone(f.Pods), c.quorum()
	if len(c.rowsWith(Diverged)) > 0 || c.outrunLeader() != nil {
		f.Doubt = "the members have different data, and each copy must be saved first"
	}
	for _, r := range c.Rows[:min(len(c.Rows), len(f.Pods))] {
		f.Pods[r.Index].OutdatedCA, f.Pods[r.Index].KeptOut = c.hasOutdatedCA(r), c.isKeptOut(r)
		if cause, _ := c.Judge(r); cause != "" {
			f.Pods[r.Index].Fault = r.Name + " " + predicates[cause] + ", which a new pod does not cure"
		}
		if r.isCutOff() && c.tooFewPods() != nil { // its log may show that, although it answers nobody
			f.Pods[r.Index].OnlyLacksPeers = true
		}
	}
	return f
}

// StopHazard says how a member can lose its data or its membership when its pod ends; "" if nothing shows that.
func (c Cluster) StopHazard() string { return cmp.Or(c.Deletion.Hazard, c.Deletion.AcceptedHazard) }

func (c Cluster) judgeDeletion(action deletion.Action, r Row) deletion.Ruling {
	return deletion.Judge(deletion.Proposal{Action: action, Pod: r.Name}, c.DeletionFacts())
}

// restart proposes to delete the pod, after what the hint asks for.
func (c Cluster) restart(r Row, cause Cause) Remedy {
	isYoung := !r.Pod.Started.IsZero() && !c.hasSettled(r)
	if serves(r.Member) || isYoung { // a restart would cure nothing yet
		return cause.hint()
	}
	ruling := c.judgeDeletion(deletion.Delete, r)
	if ruling.Answer == deletion.Forbidden {
		return cause.hint("Do not restart it: " + ruling.Why + ".")
	}
	return RestartPod.With(advise(ruling, cause.entry().Hint, "If it stays down, to create the pod again with its data"))
}

// curable are the stages at which another template may help.
var curable = []Cause{NoNode, ImageMissing, SetUpFails, OutOfMemory, ProbeFails, Crashes, VolumeUnusable, SidecarFails}

// orNewTemplate adds the way to the latest template where the function does not show it: on a StatefulSet that it does
// not manage, and if only the logs show that no quorum has formed. Such members answer nobody, so the function cannot
// tell them from a fault in its own network, and would hold a correction back for good.
func (c Cluster) orNewTemplate(r Row, cause Cause, remedy Remedy) Remedy {
	pods := lookup.Where(c.Rows, Row.isCutOff)
	noneHasJoined := cause == CutOff && !AnyAnswers(c.Snapshot) && len(c.Rows)-len(pods) < c.quorum()
	switch {
	case noneHasJoined:
	case !slices.Contains(curable, cause), c.Set.Managed && !c.QuorumLost:
		return remedy
	default:
		pods = []Row{r}
	}
	whyNot := ""
	for _, r := range slices.Backward(pods) {
		switch pod, ruling := c.Deletion.Pod(r.Name), c.judgeDeletion(deletion.Update, r); {
		case !pod.NeedsNew, pod.Serves:
		case !c.Set.Managed && !pod.GetsNew: // only the function would take a changed currentRevision back
			whyNot = " Because of the partition, " + r.Name + " lacks the latest template. " +
				"With the update strategy OnDelete, each deleted pod gets it."
		case ruling.Answer == deletion.Forbidden:
			whyNot = " " + r.Name + " does not get the new template: " + ruling.Why + "."
		case !c.Set.Managed, noneHasJoined:
			text := cause.entry().Hint + " " + r.Name + " still has an earlier template."
			return RestartPod.With(advise(ruling, text, "If the latest one is the cure"))
		}
	}
	remedy.Text += whyNot
	return remedy
}

func advise(ruling deletion.Ruling, text, aim string) advice.Advice {
	return advice.Say(strings.TrimSpace(text+" "+ruling.Caution())).Run(ruling.Aim(aim), ruling.Command)
}

// ChangeOfTemplate takes a remedy that changes the template, or returns it to the revision backTo. If the restarts that
// would follow are not safe, the remedy begins with a lock, under which the change restarts no pod.
func (c Cluster) ChangeOfTemplate(remedy Remedy, backTo string) Remedy {
	if !c.Set.Unlocked() {
		return remedy
	}
	ruling := deletion.Judge(deletion.Proposal{Action: deletion.NewTemplate, BackTo: backTo}, c.DeletionFacts())
	if ruling.Answer == deletion.Safe {
		remedy.Text = strings.TrimSpace(remedy.Text + " " + ruling.Caution())
		return remedy
	}
	first, lock := "First set the update strategy OnDelete", setOnDelete
	if c.Set.Managed {
		first, lock = "First lock the StatefulSet", PartitionCommand(c.Set, c.Set.Replicas)
	}
	remedy.Text = strings.TrimSpace(remedy.Text + " " + first + ". Risk otherwise: " + ruling.Why + ".")
	if remedy.Command != "" {
		remedy.Command = lock + " && " + remedy.Command
	}
	return remedy
}

const setOnDelete = `kubectl patch statefulset NAME -p '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'`

// PartitionCommand sets the partition, and the strategy RollingUpdate if the StatefulSet has another.
func PartitionCommand(set snapshot.Set, partition int) string {
	strategy := fmt.Sprintf(`"rollingUpdate":{"partition":%d}`, partition)
	if set.Strategy != snapshot.RollingUpdate {
		strategy = `"type":"RollingUpdate",` + strategy
	}
	return `kubectl patch statefulset NAME -p '{"spec":{"updateStrategy":{` + strategy + `}}}'`
}

// DeletedClaims has a finding for each claim with data that is being deleted, the one to begin with first. All volumes
// are retained before the first pod goes, because any pod can be lost at any time.
func (c Cluster) DeletedClaims() (list []Finding) {
	doomed := lookup.Where(c.Rows, func(r Row) bool { return c.Snapshot.Claims.Of(r.Index).Name != "" && r.Name != c.Note.Pod })
	var unretained []string
	for _, r := range doomed {
		for _, claim := range c.Deletion.ClaimsOf(r.Name) {
			if !claim.Retained && claim.Volume != "" {
				unretained = append(unretained, claim.Volume)
			}
		}
	}
	slices.SortStableFunc(doomed, func(a, b Row) int { return c.claimRank(a) - c.claimRank(b) })
	for _, r := range doomed {
		claims := c.Deletion.ClaimsOf(r.Name)
		evidence := "loses " + claims.String() + ", which " + claims.Are() + " being deleted, when its pod ends"
		remedy := c.rebind(r)
		if len(unretained) > 0 {
			remedy = retain(unretained)
		}
		list = append(list, Finding{r.Name, ClaimDeleted, evidence, remedy})
	}
	return list
}

// claimRank puts a pod that is down first, and a command with a risk after those without.
func (c Cluster) claimRank(r Row) int {
	rank := 2 * int(deletion.Safe-c.judgeDeletion(deletion.Rebind, r).Answer)
	if r.Member.Reached {
		rank++
	}
	return rank
}

const claimRunbook = runbook.Address + "a-claim-is-being-deleted"

func retain(volumes []string) Remedy {
	command := "kubectl patch pv " + strings.Join(volumes, " ") + ` -p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'`
	advice := advice.Say("Do not restart it. Retain the volume, and status then shows the next step.")
	return RetainVolume.With(advice.Run("To retain it", command))
}

func (c Cluster) rebind(r Row) Remedy {
	ruling := c.judgeDeletion(deletion.Rebind, r)
	if ruling.Answer == deletion.Forbidden {
		return Investigate.With(advice.Say("Do not restart it yet: " + ruling.Why + ". See " + claimRunbook))
	}
	return RebindVolume.With(advise(ruling, "Its volume is retained.", "To restart it with a new claim for that volume"))
}

// JudgeReplacement says what else speaks against the replacement of a member, if the others allow it. lacked is
// an object that the new pod needs, and that does not exist.
func (c Cluster) JudgeReplacement(r Row, getsNewTemplate bool, lacked string) deletion.Ruling {
	f := c.DeletionFacts()
	if r.Index < len(f.Pods) {
		f.Pods[r.Index].GetsNew, f.Pods[r.Index].Lacks = getsNewTemplate, lacked
	}
	return deletion.Judge(deletion.Proposal{Action: deletion.Replace, Pod: r.Name}, f)
}
