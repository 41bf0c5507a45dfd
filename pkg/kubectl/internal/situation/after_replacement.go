package situation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file has what a person must set up for the replacement of a member, and undo afterwards.

// MissingLock is nil unless Kubernetes may restart a pod by itself. A pod whose member was removed can be Ready, so a
// pending update would go on, and take a second voter. Any apply can begin one, so the lock is needed in each case.
func MissingLock(set snapshot.Set) *diagnosis.Obstacle {
	if set.Managed || set.Strategy == snapshot.OnDelete || set.LockedByPartition() {
		return nil
	}
	text := "Lock it before replace-member, which ends with how to unlock it. The lock restarts no pod."
	if set.Partition > 0 {
		text += fmt.Sprintf(" Its partition is %d now.", set.Partition)
	}
	return &diagnosis.Obstacle{
		Why:    "StatefulSet " + set.Name + " is not locked, so Kubernetes could restart a second member meanwhile",
		Remedy: diagnosis.LockStatefulSet.With(advice.Say(text).Run("To lock it", diagnosis.PartitionCommand(set, set.Replicas))),
	}
}

// AfterReplacement lists what is left for a person once the new member votes, in its order. base is that of
// the rollout when the command began. The replacement of the last old pod ends the rollout, and c then has neither that
// base nor its template.
func (e *Evidence) AfterReplacement(c diagnosis.Cluster, base string) []advice.Advice {
	const resume = "kubectl etcdroll resume NAME"
	c.Rollout.Base = base
	e.Templates, _ = e.AllTemplates()
	var list []advice.Advice
	revert, hasFlag := e.revertOfFlag(c)
	if hasFlag {
		list = append(list, revert)
	}
	switch {
	case !c.Set.Managed:
		if next := e.beforeUnlocking(c); next.Text != "" { // the other members need the flag too
			return []advice.Advice{next}
		}
		return e.unlocking(c, list)
	case c.Rollout.Paused && revert.Command != "":
		return list
	case c.Rollout.Paused:
		return append(list, advice.Say("The rollout is paused.").Run("To end the pause", resume))
	case c.Rollout.Halted:
		return append(list, advice.Say("The rollout is halted.").Run("If this member was the cause", resume))
	}
	return append(list, advice.Say("").Run("To see the rollout", "kubectl etcdroll status NAME"))
}

// beforeUnlocking is for pods that would lose their members one after the other, if Kubernetes updated them.
func (e *Evidence) beforeUnlocking(c diagnosis.Cluster) advice.Advice {
	for _, r := range slices.Backward(c.Rows) {
		if !c.Set.Outdated(r.Pod) {
			continue
		}
		switch risk := e.MemberOn(r.Pod.Revision, r.Index).StopRisk().What; {
		case risk == "":
		case e.MemberOn(c.Set.UpdateRevision, r.Index).StopRisk().What != "": // a replacement would gain nothing
			return advice.Say(keepLocked+r.Name+" may not survive a restart: "+risk+".").
				Run("To see why", "kubectl etcdroll adopt NAME --dry-run=client")
		default:
			return e.offerMove(c, r, keepLocked+r.Name+" has an older template: "+risk+".", "To replace its member too")
		}
	}
	return advice.Advice{}
}

const keepLocked = "Keep the StatefulSet locked: "

