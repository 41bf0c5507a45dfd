package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// etcdroll cannot know what happens between its last check and its write. So it made a mistake only if the problem
// existed for longer than this.
const (
	// A pod that is down. etcdroll reads the pods right before the write.
	podNoticedAfter = 1500 * time.Millisecond
	// A pod that etcdroll has taken down itself. It knows that from its record. Only the observer can be late.
	ownPodNoticedAfter = 300 * time.Millisecond
	// A member that is frozen or cut off. A request that was sent after this moment gets no answer.
	memberNoticedAfter = 3 * time.Second
	// A pod to replace that has become the leader by an unplanned election. etcdroll asks the pod to replace last.
	leaderNoticedAfter = 1500 * time.Millisecond
)

// takenDownPod is a pod that etcdroll has taken down.
type takenDownPod struct {
	cause   change
	at      time.Time
	index   int
	how     string
	outages map[int]outage // of all pods at this time
	pods    map[int]observer.PodState
	decided bool // etcdroll had unlocked the pod before, or had allowed its eviction
}

// takenDownPods returns each pod that etcdroll has unlocked with the partition, each pod
// whose eviction it has allowed, and each deleted pod.
func (c *analysis) takenDownPods() []takenDownPod {
	var found []takenDownPod
	for _, e := range c.changes {
		if !e.at().After(c.Started) {
			continue
		}
		switch {
		case e.set != nil && !e.set.Locked() && e.set.Partition != e.setBefore.Partition:
			for i := max(0, e.set.Partition); i < e.set.Replicas; i++ {
				if p := e.podsBefore[i]; isRunning(p) && p.Revision != e.set.UpdateRevision {
					found = append(found, takenDownPod{cause: e, at: e.at(), index: i, how: "unlocked", outages: e.outages, pods: e.podsBefore})
				}
			}
		case e.set != nil && e.set.Record().Eviction.Allowed != e.setBefore.Record().Eviction.Allowed && e.set.Record().Eviction.Allowed != "":
			found = append(found, takenDownPod{cause: e, at: e.at(), index: e.set.Record().Eviction.Index, how: "allowed to be evicted", outages: e.outages, pods: e.podsBefore})
		case e.pod != nil && wasDeleted(e.podsBefore[e.pod.Index], *e.pod) && !c.evictedWithoutReview(*e.pod):
			unlocked := !e.setBefore.Locked() && e.pod.Index >= e.setBefore.Partition
			found = append(found, takenDownPod{cause: e, at: e.at(), index: e.pod.Index, how: "deleted", outages: e.outages, pods: e.podsBefore, decided: unlocked || e.pod.Evicted})
		}
	}
	return found
}

// checkTakenDownPods checks I1 and I2 for each pod that was taken down. Between etcdroll's
// write and the delete by Kubernetes, another member can fail. So I1 is checked only at the
// write.
func (c *analysis) checkTakenDownPods(v *Verdict) {
	for _, p := range c.takenDownPods() {
		if c.Plan.Shape.Members > 1 && !p.decided {
			c.checkQuorum(p, v)
		}
		c.checkNotLeader(p, v)
	}
}

// checkQuorum checks I1: all other pods must be Ready, and the other healthy members must
// be a quorum. A repair takes no member away, so it needs only the quorum.
func (c *analysis) checkQuorum(p takenDownPod, v *Verdict) {
	healthy, repair := 0, c.isRepair(p.pods[p.index], p.at)
	for i := range c.Plan.Shape.Members {
		if i == p.index {
			continue
		}
		if problem := c.whyUnhealthy(i, p); problem == "" {
			healthy++
		} else if !repair {
			v.addFinding("I1", p.at, fmt.Sprintf("pod %d was %s while %s", p.index, p.how, problem))
		}
	}
	if need := quorum(c.Plan.Shape.Members); healthy < need {
		v.addFinding("I1", p.at, fmt.Sprintf("pod %d was %s with %d other healthy members, a quorum is %d", p.index, p.how, healthy, need))
	}
}

