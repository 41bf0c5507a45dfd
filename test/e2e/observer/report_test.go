package observer

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
)

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

func atSecond(seconds float64) time.Time {
	return noon.Add(time.Duration(seconds * float64(time.Second)))
}

// history is a made-up rollout that an Observer has seen. Each method adds one state or one
// answer, one second and one resourceVersion later than the previous one.
type history struct {
	observer *Observer
	tick     int // seconds since noon
}

const (
	oldRevision = "a"
	newRevision = "b"
	locked      = 3 // the partition; there are three pods
)

// newHistory begins with three Ready pods, which are outdated. The StatefulSet is locked. Member 1
// leads in term 5.
func newHistory() *history {
	h := &history{observer: &Observer{changed: make(chan struct{})}}
	h.set(locked)
	for i := range 3 {
		h.outdated(i)
	}
	for i := range 3 {
		h.member(i, 1, 5)
	}
	return h
}

// next returns the time and the resourceVersion of the next state.
func (h *history) next() (time.Time, uint64) {
	h.tick++
	return atSecond(float64(h.tick)), uint64(h.tick)
}

// set sets the partition of the StatefulSet.
func (h *history) set(partition int) *history { return h.setWithRecord(partition, "") }

// setWithRecord also sets the annotation in which etcdroll keeps the progress of the rollout.
func (h *history) setWithRecord(partition int, record string) *history {
	when, version := h.next()
	h.observer.sets = append(h.observer.sets, SetState{At: when, ResourceVersion: version, Replicas: 3, Partition: partition,
		UpdateRevision: newRevision, CurrentRevision: oldRevision, Annotations: map[string]string{keys.AnnotationRollout: record}})
	return h
}

// announce is what etcdroll writes before it moves the leader between these members.
func (h *history) announce(from, to uint64) *history {
	return h.setWithRecord(locked, fmt.Sprintf(`{"seq":%d,"step":{"kind":"move","from":"%x","to":"%x"}}`, h.tick, from, to))
}

func (h *history) pod(p PodState) *history {
	p.At, p.ResourceVersion = h.next()
	h.observer.pods = append(h.observer.pods, p)
	return h
}

// outdated is the pod from before the rollout.
func (h *history) outdated(index int) *history {
	return h.pod(PodState{Index: index, UID: fmt.Sprint("old", index), Revision: oldRevision, Ready: true})
}

// terminate begins the deletion of the outdated pod.
func (h *history) terminate(index int) *history {
	return h.pod(PodState{Index: index, UID: fmt.Sprint("old", index), Revision: oldRevision, Ready: true, Terminating: true})
}

// recreated is the new pod, which is not Ready yet.
func (h *history) recreated(index int) *history {
	return h.pod(PodState{Index: index, UID: fmt.Sprint("new", index), Revision: newRevision})
}

// updated is the new pod when it is Ready.
func (h *history) updated(index int) *history {
	return h.pod(PodState{Index: index, UID: fmt.Sprint("new", index), Revision: newRevision, Ready: true})
}

// elected is an answer that names this leader and this term.
func (h *history) elected(leader, term uint64) *history { return h.member(0, leader, term) }

// member is an answer of one member: which leader it knows, and in which term.
func (h *history) member(index int, leader, term uint64) *history {
	when, _ := h.next()
	h.observer.samples = append(h.observer.samples, Sample{At: when, Index: index, ID: uint64(index), Leader: leader, Term: term})
	return h
}

func (h *history) memberDown(index int) *history {
	when, _ := h.next()
	h.observer.samples = append(h.observer.samples, Sample{At: when, Index: index, Down: true})
	return h
}

// mark returns the moment after the last record. A report that begins there covers the later records.
func (h *history) mark() Mark {
	return Mark{at: atSecond(float64(h.tick) + 0.5), sets: len(h.observer.sets), pods: len(h.observer.pods)}
}