// unlocking takes the revert of the flag, if one is due. A person may skip that, so the unlock must be safe with both
// templates, or come in one command with the revert.
func (e *Evidence) unlocking(c diagnosis.Cluster, revert []advice.Advice) []advice.Advice {
	const status = "kubectl etcdroll status NAME"
	if c.Set.Unlocked() {
		return append(revert, advice.Say("The StatefulSet is unlocked already.").Run("To see its members", status))
	}
	facts, unlock := e.pacedFacts(c), deletion.Proposal{Action: deletion.Unlock}
	kept := deletion.Judge(unlock, facts)
	reverted, command := kept, diagnosis.PartitionCommand(c.Set, 0)
	if len(revert) > 0 {
		reverted = deletion.Judge(deletion.Proposal{Action: deletion.Unlock, BackTo: e.afterRevert(c)}, facts)
	}
	switch why := cmp.Or(kept.Why, reverted.Why); {
	case why == "":
	case reverted.Answer == deletion.Safe && revert[0].Command != "":
		text := "Unlock the StatefulSet only without " + joinFlag.String() + ": " + why + ". " + reverted.Caution()
		return []advice.Advice{advice.Say(strings.TrimSpace(text)).Run("To revert that, and unlock it", revert[0].Command+" && "+command)}
	default:
		return append(revert, advice.Say(keepLocked+why+" ("+flagsRunbook+").").Run("For the next step", status))
	}
	restarted := lookup.Map(deletion.Restarted(unlock, facts), func(pod deletion.Pod) string { return pod.Name })
	text, purpose := "The StatefulSet is still locked.", "To unlock it"
	if c.Set.Strategy == snapshot.OnDelete {
		text, purpose = "The StatefulSet still has the strategy OnDelete.", "Unless you want to keep that, to unlock it"
	}
	switch {
	case len(revert) > 0:
		text += " Once it is unlocked, Kubernetes restarts each pod that differs from the template, without checking etcd. " + kept.Caution()
	case len(restarted) > 0:
		text += " Once it is unlocked, Kubernetes restarts " + strings.Join(restarted, ", ") + " without checking etcd. " + kept.Caution()
	}
	return append(revert, advice.Say(strings.TrimSpace(text)).Run(purpose, command))
}

// pacedFacts adds what only the template shows: without a probe, a pod is Ready before its member is back.
func (e *Evidence) pacedFacts(c diagnosis.Cluster) deletion.Facts {
	facts, etcd := c.DeletionFacts(), e.MemberOn(c.Set.UpdateRevision, 0).Etcd.Container
	if etcd != nil && etcd.ReadinessProbe == nil && etcd.StartupProbe == nil && c.Set.MinReady == 0 {
		facts.Unpaced = "etcd has no readiness probe"
	}
	return facts
}

// afterRevert is the revision that the revert of the flag brings back; "" if the template has other changes too.
func (e *Evidence) afterRevert(c diagnosis.Cluster) string {
	if e.changesOnly(c.Rollout.Base, c.Set.UpdateRevision, []flag{joinFlag}) {
		return c.Rollout.Base
	}
	return ""
}

// revertOfFlag is the way back from withoutFlags.
func (e *Evidence) revertOfFlag(c diagnosis.Cluster) (advised advice.Advice, isDue bool) {
	hasJoined := slices.ContainsFunc(c.Rows, func(r diagnosis.Row) bool { return r.Serves() && !c.Set.Outdated(r.Pod) })
	if !hasJoined || e.Templates[c.Rollout.Base] == nil {
		return advised, false
	}
	before, now := e.MemberOn(c.Rollout.Base, 0), e.MemberOn(c.Set.UpdateRevision, 0)
	if joinFlag.isSetIn(before) || !joinFlag.isSetIn(now) {
		return advised, false
	}
	text := "If you have set " + joinFlag.String() + " only for a replacement, revert it"
	purpose, edit := "To do so", flagRevertCommand(now, before, joinFlag.name)
	canEdit := edit != "" && c.Rollout.ByKubectl
	if c.Rollout.Paused {
		text, purpose, edit = text+", and then resume the rollout", "For both", edit+" && kubectl etcdroll resume NAME"
	}
	if advised = advice.Say(text + "."); canEdit {
		advised = advised.Run(purpose, edit)
	}
	return c.ChangeOfTemplate(diagnosis.RevertJoinFlag.With(advised), e.afterRevert(c)).Advice, true
}

// flagLeft reminds whoever has paused the rollout for a replacement.
func (e *Evidence) flagLeft(c diagnosis.Cluster) []diagnosis.Finding {
	if !c.Rollout.Paused {
		return nil
	}
	advice, isDue := e.revertOfFlag(c)
	if !isDue {
		return nil
	}
	return []diagnosis.Finding{{
		Subject: "etcd", Cause: diagnosis.FlagLeft, Remedy: diagnosis.RevertJoinFlag.With(advice),
		Evidence: "with " + joinFlag.String() + ", it would not start if you created it anew from its manifest",
	}}
}
