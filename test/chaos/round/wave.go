package round

import (
	"slices"
	"sync"

	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
)

// wave is rounds that begin their rollouts together and share the faults that disturb the whole cluster. The first
// round with such a kind injects it. All rounds record it and wait for its end, so each judge knows all that happened.
type wave struct {
	shared   []*sharedFault
	meetings [2]sync.WaitGroup // before and after the change of the template
}

type sharedFault struct {
	kind     plan.Kind
	owner    *Seat
	once     sync.Once
	ended    chan struct{}
	incident *judge.Incident // nil if it had no effect
}

func (f *sharedFault) end(i *judge.Incident) { f.once.Do(func() { f.incident = i; close(f.ended) }) }

func (f *sharedFault) wait() *judge.Incident {
	<-f.ended
	return f.incident
}

// Seat is the place of a round in its wave.
type Seat struct {
	Plan plan.Round
	wave *wave
	met  int // how many meetings it has been to
}

// NewWave returns a seat for each round. All of them must run at the same time, and end with Leave.
func NewWave(plans []plan.Round) (seats []*Seat) {
	w := &wave{}
	for i := range w.meetings {
		w.meetings[i].Add(len(plans))
	}
	for _, p := range plans {
		seat := &Seat{Plan: p, wave: w}
		seats = append(seats, seat)
		for _, f := range p.Faults {
			if f.DisturbsCluster() && w.find(f.Kind) == nil {
				w.shared = append(w.shared, &sharedFault{kind: f.Kind, owner: seat, ended: make(chan struct{})})
			}
		}
	}
	return seats
}

func (w *wave) find(k plan.Kind) *sharedFault {
	if n := slices.IndexFunc(w.shared, func(f *sharedFault) bool { return f.kind == k }); n >= 0 {
		return w.shared[n]
	}
	return nil
}

// Leave lets the other rounds go on, also if this one could not run.
func (s *Seat) Leave() {
	for ; s.met < len(s.wave.meetings); s.met++ {
		s.wave.meetings[s.met].Done()
	}
	for _, f := range s.wave.shared {
		if f.owner == s {
			f.end(nil)
		}
	}
}

func (s *Seat) waitForOthers() {
	meeting := &s.wave.meetings[s.met]
	s.met++
	meeting.Done()
	meeting.Wait()
}

// faults returns what this round injects during its rollout, and what other rounds inject for it.
func (s *Seat) faults() (own []plan.Fault, others []*sharedFault) {
	own = slices.DeleteFunc(slices.Clone(s.Plan.Faults), func(f plan.Fault) bool {
		return f.BeforeRollout() || f.DisturbsCluster() && s.wave.find(f.Kind).owner != s
	})
	return own, slices.DeleteFunc(slices.Clone(s.wave.shared), func(f *sharedFault) bool { return f.owner == s })
}

// publish tells the other rounds that a fault has ended, if it concerns them.
func (s *Seat) publish(f plan.Fault, i *judge.Incident) {
	if f.DisturbsCluster() {
		s.wave.find(f.Kind).end(i)
	}
}
