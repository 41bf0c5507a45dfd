package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// checkMoves checks I9: etcdroll makes only as many leader moves as necessary. An event
// allows one more move only if it happened before that move.
func (c *analysis) checkMoves(v *Verdict) {
	needed, extra := c.movesNeeded(c.Plan.Leader == c.firstPod()), c.extraMoves()
	v.MovesAllowed = needed + len(extra)
	made := 0
	for _, e := range c.Report.Elections {
		if !e.Planned {
			continue
		}
		made++
		allowed := needed
		for _, at := range extra {
			if !at.After(e.At) {
				allowed++
			}
		}
		if made > allowed {
			v.addFinding("I9", e.At, fmt.Sprintf("%d leader moves, at most %d were needed by then", made, allowed))
			return // report it only once
		}
	}
}

// movesNeeded is how many leader moves a rollout needs. It is one, or two if the first pod
// is the leader at the start.
func (c *analysis) movesNeeded(firstLeads bool) int {
	switch {
	case c.Plan.Shape.Members == 1:
		return 0
	case firstLeads && (!c.Plan.Shape.OnDelete || c.lowestFirst()):
		return 2
	}
	return 1
}

// firstPod is the index of the pod that is replaced first.
func (c *analysis) firstPod() int {
	if c.lowestFirst() {
		return 0
	}
	return c.Plan.Shape.Members - 1
}

// firstPodMayLead says whether the first pod is the leader at this time, or becomes it by a
// move that is running already.
func (c *analysis) firstPodMayLead(at time.Time) bool {
	leads := c.Plan.Leader == c.firstPod()
	for _, e := range c.Report.Elections {
		switch won := c.isMember(e.NewLeader, c.firstPod()); {
		case !e.At.After(at):
			leads = won
		case won && e.At.Sub(at) < moveTime:
			return true
		}
	}
	return leads
}

// extraMoves returns the times of events that can make one more leader move necessary: an
// unplanned election, a change of the template, a pod that was recreated with the old
// template, and a member that could not become the leader, so that another one did. A drain
// can need two more moves: away from the node, and later away from another outdated pod.
func (c *analysis) extraMoves() (at []time.Time) {
	for _, e := range c.Report.Elections {
		if !e.Planned {
			at = append(at, e.At)
		}
	}
	at = slices.Concat(at, c.skippedMembers(), c.movesAroundCordons())
	for _, i := range c.incidents(plan.ChangeTemplate) {
		at = append(at, slices.Repeat([]time.Time{i.From}, c.movesNeeded(c.firstPodMayLead(i.From)))...)
	}
	for _, i := range c.incidents(plan.Drain, plan.PauseDrain) {
		at = append(at, i.From, i.From)
	}
	for _, e := range c.changes {
		if e.pod == nil || e.pod.Deleted || !e.at().After(c.Started) {
			continue
		}
		if e.pod.UID != e.podsBefore[e.pod.Index].UID && e.pod.Revision != e.setBefore.UpdateRevision {
			at = append(at, e.at())
		}
	}
	return at
}

// skippedMembers returns the times at which etcdroll chose another new leader, because the
// first choice had failed twice. A move also fails if the answer is lost, or if another
// program moves the leader back at once.
func (c *analysis) skippedMembers() (at []time.Time) {
	var last observer.Announcement
	tries := 0
	inOrder := func(a, b observer.Announcement) int { return cmp.Compare(a.Seq, b.Seq) }
	for _, a := range slices.SortedFunc(slices.Values(c.Report.Announced), inOrder) {
		switch {
		case tries > 0 && a.Began.Equal(last.Began):
		case tries > 0 && a.From == last.From && a.To == last.To:
			tries++
		case tries > 1 && a.From == last.From:
			at, tries = append(at, a.At), 1
		default:
			tries = 1
		}
		last = a
	}
	return at
}

// movesAroundCordons returns the times at which etcdroll moved the leader to an outdated pod, while the nodes of all
// updated ones were being drained. The drain can be that of another round.
func (c *analysis) movesAroundCordons() (at []time.Time) {
	for _, e := range c.Report.Elections {
		var pods map[int]observer.PodState
		target := ""
		for _, change := range c.changes {
			if change.at().After(e.At) {
				break
			}
			pods, target = change.podsBefore, change.setBefore.UpdateRevision
		}
		avoided, usable := false, false
		for index, p := range pods {
			if isRunning(p) && p.Revision == target && !c.isMember(e.OldLeader, index) {
				avoided = true
				usable = usable || c.isMember(e.NewLeader, index) || !c.wasCordoned(p.Node, e.At)
			}
		}
		if e.Planned && avoided && !usable {
			at = append(at, e.At)
		}
	}
	return at
}

// wasCordoned says whether the node was being drained when etcdroll decided a move that ended at this time.
func (c *analysis) wasCordoned(node string, at time.Time) bool {
	return slices.ContainsFunc(c.Cordons, func(n Cordon) bool {
		return n.Node == node && c.isDuring(at, Incident{From: n.From, To: n.To}, moveTime+c.frozenFor(at))
	})
}
