package judge

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
)

// checkUnlocks checks I3: each time that the StatefulSet is unlocked, Kubernetes can replace only one
// pod.
func (c *analysis) checkUnlocks(v *Verdict) {
	for _, u := range c.Report.Unlocks {
		end := u.Locked
		if end.IsZero() {
			end = c.Report.To
		}
		if u.Replaceable > 1 {
			v.addFinding("I3", u.Unlocked, fmt.Sprintf("Kubernetes could replace %d outdated pods", u.Replaceable))
		}
		deleted := c.podsDeletedBetween(u.Unlocked, end)
		// If the owner changes the template while the StatefulSet is unlocked, Kubernetes can replace more pods.
		// Only the admission policy of config/components can prevent that.
		changed := slices.ContainsFunc(c.incidents(plan.ChangeTemplate), func(i Incident) bool {
			return i.From.After(u.Unlocked.Add(-time.Second)) && i.From.Before(end)
		})
		if len(deleted) > 1 && !changed {
			v.addFinding("I3", u.Unlocked, fmt.Sprintf("pods %v were deleted while the StatefulSet was unlocked until %s", deleted, clock(end)))
		}
	}
}

// podsDeletedBetween leaves out the pods that were evicted without a review.
func (c *analysis) podsDeletedBetween(from, to time.Time) (deleted []int) {
	for _, e := range c.changes {
		if e.pod != nil && wasDeleted(e.podsBefore[e.pod.Index], *e.pod) && !e.at().Before(from) && !e.at().After(to) && !c.evictedWithoutReview(*e.pod) {
			deleted = append(deleted, e.pod.Index)
		}
	}
	return deleted
}

// checkPodsDown checks I1 for the whole round: at most one pod is down, not counting those
// that were evicted without a review, and those whose member was down before its repair.
func (c *analysis) checkPodsDown(v *Verdict) {
	down, reported := map[int]bool{}, false
	for _, e := range c.changes {
		if e.pod == nil || !e.at().After(c.Started) {
			continue
		}
		p := *e.pod
		maps.DeleteFunc(down, func(index int, _ bool) bool { return c.servesUnderAlarm(e.podsBefore[index], e.at()) })
		switch before := e.podsBefore[p.Index]; {
		case wasDeleted(before, p) && !c.evictedWithoutReview(p) && !c.isRepair(before, e.at()):
			down[p.Index] = true
		case p.Up():
			delete(down, p.Index)
		}
		if len(down) > 1 && !reported {
			reported = true
			v.addFinding("I1", e.at(), fmt.Sprintf("%d pods were down at the same time because of etcdroll", len(down)))
		}
	}
}

// checkConvergedMarks checks I8: etcdroll marks the StatefulSet as converged only when it
// is converged and locked. A pod may go down in the moment of the write, if the test caused
// that.
func (c *analysis) checkConvergedMarks(v *Verdict) {
	for _, e := range c.changes {
		if e.set == nil || !e.at().After(c.Started) {
			continue
		}
		now, before := e.set.Annotations[keys.AnnotationConvergedRevision], e.setBefore.Annotations[keys.AnnotationConvergedRevision]
		if now == "" || now == before {
			continue
		}
		var problems []string
		if now != e.set.UpdateRevision {
			problems = append(problems, fmt.Sprintf("the mark has revision %s, the template %s", now, e.set.UpdateRevision))
		}
		if e.set.ObservedGeneration != e.set.Generation {
			problems = append(problems, "Kubernetes had not seen the last change of the StatefulSet")
		}
		if !e.set.Locked() {
			problems = append(problems, "it is open")
		}
		for i := range e.set.Replicas {
			if _, down := c.podDownSince(e.outages, i, e.at()); down || e.podsBefore[i].Revision != now {
				problems = append(problems, fmt.Sprintf("pod %d is not Ready with this revision", i))
			}
		}
		if len(problems) > 0 {
			v.addFinding("I8", e.at(), "marked as converged, but "+strings.Join(problems, ", "))
		}
	}
}

// checkEnd checks I5: after the last fault, the rollout converges in time. It may halt only
// if the plan allows that, and only with a reason.
func (c *analysis) checkEnd(v *Verdict) {
	for _, h := range c.Halts {
		switch {
		case h.ID == "" || h.Reason == "" || h.Message == "":
			v.addFinding("I5", h.At, fmt.Sprintf("halted without a reason: %+v", h))
		case !c.Plan.MayHalt() && !c.waitsForNode(h):
			v.addFinding("I5", h.At, fmt.Sprintf("halted with %s (%s), but no fault of the plan is a reason for that", h.Reason, h.Message))
		}
	}
	// After each resume, the rollout needs its time again.
	maxDuration := c.MaxDuration * time.Duration(1+c.Resumed)
	switch {
	case c.Converged.IsZero():
		v.addFinding("I5", c.Report.To, fmt.Sprintf("not converged and locked %s after the last fault: %s", c.Report.To.Sub(c.FaultsOver).Round(time.Second), c.Report.Final))
	case c.Converged.Sub(c.FaultsOver) > maxDuration:
		v.addFinding("I5", c.Converged, fmt.Sprintf("converged %s after the last fault, the maximum is %s", c.Converged.Sub(c.FaultsOver).Round(time.Second), maxDuration))
	case !c.Report.Final.Converged():
		v.addFinding("I5", c.Report.To, "converged, but not at the end: "+c.Report.Final.String())
	}
}

// checkAfterEnd checks I10: after the rollout, nothing happens.
func (c *analysis) checkAfterEnd(v *Verdict) {
	for what, list := range map[string][]string{"the StatefulSet changed": c.AfterEnd.StatefulSetChanges, "the function wrote": c.AfterEnd.FunctionWrites, "events were sent": c.AfterEnd.TriggerEvents} {
		if len(list) > 0 {
			v.addFinding("I10", c.AfterEnd.From, fmt.Sprintf("%s after the end: %s", what, strings.Join(list, ", ")))
		}
	}
}
