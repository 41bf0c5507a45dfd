package plan

import (
	"math/rand/v2"
	"slices"
	"time"
)

// New returns the plan of a round. The first round has number 0.
func New(seed int64, number int) Round {
	random := rand.New(rand.NewPCG(uint64(seed), uint64(number)))
	r := Round{Seed: seed, Number: number, Shape: randomShape(random)}
	r.Leader = random.IntN(r.Shape.Members)
	own, shared := ownKinds, clusterKinds
	if random.IntN(2) == 0 {
		r.drawTrouble(random)
		// With one more disturbed member, a repair would have no quorum.
		own, shared = etcdrollKinds, controlPlaneKinds
	}
	if random.IntN(8) == 0 { // not more often, because other rounds cannot run beside these
		r.add(randomFault(random, r.Shape, shared))
	}
	for range 2 + random.IntN(4) {
		r.add(randomFault(random, r.Shape, own))
	}
	r.drawFeatures(random)
	return r
}

// add ignores a fault if there is one of the same kind already, because the result could
// not be explained. It also allows only one disturbed member, because two would break the
// quorum without any mistake of etcdroll. After a drain, two members can be on the same
// node, so that node must not crash.
func (r *Round) add(f Fault) {
	if r.Has(f.Kind) || disturbsMember(f.Kind) && r.Has(Freeze, Cut, Slow, CrashNode) || f.Kind == Drain && r.Has(CrashNode) {
		return
	}
	r.Faults = append(r.Faults, f)
}

func disturbsMember(k Kind) bool { return k == Freeze || k == Cut || k == Slow || k == CrashNode }

func randomShape(r *rand.Rand) Shape {
	s := Shape{Members: []int{1, 3, 3, 3, 3, 3, 3, 5}[r.IntN(8)]}
	s.OnDelete = r.IntN(4) == 0
	s.TLS = r.IntN(3) == 0
	s.Parallel = r.IntN(2) == 0
	return s
}

// makesSense says whether the fault has an effect on this StatefulSet that etcdroll can
// handle.
func (k Kind) makesSense(s Shape) bool {
	switch k {
	case Cut, Slow, MoveLeader, Drain:
		return s.Members > 1
	case CrashNode:
		return s.Members <= 3 // two of five members would crash, because there are three nodes
	case ResetPartition:
		return !s.OnDelete
	case Rotate:
		return s.TLS
	}
	return true
}

func randomFault(r *rand.Rand, s Shape, kinds []Kind) Fault {
	kinds = slices.DeleteFunc(slices.Clone(kinds), func(k Kind) bool { return !k.makesSense(s) })
	f := Fault{Kind: kinds[r.IntN(len(kinds))], When: randomMoment(r, s.Members)}
	f.drawDetails(r, s.Members)
	return f
}

func randomMoment(r *rand.Rand, members int) Moment {
	after := time.Duration(r.IntN(2500)) * time.Millisecond
	switch r.IntN(6) {
	case 0, 1:
		return Moment{Anchor: Start, After: time.Duration(r.IntN(9000)) * time.Millisecond}
	case 2, 3:
		return Moment{Opened, 1 + r.IntN(members), after / 10}
	case 4:
		return Moment{Replaced, 1 + r.IntN(members), after}
	}
	if members == 1 {
		return Moment{Anchor: Start, After: after}
	}
	return Moment{Moving, 1, after / 25}
}

// Checkpoints are where the function can kill itself.
var Checkpoints = []string{"before-write", "after-write", "before-effect", "after-effect"}

func (f *Fault) drawDetails(r *rand.Rand, members int) {
	f.Member = r.IntN(members+1) - 1 // -1 is Leader
	duration := time.Duration(1000+r.IntN(4000)) * time.Millisecond
	switch f.Kind {
	case KillAt:
		f.At, f.Duration = Checkpoints[r.IntN(len(Checkpoints))], 10*time.Second
	case MoreFunctions:
		f.Count, f.Duration = 2+r.IntN(2), 4*duration
	case Duplicate:
		f.Count, f.Duration = 2+r.IntN(3), 3*duration
	case Delay, Reorder:
		f.Every, f.Duration = time.Duration(200+r.IntN(1300))*time.Millisecond, 2*duration
	case Lose:
		f.Count, f.Duration = []int{300, 500, 1000}[r.IntN(3)], 2*duration
	case StaleReads:
		f.Every, f.Duration = time.Duration(500+r.IntN(4500))*time.Millisecond, duration
	case LoseResponse:
		f.Count, f.Duration = 1+r.IntN(2), 8*time.Second
	case Slow:
		f.Count, f.Duration = 50+r.IntN(250), duration
	case ResetPartition:
		f.Every, f.Duration = []time.Duration{100 * time.Millisecond, time.Second, 5 * time.Second}[r.IntN(3)], 2*duration+5*time.Second
	case Freeze, Cut, CrashNode:
		f.Duration = 3 * duration // so long that the members elect a new leader
	case FreezeFunction, Pause, StopControllers, FreezeControllers:
		f.Duration = duration
	case MoveLeader:
		f.Member = r.IntN(members)
	}
}
