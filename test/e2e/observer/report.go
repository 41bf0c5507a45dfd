package observer

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// Mark is the moment at which a report begins.
type Mark struct {
	at         time.Time
	sets, pods int // how many states the observer had seen by then
}

// Mark returns the current moment, for a later Report.
func (o *Observer) Mark() Mark {
	o.mu.Lock()
	defer o.mu.Unlock()
	return Mark{at: time.Now(), sets: len(o.sets), pods: len(o.pods)}
}

// Report is what happened since a mark.
type Report struct {
	From, To time.Time
	Final    View

	FirstTerm, LastTerm uint64
	Elections           []Election
	Announced           []Announcement
	Planned             int // elections that etcdroll has announced
	Unplanned           int // all others; if the term rises by two, they count as two

	Replaced         []Replacement
	Deletions        map[int]int   // how often each pod was deleted, by index
	LeadersTakenDown []string      // pods that Kubernetes could replace, or that were deleted, while their member was the leader
	MaxPodsDown      int           // how many pods were not Ready at the same time; it counts only after all pods were Ready once
	MaxMembersDown   int           // how many members could not be reached at the same time
	MemberDown       time.Duration // how long at least one member did not answer
	PeerDown         time.Duration // the same, without the time in which that member was Stopping

	Partitions     []int    // every value of the partition, in order
	Unlocks        []Unlock // every time that the StatefulSet was unlocked
	Steps          int      // writes with which etcdroll made a step of the rollout
	MarkedTooEarly []string // when etcdroll marked the StatefulSet as converged, but it was not locked or had outdated pods
}

// Problems lists what must not happen in any rollout, even in one that was disturbed.
func (r Report) Problems() []string {
	problems := slices.Clone(r.LeadersTakenDown)
	if r.Unplanned != 0 {
		problems = append(problems, fmt.Sprintf("%d unplanned elections: %+v; etcdroll announced %+v", r.Unplanned, r.Elections, r.Announced))
	}
	if r.MaxPodsDown > 1 || r.MaxMembersDown > 1 {
		problems = append(problems, fmt.Sprintf("%d pods and %d members were down at the same time", r.MaxPodsDown, r.MaxMembersDown))
	}
	return problems
}

// Election is a rise of the raft term.
type Election struct {
	At               time.Time
	OldTerm, NewTerm uint64
	OldLeader        uint64 // id of the member; 0 is unknown
	NewLeader        uint64
	Planned          bool
}

// Replacement says when a pod was deleted, recreated and Ready again.
type Replacement struct {
	Index                   int
	Deleted, Created, Ready time.Time // Ready is zero until the new pod is Ready
}

// Unlock is one time that the StatefulSet was unlocked: its partition was below its replicas, so that
// Kubernetes could replace pods.
type Unlock struct {
	Unlocked, Locked time.Time // Locked is zero until the StatefulSet is locked again
	Partitions       []int
	Replaceable      int      // how many outdated pods Kubernetes could replace at the start
	Replaced         []string // pods that were deleted in this time
}

// Report says what happened since the mark.
func (o *Observer) Report(from Mark) (Report, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.failure != nil {
		return Report{}, o.failure
	}
	r := Report{From: from.at, To: time.Now(), Final: o.view(), Deletions: map[int]int{}}
	samples := slices.Clone(o.samples)
	slices.SortStableFunc(samples, func(a, b Sample) int { return a.At.Compare(b.At) })
	for _, s := range o.sets[from.sets:] {
		if a, ok := s.announcedMove(); ok && !slices.ContainsFunc(r.Announced, func(b Announcement) bool { return a.Seq == b.Seq }) {
			r.Announced = append(r.Announced, a)
		}
	}
	changes := mergeByVersion(o.sets, o.pods, from)
	r.findElections(samples, from.at)
	r.findReplacements(changes, o.view().Set.Replicas)
	r.findPartitions(changes)
	r.findUnlocks(changes)
	r.countSteps(changes)
	r.findEarlyMarks(changes)
	r.findLeadersTakenDown(changes, newLeaderHistory(samples))
	r.MaxMembersDown = maxAbsent(findAbsences(samples, from.at))
	r.MemberDown = timeWithAMemberDown(samples, r.From, r.To, Sample.Answered)
	r.PeerDown = timeWithAMemberDown(samples, r.From, r.To, Sample.servesPeers)
	return r, nil
}

// change is a new state of either the StatefulSet or a pod.
type change struct {
	set       *SetState
	pod       *PodState
	afterMark bool
}

func (c change) resourceVersion() uint64 {
	if c.set != nil {
		return c.set.ResourceVersion
	}
	return c.pod.ResourceVersion
}

// mergeByVersion sorts the states of the StatefulSet and of the pods by resourceVersion.
// All states from before the mark come first.
func mergeByVersion(sets []SetState, pods []PodState, from Mark) []change {
	var changes []change
	for i := range sets {
		changes = append(changes, change{set: &sets[i], afterMark: i >= from.sets})
	}
	for i := range pods {
		changes = append(changes, change{pod: &pods[i], afterMark: i >= from.pods})
	}
	slices.SortStableFunc(changes, func(a, b change) int {
		switch {
		case a.afterMark == b.afterMark:
			return cmp.Compare(a.resourceVersion(), b.resourceVersion())
		case a.afterMark:
			return 1
		default:
			return -1
		}
	})
	return changes
}