func (h *history) report(t *testing.T, m Mark) Report {
	t.Helper()
	r, err := h.observer.Report(m)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// At the start, member 1 leads in term 5.
func TestOnlyAnAnnouncedMoveIsAPlannedElection(t *testing.T) {
	const noLeader = 0
	type elections struct{ planned, unplanned int }
	for _, c := range []struct {
		name    string
		happens func(*history)
		want    elections
	}{
		{"announced", func(h *history) { h.announce(1, 2).elected(2, 6) }, elections{planned: 1}},
		{"announced; at first, the members have no leader", func(h *history) { h.announce(1, 2).elected(noLeader, 6).elected(2, 6) }, elections{planned: 1}},
		{"announced; a member names the new leader with the old term", func(h *history) { h.announce(1, 2).elected(2, 5).elected(2, 6) }, elections{planned: 1}},
		{"the second announcement is for a move from another leader", func(h *history) {
			h.announce(1, 2).elected(2, 6).announce(1, 3).elected(3, 7)
		}, elections{planned: 1, unplanned: 1}},
		{"not announced", func(h *history) { h.elected(2, 6) }, elections{unplanned: 1}},
		{"announced, but another member wins", func(h *history) { h.announce(1, 2).elected(3, 6) }, elections{unplanned: 1}},
		{"announced, but no member wins", func(h *history) { h.announce(1, 2).elected(noLeader, 6) }, elections{unplanned: 1}},
		{"announced, but the term rises by two", func(h *history) { h.announce(1, 2).elected(2, 7) }, elections{planned: 1, unplanned: 1}},
		{"announced once, but the leader moves there twice", func(h *history) {
			h.announce(1, 2).elected(2, 6).elected(1, 7).elected(2, 8)
		}, elections{planned: 1, unplanned: 2}},
		{"announced too long before", func(h *history) {
			h.announce(1, 2)
			h.tick += 20
			h.elected(2, 6)
		}, elections{unplanned: 1}},
		{"announced only afterwards", func(h *history) {
			h.elected(2, 6)
			h.tick += 3
			h.announce(1, 2)
		}, elections{unplanned: 1}},
	} {
		h := newHistory()
		m := h.mark()
		c.happens(h)
		r := h.report(t, m)
		if got := (elections{r.Planned, r.Unplanned}); got != c.want || r.FirstTerm != 5 {
			t.Errorf("%s: %+v from term %d, want %+v from 5", c.name, got, r.FirstTerm, c.want)
		}
	}
}

func TestElectionsBeforeTheMarkAreNotCounted(t *testing.T) {
	h := newHistory().elected(2, 9)
	m := h.mark()
	h.elected(2, 9)
	if r := h.report(t, m); len(r.Elections) != 0 || r.FirstTerm != 9 {
		t.Errorf("%+v from term %d", r.Elections, r.FirstTerm)
	}
}

// Member 1 leads.
func TestTakingDownTheLeaderIsReported(t *testing.T) {
	h := newHistory()
	m := h.mark()
	h.set(2).terminate(2)
	if r := h.report(t, m); len(r.LeadersTakenDown) != 0 || r.Deletions[2] != 1 {
		t.Errorf("a follower: %v, %v", r.LeadersTakenDown, r.Deletions)
	}
	h.set(1).terminate(1)
	if r := h.report(t, m); len(r.LeadersTakenDown) != 2 {
		t.Errorf("the leader: %v; want one entry for the partition and one for the deletion", r.LeadersTakenDown)
	}
}

// The partition allows Kubernetes to replace the pod of the leader, which is member 1. Kubernetes
// does this only if the pod is outdated.
func TestAPartitionTakesDownOnlyAnOutdatedLeader(t *testing.T) {
	h := newHistory()
	m := h.mark()
	h.updated(1).set(1)
	if r := h.report(t, m); len(r.LeadersTakenDown) != 0 {
		t.Errorf("the leader is updated: %v", r.LeadersTakenDown)
	}
	h.set(locked).outdated(1).set(0)
	if r := h.report(t, m); len(r.LeadersTakenDown) != 1 {
		t.Errorf("the leader is outdated: %v", r.LeadersTakenDown)
	}
}

func TestTwoPodsDownAtTheSameTimeAreReported(t *testing.T) {
	h := newHistory()
	m := h.mark()
	h.terminate(2).memberDown(2)
	if r := h.report(t, m); r.MaxPodsDown != 1 || r.MaxMembersDown != 1 {
		t.Errorf("one down: %d pods, %d members", r.MaxPodsDown, r.MaxMembersDown)
	}
	h.terminate(0).memberDown(0)
	if r := h.report(t, m); r.MaxPodsDown != 2 || r.MaxMembersDown != 1 {
		t.Errorf("member 2 may be up again when member 0 is down: %d pods, %d members", r.MaxPodsDown, r.MaxMembersDown)
	}
	h.memberDown(2)
	if r := h.report(t, m); r.MaxPodsDown != 2 || r.MaxMembersDown != 2 {
		t.Errorf("two down: %d pods, %d members", r.MaxPodsDown, r.MaxMembersDown)
	}
}

// The partition allows Kubernetes to replace first one pod, and later the two others at once.
func TestEachUnlockListsItsReplacedPods(t *testing.T) {
	h := newHistory()
	m := h.mark()
	h.set(2).terminate(2).recreated(2).set(locked).updated(2)
	h.set(0).terminate(1).terminate(0).set(locked)
	r := h.report(t, m)
	if len(r.Unlocks) != 2 {
		t.Fatalf("unlocks %+v", r.Unlocks)
	}
	if u := r.Unlocks[0]; u.Replaceable != 1 || len(u.Replaced) != 1 {
		t.Errorf("the first unlock: %+v", u)
	}
	if u := r.Unlocks[1]; u.Replaceable != 2 || len(u.Replaced) != 2 || u.Locked.IsZero() {
		t.Errorf("the second unlock: %+v", u)
	}
	if want := []int{locked, 2, locked, 0, locked}; !slices.Equal(r.Partitions, want) {
		t.Errorf("partitions %v, want %v", r.Partitions, want)
	}
	if first := r.Replaced[0]; first.Index != 2 || first.Created.IsZero() || first.Ready.IsZero() {
		t.Errorf("the first replacement: %+v", first)
	}
}

// The observer has one watch for the StatefulSet and one for the pods. Here, the watch of the pods
// is slow.
func TestHistoryIsOrderedByResourceVersion(t *testing.T) {
	h := newHistory()
	m := h.mark()
	h.set(2).terminate(2).recreated(2).set(locked)
	pods := h.observer.pods
	for i := len(pods) - 2; i < len(pods); i++ { // the last two states
		pods[i].At = atSecond(1000)
	}
	if r := h.report(t, m); len(r.Unlocks) != 1 || len(r.Unlocks[0].Replaced) != 1 {
		t.Errorf("unlocks %+v", r.Unlocks)
	}
}

func TestOnlyWritesWithANewSequenceNumberAreSteps(t *testing.T) {
	h := newHistory()
	h.setWithRecord(locked, `{"seq":4}`)
	m := h.mark()
	h.setWithRecord(locked, `{"seq":4}`).setWithRecord(2, `{"seq":5}`).setWithRecord(locked, `{"seq":6}`).setWithRecord(locked, `{"seq":6}`)
	if r := h.report(t, m); r.Steps != 2 {
		t.Errorf("%d steps, want 2", r.Steps)
	}
}

func TestMarkingAStatefulSetConvergedTooEarlyIsReported(t *testing.T) {
	for _, c := range []struct {
		name        string
		updatedPods int
		partition   int
		tooEarly    bool
	}{
		{"converged", 3, locked, false},
		{"a pod is outdated", 2, locked, true},
		{"the StatefulSet is not locked", 3, 0, true},
	} {
		h := newHistory()
		m := h.mark()
		for i := range c.updatedPods {
			h.updated(i)
		}
		h.set(c.partition)
		latest := h.observer.sets[len(h.observer.sets)-1]
		latest.Annotations[keys.AnnotationConvergedRevision] = newRevision
		if r := h.report(t, m); (len(r.MarkedTooEarly) > 0) != c.tooEarly {
			t.Errorf("%s: marked too early: %q", c.name, r.MarkedTooEarly)
		}
	}
}
