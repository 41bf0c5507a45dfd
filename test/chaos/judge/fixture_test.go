package judge

import (
	"fmt"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

const (
	oldRevision = "old"
	newRevision = "new"
)

// historyBuilder writes the record of a rollout, event by event. All times are in seconds
// since its start.
type historyBuilder struct {
	Record
	start   time.Time
	version uint64
	set     observer.SetState
	pods    map[int]observer.PodState
	leader  int
	term    uint64
	down    map[int]bool
}

func (b *historyBuilder) at(second float64) time.Time {
	return b.start.Add(time.Duration(second * float64(time.Second)))
}

func id(index int) uint64 { return uint64(100 + index) }

// newHistory begins with a converged StatefulSet whose template has just changed.
func newHistory(shape plan.Shape, leader int, faults ...plan.Fault) *historyBuilder {
	b := &historyBuilder{start: time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC), pods: map[int]observer.PodState{}, leader: leader, term: 5, down: map[int]bool{}}
	b.Plan = plan.Round{Shape: shape, Leader: leader, Faults: faults}
	b.Started, b.FaultsOver, b.MaxDuration = b.at(0), b.at(0), 100*time.Second
	b.OldRevision = oldRevision
	b.Report.Deletions = map[int]int{}
	b.set = observer.SetState{Generation: 1, ObservedGeneration: 1, Replicas: shape.Members, Partition: shape.Members, UpdateRevision: oldRevision, CurrentRevision: oldRevision,
		OnDelete: shape.OnDelete, Annotations: map[string]string{keys.AnnotationConvergedRevision: oldRevision}}
	b.write(-2, func(*observer.SetState) {})
	for i := range shape.Members {
		b.pod(-2, i, func(p *observer.PodState) { p.UID, p.Revision, p.Ready = "first", oldRevision, true })
	}
	b.write(-1, func(s *observer.SetState) { s.UpdateRevision = newRevision })
	return b
}

func (b *historyBuilder) write(second float64, change func(*observer.SetState)) {
	b.version++
	next := b.set
	next.Annotations = map[string]string{}
	for k, v := range b.set.Annotations {
		next.Annotations[k] = v
	}
	change(&next)
	next.At, next.ResourceVersion = b.at(second), b.version
	b.set = next
	b.History.Sets = append(b.History.Sets, next)
}

func (b *historyBuilder) pod(second float64, index int, change func(*observer.PodState)) {
	b.version++
	next := b.pods[index]
	change(&next)
	next.At, next.Index, next.ResourceVersion = b.at(second), index, b.version
	b.pods[index] = next
	b.History.Pods = append(b.History.Pods, next)
}

// sample adds an answer of every member, or a failed request if the member is down.
func (b *historyBuilder) sample(second float64) {
	for i := range b.Plan.Shape.Members {
		s := observer.Sample{At: b.at(second), Index: i, ID: id(i), Leader: id(b.leader), Term: b.term}
		if b.down[i] {
			s = observer.Sample{At: b.at(second), Index: i, Down: true}
		}
		b.History.Samples = append(b.History.Samples, s)
	}
}

// moveLeader makes another member the leader, because etcdroll has asked for it.
func (b *historyBuilder) moveLeader(second float64, to int) { b.changeLeader(second, to, true) }

// elect makes another member the leader, by an election that etcdroll has not planned.
func (b *historyBuilder) elect(second float64, to int) { b.changeLeader(second, to, false) }

func (b *historyBuilder) changeLeader(second float64, to int, planned bool) {
	e := observer.Election{At: b.at(second), OldTerm: b.term, NewTerm: b.term + 1, OldLeader: id(b.leader), NewLeader: id(to), Planned: planned}
	b.Report.Elections = append(b.Report.Elections, e)
	b.leader, b.term = to, b.term+1
	b.sample(second)
}

// open opens the StatefulSet for one pod.
func (b *historyBuilder) open(second float64, index int) {
	b.sample(second - 0.1)
	b.write(second, func(s *observer.SetState) { s.Partition = index })
	b.Report.Unlocks = append(b.Report.Unlocks, observer.Unlock{Unlocked: b.at(second), Replaceable: 1})
}