// findReplacements fills in Deletions, Replaced and MaxPodsDown.
func (r *Report) findReplacements(changes []change, replicas int) {
	pods := map[int]PodState{}
	allWereUp := false // a new StatefulSet begins with all pods down, which is no problem
	for _, c := range changes {
		if c.pod == nil {
			continue
		}
		before := pods[c.pod.Index]
		pods[c.pod.Index] = *c.pod
		down := 0
		for i := range replicas {
			if !pods[i].Up() {
				down++
			}
		}
		allWereUp = allWereUp || down == 0
		if !c.afterMark {
			continue
		}
		if allWereUp {
			r.MaxPodsDown = max(r.MaxPodsDown, down)
		}
		r.followPod(before, *c.pod)
	}
}

// wasDeleted says whether the deletion of the pod began between these two states.
func wasDeleted(before, now PodState) bool {
	existed := before.UID == now.UID && !before.Terminating && !before.Deleted
	return existed && (now.Terminating || now.Deleted)
}

// followPod records the next event of a replacement: deleted, recreated or Ready.
func (r *Report) followPod(before, now PodState) {
	if wasDeleted(before, now) {
		r.Deletions[now.Index]++
		r.Replaced = append(r.Replaced, Replacement{Index: now.Index, Deleted: now.At})
		return
	}
	for i := range r.Replaced {
		p := &r.Replaced[i]
		if p.Index != now.Index {
			continue
		}
		if p.Created.IsZero() && before.UID != now.UID {
			p.Created = now.At
		}
		if p.Ready.IsZero() && !p.Created.IsZero() && now.Up() {
			p.Ready = now.At
		}
	}
}

// findPartitions fills in Partitions: the value at the mark, and each new value after it.
func (r *Report) findPartitions(changes []change) {
	for _, c := range changes {
		if c.set == nil {
			continue
		}
		if !c.afterMark {
			r.Partitions = []int{c.set.Partition}
		} else {
			r.Partitions = appendIfNew(r.Partitions, c.set.Partition)
		}
	}
}

// appendIfNew appends the value if the last one is different.
func appendIfNew(list []int, value int) []int {
	if n := len(list); n > 0 && list[n-1] == value {
		return list
	}
	return append(list, value)
}

// findUnlocks fills in Unlocks.
func (r *Report) findUnlocks(changes []change) {
	pods := map[int]PodState{}
	var current *Unlock // nil while the StatefulSet is locked
	for _, c := range changes {
		if c.pod != nil {
			if current != nil && c.afterMark && wasDeleted(pods[c.pod.Index], *c.pod) {
				current.Replaced = append(current.Replaced, fmt.Sprintf("%d (%s)", c.pod.Index, c.pod.Revision))
			}
			pods[c.pod.Index] = *c.pod
			continue
		}
		if c.set.Locked() {
			if current != nil {
				current.Locked = c.set.At
				current = nil
			}
			continue
		}
		if current == nil {
			r.Unlocks = append(r.Unlocks, Unlock{Unlocked: c.set.At, Replaceable: countOutdatedFrom(c.set.Partition, pods, *c.set)})
			current = &r.Unlocks[len(r.Unlocks)-1]
		}
		current.Partitions = appendIfNew(current.Partitions, c.set.Partition)
	}
	endedBeforeMark := func(u Unlock) bool { return !u.Locked.IsZero() && u.Locked.Before(r.From) }
	r.Unlocks = slices.DeleteFunc(r.Unlocks, endedBeforeMark)
}

// findEarlyMarks fills in MarkedTooEarly. etcdroll marks a StatefulSet as converged by writing the
// revision to an annotation.
func (r *Report) findEarlyMarks(changes []change) {
	pods := map[int]PodState{}
	lastMarked := ""
	for _, c := range changes {
		if c.pod != nil {
			pods[c.pod.Index] = *c.pod
			continue
		}
		marked := c.set.Annotations[keys.AnnotationConvergedRevision]
		isNew := marked != "" && marked != lastMarked
		outdated := countOutdatedFrom(0, pods, *c.set)
		if c.afterMark && isNew && (!c.set.Locked() || outdated > 0) {
			r.MarkedTooEarly = append(r.MarkedTooEarly, fmt.Sprintf("%s with partition %d and %d outdated pods", marked, c.set.Partition, outdated))
		}
		lastMarked = marked
	}
}

// countSteps fills in Steps. With each step, etcdroll raises the sequence number in its annotation.
func (r *Report) countSteps(changes []change) {
	var before *SetState
	for _, c := range changes {
		if c.set == nil {
			continue
		}
		if c.afterMark && before != nil && c.set.Record().Seq > before.Record().Seq {
			r.Steps++
		}
		before = c.set
	}
}

// countOutdatedFrom counts the outdated pods from this index up.
func countOutdatedFrom(first int, pods map[int]PodState, s SetState) int {
	n := 0
	for i := first; i < s.Replicas; i++ {
		if p := pods[i]; p.UID != "" && !p.Deleted && p.Revision != s.UpdateRevision {
			n++
		}
	}
	return n
}
