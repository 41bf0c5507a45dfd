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

// This file says that a claim with a member's data is being deleted, in each command that must not be silent about it.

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
