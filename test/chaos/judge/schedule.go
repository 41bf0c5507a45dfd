package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
)

// Window is the time in which the test kept the window closed. A time is zero if that did not happen.
type Window struct{ Closed, Opened time.Time }

// Approval is the approval of the last member for one revision.
type Approval struct {
	At       time.Time
	Revision string
}

const (
	// closeNoticedAfter is the time from etcdroll's reading of the settings to its write.
	closeNoticedAfter = 3 * time.Second
	// recoveryTime is how long after the end of its fault a member may still look broken.
	recoveryTime = 10 * time.Second
	// roundedBy is how much too early a time of Kubernetes can be: it has no fractions of a second.
	roundedBy = time.Second
)

// routineRestarts returns the restarts that etcdroll has begun for healthy members. Only these wait for windows, holds
// and Jobs: repairs, evictions, moves of a pod without a node and the restarts under the alarm NOSPACE do not.
func (c *analysis) routineRestarts() []takenDownPod {
	return slices.DeleteFunc(c.takenDownPods(), func(p takenDownPod) bool {
		pod := p.pods[p.index]
		evicted := p.cause.set != nil && p.cause.set.Record().Eviction.Allowed != p.cause.setBefore.Record().Eviction.Allowed
		abandoned := !pod.Up() && pod.Revision != c.OldRevision // the template has changed again before it was Ready
		disturbed := slices.ContainsFunc(c.incidents(plan.Freeze, plan.Cut, plan.Slow, plan.CrashNode), func(i Incident) bool {
			return i.Member == p.index && !pod.Up() && c.isDuring(p.at, i, recoveryTime)
		})
		alarmed := slices.ContainsFunc(c.incidents(plan.FullDatabase), func(i Incident) bool { return c.isDuring(p.at, i, probeTime) })
		moved := c.Plan.Trouble().Kind == plan.NoNode && pod.UID != "" && pod.Node == "" // only this trouble changes the placement
		return p.decided || moved || evicted || abandoned || disturbed || alarmed || c.isRepair(pod, p.at)
	})
}

// target is the revision that the pod was taken down for.
func (p takenDownPod) target() string { return p.cause.setBefore.UpdateRevision }

// checkSchedule checks that no restart of a healthy member begins outside the window, or before its hold is over.
func (c *analysis) checkSchedule(v *Verdict) {
	for _, p := range c.routineRestarts() {
		if c.windowIsClosed(p.at) {
			v.addFinding("Windows", p.at, fmt.Sprintf("pod %d was %s, but the window was closed since %s", p.index, p.how, clock(c.Window.Closed)))
		}
		if why := c.whyHeld(p); why != "" {
			v.addFinding("Holds", p.at, fmt.Sprintf("pod %d was %s as the last member, but %s", p.index, p.how, why))
		}
	}
}

func (c *analysis) windowIsClosed(at time.Time) bool {
	w := c.Window
	if w.Closed.IsZero() || !w.Opened.IsZero() && at.After(w.Opened) {
		return false
	}
	return c.Plan.Features.ClosesAfter == 0 || at.Sub(w.Closed) > closeNoticedAfter+c.frozenFor(at)
}

// whyHeld says why the pod had to wait as the last member. It returns "" if it had not.
func (c *analysis) whyHeld(p takenDownPod) string {
	f := c.Plan.Features
	if !c.isLastMember(p) {
		return ""
	}
	approved := slices.ContainsFunc(c.Approvals, func(a Approval) bool { return a.Revision == p.target() && a.At.Before(p.at) })
	if f.ApproveAfter > 0 && !approved {
		return "nobody had approved revision " + p.target()
	}
	// The observer can learn late that a pod is Ready, but not that it exists. So the time counts from the creation.
	for _, e := range c.changes {
		if e.pod == nil || e.pod.Index == p.index || e.pod.UID == e.podsBefore[e.pod.Index].UID || e.pod.UID != p.pods[e.pod.Index].UID {
			continue
		}
		if age := p.at.Sub(e.at()); f.Hold > 0 && age < f.Hold-roundedBy && e.at().After(c.Started) {
			return fmt.Sprintf("pod %d was only %s old, and the hold is %s", e.pod.Index, age.Round(time.Second), f.Hold)
		}
	}
	return ""
}

// isLastMember says whether the pod is the last outdated one, or the last one with the template from before the round.
func (c *analysis) isLastMember(p takenDownPod) bool {
	lastOutdated, lastOld := true, p.pods[p.index].Revision == c.OldRevision
	for index, other := range p.pods {
		if index != p.index {
			lastOutdated = lastOutdated && other.Revision == p.target()
			lastOld = lastOld && other.Revision != c.OldRevision
		}
	}
	return lastOutdated || lastOld
}
