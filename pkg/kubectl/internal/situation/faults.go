package situation

import (
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
)

// faults are the findings, in the order in which to deal with them.
type faults struct{ claims, ofData, troubles, leftOver []diagnosis.Finding }

func (e *Evidence) faultsOf(c diagnosis.Cluster) (found faults) {
	c.Newcomer = func(r diagnosis.Row) (*diagnosis.Obstacle, string) {
		next := e.Newcomer(c, r)
		return next.Obstacle, next.Caution
	}
	for _, f := range c.Findings() {
		if f.Cause != diagnosis.Stray && !e.newMemberFails(c, f) {
			found.ofData = append(found.ofData, f)
		} else {
			found.leftOver = append(found.leftOver, f)
		}
	}
	found.troubles = slices.DeleteFunc(c.Troubles(), func(trouble diagnosis.Finding) bool {
		return slices.ContainsFunc(found.ofData, func(f diagnosis.Finding) bool { return f.Subject == trouble.Subject })
	})
	found.claims = c.DeletedClaims()
	if len(found.ofData) == 0 {
		found.leftOver = slices.Concat(c.Hazards(), found.leftOver, e.flagLeft(c))
	}
	return found
}

// addFaults also corrects the health, for which each member that serves has counted as up.
func (s *Situation) addFaults(c diagnosis.Cluster, found faults) {
	all := slices.Concat(found.ofData, found.troubles, found.claims, found.leftOver)
	if found.claimsComeFirst() {
		all = slices.Concat(found.claims, found.ofData, found.troubles, found.leftOver)
	}
	for _, f := range all {
		f.Remedy.Advice = f.Remedy.For(advice.Subject{Set: c.Set})
		s.Faults = append(s.Faults, f)
	}
	for _, r := range c.Differing() {
		s.Healthy, s.Down = false, append(s.Down, r.Name+" has other data")
		if s.Health.State != WritesRefused {
			s.Health = Health{MembersDiffer, "what a client reads depends on the member that it asks"}
		}
	}
}

// newMemberFails says that a replacement only waits for a pod that has a fault of its own, which must be cured first.
func (e *Evidence) newMemberFails(c diagnosis.Cluster, f diagnosis.Finding) bool {
	r := lookup.Find(c.Rows, func(r diagnosis.Row) bool { return r.Name == f.Subject })
	if f.Cause != diagnosis.Unfinished || r.Entry.ID == 0 {
		return false
	}
	hasFault := r.Pod.Trouble != snapshot.NoTrouble && !r.Failure.Kind.IsOfData()
	return hasFault && e.Newcomer(c, *r).PodJoins
}

// dataFault comes before all other causes, because their remedies restart members.
func (d causeFinder) dataFault() Cause {
	return describe(IsNotHealthy, d.ofData[:min(1, len(d.ofData))])
}

func (d causeFinder) leftOvers() Cause { return describe(needsAttention, d.leftOver) }

// addWitnesses quotes each pod that is down or late, or whose Warning repeats, and a Job's pod that finds no node or has
// failed. It begins with the pod that the advice is about.
func (s *Situation) addWitnesses(c diagnosis.Cluster) {
	var list []diagnosis.Witnesses
	for _, r := range c.Rows {
		if !c.IsDownOrLate(r) && s.Evidence.Warnings[r.Name] == "" {
			continue
		}
		w := diagnosis.Witnesses{Pod: r.Name, Command: "kubectl describe statefulset NAME"}
		if pod := s.Evidence.Pods[r.Name]; pod != nil {
			w = s.Evidence.Quotes(pod)
			w.Quotes = slices.Clone(w.Quotes)
		}
		w.Add("admission", c.Injection(r))
		list = append(list, w)
	}
	isFirst := func(w diagnosis.Witnesses) bool { return len(s.Faults) > 0 && w.Pod == s.Faults[0].Subject }
	for _, w := range lookup.Preferring(append(list, s.Evidence.JobPods...), isFirst) {
		w.Command = advice.Advice{Command: w.Command}.For(advice.Subject{Set: c.Set, Pod: w.Pod}).Command
		s.Witnesses = append(s.Witnesses, w)
	}
}

// claimsComeFirst says that a command keeps a copy that would go with its pod. A copy that is to be replaced needs none.
func (found faults) claimsComeFirst() bool {
	isKept := func(claim diagnosis.Finding) bool {
		return !slices.ContainsFunc(found.ofData, func(f diagnosis.Finding) bool {
			return f.Subject == claim.Subject && f.Remedy.Action == diagnosis.ReplaceMember
		})
	}
	if !slices.ContainsFunc(found.claims, isKept) {
		return false
	}
	first := found.claims[0]
	if first.Remedy.Action == diagnosis.RetainVolume || len(found.ofData)+len(found.troubles) == 0 {
		return true
	}
	// A member that is up waits until the others are.
	return slices.ContainsFunc(found.troubles, func(f diagnosis.Finding) bool { return f.Subject == first.Subject })
}

// savesClaims also names the other faults, because a person who only sees the claims would not know why members are down.
func (d causeFinder) savesClaims() Cause {
	if !d.claimsComeFirst() {
		return Cause{}
	}
	c := describe(losesData, slices.Concat(d.faults.claims[:1], d.ofData, d.troubles))
	c.Evidence[0] = describeClaims(d.faults.claims)
	return c
}

// describeClaims gives the reason once, and then only names the pods.
func describeClaims(list []diagnosis.Finding) string {
	others := lookup.Map(list[1:], func(f diagnosis.Finding) string { return f.Subject })
	if len(others) == 0 {
		return list[0].String()
	}
	return list[0].String() + ", and so would " + strings.Join(others, " and ")
}

// ClaimsWarning has no Commands, so it changes no exit code. It is empty if the list is.
func ClaimsWarning(c diagnosis.Cluster, list []diagnosis.Finding) []check.Finding {
	if len(list) == 0 {
		return nil
	}
	wayOut := advice.Say("restart and drain no such pod.").Run("For the way out", "kubectl etcdroll status NAME")
	found := check.Finding{Severity: check.Warn, Code: snapshot.Code(diagnosis.ClaimDeleted), What: describeClaims(list)}
	return []check.Finding{found.Advising(wayOut.For(advice.Subject{Set: c.Set}))}
}