// terminatePod deletes the pod.
func (b *historyBuilder) terminatePod(second float64, index int) {
	b.pod(second, index, func(p *observer.PodState) { p.Terminating, p.Ready = true, false })
	b.pod(second+0.3, index, func(p *observer.PodState) { p.Deleted = true })
	b.down[index] = true
	b.Report.Deletions[index]++
	b.Report.Replaced = append(b.Report.Replaced, observer.Replacement{Index: index, Deleted: b.at(second)})
	b.sample(second + 0.3)
}

// evictWithoutReview evicts the pod while the trigger restarts. The deletion must follow.
func (b *historyBuilder) evictWithoutReview(second float64, index int) {
	b.addFault(plan.Fault{Kind: plan.KillTrigger}, None, second, second)
	b.pod(second, index, func(p *observer.PodState) { p.Evicted = true })
}

// allowEviction evicts the pod with etcdroll's permission. The deletion must follow.
func (b *historyBuilder) allowEviction(second float64, index int) {
	b.sample(second - 0.1)
	b.write(second, func(s *observer.SetState) {
		s.Annotations[keys.AnnotationRollout] = fmt.Sprintf(`{"eviction": {"index": %d, "podUID": %q, "allowed": "request"}}`, index, b.pods[index].UID)
	})
	b.pod(second, index, func(p *observer.PodState) { p.Evicted = true })
}

// createSuccessor recreates the pod and locks the StatefulSet. The pod is Ready one second
// later.
func (b *historyBuilder) createSuccessor(second float64, index int) {
	b.pod(second, index, func(p *observer.PodState) {
		*p = observer.PodState{UID: fmt.Sprintf("at %v", second), Revision: newRevision}
	})
	b.write(second+0.1, func(s *observer.SetState) { s.Partition = s.Replicas })
	if n := len(b.Report.Unlocks); n > 0 && b.Report.Unlocks[n-1].Locked.IsZero() {
		b.Report.Unlocks[n-1].Locked = b.at(second + 0.1)
	}
	b.pod(second+1, index, func(p *observer.PodState) { p.Ready = true })
	delete(b.down, index)
	b.Report.Replaced[len(b.Report.Replaced)-1].Ready = b.at(second + 1)
	b.sample(second + 1)
}

// replace opens the StatefulSet, deletes the pod and recreates it. This takes three
// seconds.
func (b *historyBuilder) replace(second float64, index int) {
	if !b.Plan.Shape.OnDelete {
		b.open(second, index)
	}
	b.terminatePod(second+0.2, index)
	b.createSuccessor(second+0.8, index)
}

// converge marks the StatefulSet as converged, and returns the record.
func (b *historyBuilder) converge(second float64) Record {
	b.write(second, func(s *observer.SetState) {
		s.CurrentRevision = newRevision
		s.Annotations[keys.AnnotationPhase] = string(rollout.PhaseConverged)
		s.Annotations[keys.AnnotationConvergedRevision] = newRevision
	})
	b.Converged = b.at(second)
	return b.finish(second + 5)
}

// finish returns the record.
func (b *historyBuilder) finish(second float64) Record {
	b.sample(second)
	b.Report.From, b.Report.To = b.Started, b.at(second)
	b.Report.Final.Set = b.set
	for i := range b.Plan.Shape.Members {
		b.Report.Final.Pods = append(b.Report.Final.Pods, b.pods[i])
	}
	return b.Record
}

func (b *historyBuilder) addFault(f plan.Fault, member int, from, to float64) {
	b.Incidents = append(b.Incidents, Incident{Fault: f, Member: member, From: b.at(from), To: b.at(to)})
	b.FaultsOver = b.at(to)
}

var three = plan.Shape{Members: 3}

// cleanRollout is a rollout without mistakes. Member 1 is the leader at the start, and
// etcdroll moves the leader once, to member 2. The function between can add events after
// that move.
func cleanRollout(between func(b *historyBuilder)) Record {
	b := newHistory(three, 1)
	b.replace(1, 2)
	b.moveLeader(5, 2)
	if between != nil {
		between(b)
	}
	b.replace(6, 1)
	if b.leader == 0 { // because of the function between
		b.moveLeader(9.5, 2)
	}
	b.replace(10, 0)
	return b.converge(15)
}