// whyUnhealthy says why a member was down, if etcdroll could know it. Otherwise it returns
// "".
func (c *analysis) whyUnhealthy(index int, p takenDownPod) string {
	if p.pods[index].UID == "" {
		return fmt.Sprintf("pod %d did not exist yet", index)
	}
	if since, down := c.podDownSince(p.outages, index, p.at); down && !c.servesUnderAlarm(p.pods[index], p.at) {
		return fmt.Sprintf("pod %d was down since %s", index, clock(since))
	}
	for _, i := range c.incidents(plan.Freeze, plan.Cut, plan.CrashNode) {
		if i.Member == index && p.at.Sub(i.From) > memberNoticedAfter+c.frozenFor(p.at) && p.at.Before(c.endOf(i)) {
			return fmt.Sprintf("member %d was disturbed (%s since %s)", index, i.Fault.Kind, clock(i.From))
		}
	}
	if since, down := c.memberDownSince(index, p.at); down && p.at.Sub(since) > podNoticedAfter+c.frozenFor(p.at) {
		return fmt.Sprintf("member %d did not answer since %s", index, clock(since))
	}
	return ""
}

// podDownSince says whether a pod was down for so long that etcdroll could know it.
func (c *analysis) podDownSince(outages map[int]outage, index int, at time.Time) (since time.Time, down bool) {
	o, isDown := outages[index]
	noticedAfter := podNoticedAfter + max(c.frozenFor(at), c.staleness(at))
	if o.byEtcdroll {
		noticedAfter = ownPodNoticedAfter
	}
	return o.since, isDown && at.Sub(o.since) > noticedAfter
}

// staleness is how old the objects were that the function read at this time.
func (c *analysis) staleness(at time.Time) time.Duration {
	oldest := time.Duration(0)
	for _, i := range c.incidents(plan.StaleReads) {
		if c.isDuring(at, i, podNoticedAfter) {
			oldest = max(oldest, i.Fault.Every)
		}
	}
	return oldest
}

// frozenFor is how long the function was frozen shortly before. If it is frozen between its
// last check and its write, it writes with old knowledge. The resourceVersion of the
// StatefulSet then limits the damage to one more pod.
func (c *analysis) frozenFor(at time.Time) time.Duration {
	longest := time.Duration(0)
	for _, i := range c.incidents(plan.FreezeFunction) {
		if c.isDuring(at, i, memberNoticedAfter) {
			longest = max(longest, c.endOf(i).Sub(i.From)+memberNoticedAfter)
		}
	}
	return longest
}

func (c *analysis) memberDownSince(index int, at time.Time) (since time.Time, down bool) {
	for _, s := range c.History.Samples {
		switch {
		case s.At.After(at):
			return since, down
		case s.Index != index || s.Slow:
		case s.Down && !down:
			since, down = s.At, true
		case !s.Down:
			down = false
		}
	}
	return since, down
}

// checkNotLeader checks I2: etcdroll does not take down a leader that has another member to
// hand over to.
func (c *analysis) checkNotLeader(p takenDownPod, v *Verdict) {
	if c.Plan.Shape.Members == 1 || !c.isLeader(p.index, p.at) {
		return // it has no other member to hand over to
	}
	if since, unplanned := c.becameLeader(p.index, p.at); unplanned {
		noticedAfter := leaderNoticedAfter + c.frozenFor(p.at)
		if p.decided {
			// After this write, Kubernetes may delete the pod at any time. etcdroll can only lock the StatefulSet
			// again when it notices the new leader.
			noticedAfter = max(noticedAfter, p.at.Sub(c.decidedAt(p))+leaderNoticedAfter)
		}
		if p.at.Sub(since) <= noticedAfter {
			return
		}
	}
	v.addFinding("I2", p.at, fmt.Sprintf("pod %d was %s while its member was the leader", p.index, p.how))
}

func (c *analysis) decidedAt(p takenDownPod) time.Time {
	at := p.at
	for _, other := range c.takenDownPods() {
		if other.index == p.index && !other.decided && !other.at.After(p.at) {
			at = other.at
		}
	}
	return at
}

// isLeader says whether the member was the leader of the highest term that any member had
// named by this time.
func (c *analysis) isLeader(index int, at time.Time) bool {
	term, leader := uint64(0), uint64(0)
	for _, s := range c.History.Samples {
		if s.At.After(at) {
			break
		}
		if s.Answered() && s.Leader != 0 && s.Term >= term {
			term, leader = s.Term, s.Leader
		}
	}
	found, known := c.members[leader]
	return known && found == index
}

// becameLeader says when the member became the leader, and whether the election was
// unplanned.
func (c *analysis) becameLeader(index int, at time.Time) (since time.Time, unplanned bool) {
	for _, e := range slices.Backward(c.Report.Elections) {
		if !e.At.After(at) {
			winner, known := c.members[e.NewLeader]
			return e.At, known && winner == index && !e.Planned
		}
	}
	return time.Time{}, false
}

func clock(t time.Time) string { return t.Format("15:04:05.000") }
