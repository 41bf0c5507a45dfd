package roll

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// EvictionAnswer says what the webhook does with a request. Kubernetes evicts the pod if the webhook's answer is lost, so
// each second for which it holds a request is a risk. But some tools pause for a minute after a refusal, so a wait that
// may end within seconds is worth that risk.
type EvictionAnswer uint8

const (
	// Postpones holds the request, and asks again. It is also what each rule says that comes before the one for evictions.
	Postpones EvictionAnswer = iota
	// Refuses ends the request at once, because of a fault.
	Refuses
	// Permits allows the eviction, or takes the last step before that, such as a leader move. It counts only once it is written.
	Permits
)

// refuse does not allow an eviction, because of a fault. It takes no step, because the tool asks again.
func (v *view) refuse(r rollout.Reason, index int, why string) Decision {
	return Decision{Outcome: Blocked, Eviction: Refuses, Reason: r, Message: v.o.Set.PodName(index) + " cannot be evicted yet: " + why, Pod: index}
}

// postpone is refuse for something that is under way.
func (v *view) postpone(r rollout.Reason, index int, why string) Decision {
	d := v.refuse(r, index, why)
	d.Eviction = Postpones
	return d
}

// mayPassSoon says that the gates only wait for a timer, or for another pod that starts.
func (v *view) mayPassSoon(verdict guard.Verdict, index int) bool {
	needsMoreThanTime := func(f guard.Finding) bool { return f.Gate != guard.ReadyLongEnough && !f.Temporary }
	isAnother := func(uid string) bool { return uid != v.o.Pod(index).UID }
	switch doubt := v.rec.Doubt; {
	case !slices.ContainsFunc(verdict.Objections(), needsMoreThanTime):
		return true
	case isFinal(verdict), doubt != nil && (len(doubt.Faults) > 0 || slices.ContainsFunc(doubt.Sick, isAnother)):
		return false
	}
	return v.o.anyPod(func(i int) bool { return i != index && v.o.isStarting(i) })
}
