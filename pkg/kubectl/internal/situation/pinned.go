package situation

import (
	"cmp"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file finds what would keep the pod of a template from starting, in the objects to which the template ties it.

// addNeeds costs requests, so it is only for the pods whose restart a remedy may propose.
func (e *Evidence) addNeeds(c *diagnosis.Cluster) {
	if e.NeedsOn == nil {
		return
	}
	for i, pod := range c.Deletion.Pods {
		if deleted := c.Deletion.ClaimsOf(pod.Name); len(deleted) > 0 && deleted.Retained() {
			c.Deletion.Pods[i].Rebinds = e.Rebinds(e.MemberOn(c.Set.UpdateRevision, i), deleted)
		}
		mayBeProposed := pod.Claim.Deleted != "" || e.Signs[pod.Name].NewCA.Source != "" || !pod.Serves && c.Snapshot.Member(i).Reached
		if pod.HasNoVote || !mayBeProposed {
			continue
		}
		revision := c.Set.CurrentRevision
		if pod.GetsNew {
			revision = c.Set.UpdateRevision
		}
		c.Deletion.Pods[i].Lacks = e.NeedsOn(revision).Missing
	}
}

// withPinnedVolume adds the way out for a member that cannot take its volume to where the new template wants it. Only a
// volume that is tied to a machine must be given up. Any other needs one more node.
func (e *Evidence) withPinnedVolume(found Cause, c diagnosis.Cluster, rehearsalHasNoNode bool) Cause {
	if e.Pinning == nil || c.Note.Pod != "" || len(c.Changed) == 0 {
		return found
	}
	for _, r := range c.Rows {
		pod := c.Deletion.Pod(r.Name)
		isHeldBack := pod.IsNext && rehearsalHasNoNode
		isStuck := r.Pod.Trouble == snapshot.Unschedulable && !pod.NeedsNew && r.Claim.State == diagnosis.Usable
		if !isHeldBack && !isStuck {
			continue
		}
		claim := e.Pinning(r.Index)
		why := "No node that the new template selects can use the volume of claim " + claim.Name
		switch claim.State {
		case diagnosis.ZoneEmpty:
			found.Advice.Text = strings.TrimSpace(why + ": add one with " + claim.Needs + ". " + found.Advice.Text)
			return found
		case diagnosis.NodeGone:
			move := e.offerMove(c, r, why+".", "To delete that copy, and move "+r.Name+" to a new volume")
			found.LastResort = cmp.Or(found.LastResort, move)
			return found
		}
	}
	return found
}

// offerMove prints replace-member --healthy if that command would agree, and otherwise what must come first.
func (e *Evidence) offerMove(c diagnosis.Cluster, r diagnosis.Row, why, purpose string) advice.Advice {
	if !diagnosis.AnyAnswers(c.Snapshot) {
		return advice.Say(why).Run("For the next step", "kubectl etcdroll status NAME")
	}
	first := cmp.Or(c.Replacing(r.Index).Obstacle, c.AgainstMove(r.Index), e.NewcomerFor(c, r, true).Obstacle)
	if first == nil {
		return advice.Say(why).Run(purpose, "kubectl etcdroll replace-member NAME "+r.Name+" --healthy")
	}
	advice := first.Remedy.Advice
	advice.Text = strings.TrimSpace(why + " replace-member cannot move it yet: " + first.Why + ". " + advice.Text)
	return advice
}
