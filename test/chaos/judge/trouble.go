package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// Each exception in this file holds only in the rounds with its trouble.

// probeTime is how long after the disarm of an alarm the pods may still be unready.
const probeTime = 5 * time.Second

// needsNewTemplate says whether the trouble lets this member start only with the new template.
func (c *analysis) needsNewTemplate(index int) bool {
	t := c.Plan.Trouble()
	return slices.Contains(t.Broken(), index) || t.Kind == plan.ScaleUp && index >= plan.MembersBeforeScaleUp
}

// isRepair says whether the pod has a template with which its member cannot run, and the member is down indeed.
func (c *analysis) isRepair(p observer.PodState, at time.Time) bool {
	return c.needsNewTemplate(p.Index) && p.Revision == c.OldRevision && !p.Ready && !c.lastSample(p.Index, at).Answered()
}

// servesUnderAlarm says whether the member runs and has a leader, while NOSPACE can make its pod unready.
func (c *analysis) servesUnderAlarm(p observer.PodState, at time.Time) bool {
	if !slices.ContainsFunc(c.incidents(plan.FullDatabase), func(i Incident) bool { return c.isDuring(at, i, probeTime) }) {
		return false
	}
	s := c.lastSample(p.Index, at)
	return isRunning(p) && s.Answered() && s.Leader != 0
}

// lastSample is the last result of a member until this time. Without one, the member is down.
func (c *analysis) lastSample(index int, at time.Time) observer.Sample {
	for _, s := range slices.Backward(c.History.Samples) {
		if s.Index == index && !s.At.After(at) {
			return s
		}
	}
	return observer.Sample{Index: index, Down: true}
}

// lowestFirst says whether Kubernetes would recreate only pod 0 at the start, because all pods are unready.
func (c *analysis) lowestFirst() bool {
	t := c.Plan.Trouble()
	return t.Kind == plan.FullDatabase && t.Variant != plan.ProbeIgnoresAlarm && !c.Plan.Shape.Parallel
}

// waitsForNode says whether the halt is for the pod that has no node. Nobody resumes such a round, so it converges
// only if autoResume ends the halt.
func (c *analysis) waitsForNode(h Halt) bool {
	return h.Reason == string(rollout.ReasonUnschedulable) &&
		slices.ContainsFunc(c.incidents(plan.NoNode), func(i Incident) bool { return c.isDuring(h.At, i, 0) })
}

// checkRepairs checks that the members which need the new template get it and keep it.
func (c *analysis) checkRepairs(v *Verdict) {
	for index := range c.Plan.Shape.Members {
		if c.needsNewTemplate(index) {
			c.checkKeepsNewTemplate(index, v)
		}
	}
}

func (c *analysis) checkKeepsNewTemplate(index int, v *Verdict) {
	t := c.Plan.Trouble()
	// A manifest that leaves the partition alone gives a new ordinal the new template from the start.
	hasNew := t.Kind == plan.ScaleUp && t.Variant != plan.WithPartition
	for _, e := range c.changes {
		switch {
		case e.pod != nil && e.pod.Index == index && e.pod.Revision != c.OldRevision:
			hasNew = true
		case !hasNew:
		case e.pod != nil && e.pod.Index == index:
			if !e.podsBefore[index].Evicted || c.isProven(e) {
				v.addFinding("Repairs", e.at(), fmt.Sprintf("pod %d got the old template, with which it cannot run", index))
				return
			}
			hasNew = false // it needs another repair
		// Anybody can delete a pod at any time. A member that has joined has its data, so it can run with either template.
		case e.set != nil && t.Kind == plan.BrokenMember && c.isProven(e) && revisionOfNewPod(*e.set, index) == c.OldRevision:
			v.addFinding("Repairs", e.at(), fmt.Sprintf("Kubernetes would recreate the repaired pod %d with the old template", index))
			return
		}
	}
}

// isProven says that etcdroll has trusted the new template with a healthy member, and does not withhold it for the last
// one. Until then a deleted pod must get the old template, or a bad one could spread.
func (c *analysis) isProven(e change) bool {
	outdated := 0
	for _, p := range e.podsBefore {
		if p.Revision == c.OldRevision {
			outdated++
		}
	}
	f := c.Plan.Features
	withheld := outdated == 1 && (f.Hold > 0 || f.ApproveAfter > 0)
	return !withheld && slices.ContainsFunc(c.routineRestarts(), func(p takenDownPod) bool { return !p.at.After(e.at()) })
}

func revisionOfNewPod(s observer.SetState, index int) string {
	if !s.OnDelete && index < s.Partition {
		return s.CurrentRevision
	}
	return s.UpdateRevision
}

// checkAlarm checks I8 for a full database: it accepts no writes until a person disarms the alarm, and the person
// does that only when etcdroll prints the command.
func (c *analysis) checkAlarm(v *Verdict) {
	if !c.Converged.IsZero() && c.Alarmed {
		v.addFinding("I8", c.Converged, "marked as converged, but the alarm NOSPACE is still raised")
	}
}

// checkPausedDrains checks that a pause does not block a drain. A drain that has to evict two members may need longer
// than kubectl waits, so one eviction is enough.
func (c *analysis) checkPausedDrains(v *Verdict) {
	for _, i := range c.incidents(plan.PauseDrain) {
		evicted := slices.ContainsFunc(c.History.Pods, func(p observer.PodState) bool { return p.Evicted && c.isDuring(p.At, i, 0) })
		if i.TimedOut && !evicted {
			v.addFinding("Evictions", i.To, fmt.Sprintf("pod %d was not evicted while the rollout was paused", i.Member))
		}
	}
}
