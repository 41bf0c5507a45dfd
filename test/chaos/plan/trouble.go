package plan

import (
	"math/rand/v2"
	"slices"
	"time"
)

// troubleKinds are bad days on which the lock could stand in the way. A round has at most one, and its StatefulSet
// and its new template are made for it.
var troubleKinds = []Kind{BrokenMember, FullDatabase, ScaleUp, NoNode, PauseDrain}

// Variant tells the cases of one kind apart.
type Variant string

const (
	// The manifest of GitOpsApply or ScaleUp has a partition that equals its replicas. Without this variant,
	// GitOpsApply has none, and ScaleUp keeps the old one.
	WithPartition Variant = "partition locked in the manifest"

	// The readiness probe of FullDatabase. Without a variant, no pod is Ready until the alarm is disarmed.
	ProbeIgnoresAlarm    Variant = "the probe ignores the alarm"
	NewProbeIgnoresAlarm Variant = "only the new probe ignores the alarm"
)

// MembersBeforeScaleUp is where ScaleUp begins.
const MembersBeforeScaleUp = 3

// Trouble returns the trouble of the round. Its kind is empty if there is none.
func (r Round) Trouble() Fault {
	if n := slices.IndexFunc(r.Faults, func(f Fault) bool { return slices.Contains(troubleKinds, f.Kind) }); n >= 0 {
		return r.Faults[n]
	}
	return Fault{}
}

// AutoResume says whether the round has the setting autoResume. Then no person resumes it.
func (r Round) AutoResume() bool { return r.Has(NoNode) }

// BeforeRollout says whether the fault is there when the template changes. The new template ends it.
func (f Fault) BeforeRollout() bool {
	return f.Kind == BrokenMember || f.Kind == FullDatabase || f.Kind == ScaleUp
}

// Broken returns the indexes of the members that cannot run on the old template.
func (f Fault) Broken() []int {
	switch {
	case f.Kind != BrokenMember:
		return nil
	case f.Count == 2: // of five
		return []int{f.Member, (f.Member + 2) % 5}
	}
	return []int{f.Member}
}

// drawTrouble adds a trouble, and makes the shape and the leader fit it.
func (r *Round) drawTrouble(random *rand.Rand) {
	// Kinds with many cases come more often.
	kinds := slices.Concat(troubleKinds, []Kind{BrokenMember, BrokenMember, FullDatabase, ScaleUp})
	f := Fault{Kind: kinds[random.IntN(len(kinds))], When: Moment{Anchor: Start}}
	r.Shape.Members, r.Leader = 3, random.IntN(3)
	switch f.Kind {
	case BrokenMember:
		r.drawRepair(random, f)
		return
	case FullDatabase:
		probes := []Variant{ProbeIgnoresAlarm, NewProbeIgnoresAlarm, NewProbeIgnoresAlarm}
		if r.Shape.Parallel { // OrderedReady recreates no pod above an unready one
			probes[2] = ""
		}
		f.Variant = probes[random.IntN(len(probes))]
	case ScaleUp:
		r.Shape.Members, r.Shape.TLS = 5, false // the certificate has only the names of the first members
		if !r.Shape.OnDelete {
			f.Variant = maybePartition(random)
		}
	case PauseDrain:
		f.Member = random.IntN(4) - 1 // -1 is Leader
		f.When = Moment{[]Anchor{Opened, Replaced}[random.IntN(2)], 1 + random.IntN(2), milliseconds(random, 500)}
	}
	r.add(f)
}

// drawRepair breaks a minority of the members, and adds what may happen around their repair.
func (r *Round) drawRepair(random *rand.Rand, f Fault) {
	f.Count = 1
	if random.IntN(5) == 0 {
		r.Shape.Members, f.Count = 5, 2
	}
	f.Member = random.IntN(r.Shape.Members)
	for slices.Contains(f.Broken(), r.Leader) {
		r.Leader = random.IntN(r.Shape.Members)
	}
	r.add(f)
	if !r.Shape.OnDelete && random.IntN(2) == 0 {
		// It ends before etcdroll unlocks for the next pod. ResetPartition is the fault for that.
		r.add(Fault{Kind: GitOpsApply, When: Moment{Anchor: Start}, Variant: maybePartition(random),
			Every: time.Second + milliseconds(random, 2000), Duration: 10*time.Second + milliseconds(random, 10000)})
	}
	if f.Count == 1 && random.IntN(3) == 0 { // the repaired pod is recreated once more
		r.add(Fault{Kind: Drain, Member: f.Member, When: Moment{Replaced, 1, milliseconds(random, 2500)}})
	}
}

func maybePartition(random *rand.Rand) Variant { return []Variant{"", WithPartition}[random.IntN(2)] }

func milliseconds(random *rand.Rand, below int) time.Duration {
	return time.Duration(random.IntN(below)) * time.Millisecond
}
