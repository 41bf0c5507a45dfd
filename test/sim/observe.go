package sim

import (
	"encoding/json"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

const setUID = "set-uid"

// readSet lets etcdroll read the StatefulSet. The API server can return an old one. Then the pods
// are from the same old moment.
func (w *world) readSet(f *rollFn) {
	f.phase = readPods
	f.readAt, f.observedAt = w.tick, w.tick
	f.set, f.podsAt, f.upToDate = w.set, w.tick, true
	if w.happens(staleRead) {
		old := w.tick - w.between(1, min(30, w.tick))
		f.set, f.podsAt, f.upToDate = w.history[old%historyLength].set, old, false
	}
}

// readPods lets etcdroll read the pods after the StatefulSet. If the StatefulSet has not changed when
// etcdroll writes to it, the pods were at least as new as its last change.
func (w *world) readPods(f *rollFn) {
	first := 0
	if f.phase == readOtherPods {
		first = w.replicas / 2
	}
	from := &w.pods
	if !f.upToDate {
		from = &w.history[f.podsAt%historyLength].pods
	}
	for i := first; i < w.replicas; i++ {
		f.pods[i] = from[i]
	}
	if f.phase == readPods && f.upToDate && w.happens(splitReads) {
		f.phase, f.wakeAt = readOtherPods, w.tick+w.between(1, 4)
		return
	}
	f.phase = deciding
	w.observe(f)
}

// observe converts what etcdroll has read from the API server to the input of pkg/roll. The answers
// of the members are added later.
func (w *world) observe(f *rollFn) {
	s := &f.set
	o := &f.observed
	*o = roll.Observed{Intent: f.intent, Status: s.status, Paused: s.paused, Approved: s.approved, Release: s.release, ResumeToken: s.resume, OwnsPartitionField: s.claimsPartition}
	o.Now, o.OverrideDigest = w.serverTime(f.readAt), "none"
	if s.record != nil {
		o.Record = w.throughAnnotation(*s.record)
	}
	o.Limits = w.limits
	o.Set = snapshot.Set{
		Namespace: "db", Name: "etcd", UID: setUID, Managed: s.managed, Deleting: s.deleting,
		Generation: s.generation, ObservedGeneration: s.observedGeneration,
		Strategy: w.strategy, Management: w.management, MaxUnavailable: s.maxUnavailable,
		Replicas: s.replicas, StatusReplicas: s.statusReplicas, Partition: s.partition,
		CurrentRevision: revisionName(s.currentRevision), UpdateRevision: revisionName(s.updateRevision), MinReady: w.minReady,
	}
	if w.overridesGates {
		o.Overrides = overridesOfSoftGates(o.Set.UpdateRevision)
	}
	w.observeFeatures(f)
	if w.strategy == snapshot.OnDelete {
		o.Set.Partition = 0 // such a StatefulSet has no partition
	}
	o.Pods = make([]snapshot.Pod, s.replicas)
	for i := range o.Pods {
		o.Pods[i] = w.observedPod(&f.pods[i])
		o.Pods[i].NodeDrained = f.intent.Kind == roll.Evict && w.draining(i)
	}
	o.Budget = snapshot.Budget{Read: snapshot.Yes}
	o.Template = snapshot.Template{Data: snapshot.Persistent, Grace: gracePeriod, Version: "3.6.16"}
	o.Template.Placement = revisionName(s.template) // each template may cure a pod that fits no node
	o.Template.Parts = snapshot.Parts{Nodes: o.Template.Placement, Rest: o.Template.Placement}
	if f.upToDate {
		w.condition.changeObjects(o)
	}
}

// serverTime is the time that an API server reports. There are several API servers.
func (w *world) serverTime(tick int) time.Time {
	now := timeAt(tick)
	if w.clocksDiffer {
		difference := time.Duration(w.between(-4, 4)) * tickLength
		now = now.Add(difference)
	}
	if w.wholeSeconds {
		now = now.Truncate(time.Second)
	}
	return now
}

// overridesOfSoftGates are the settings of a person who wants to skip all gates that can be skipped.
func overridesOfSoftGates(revision string) []snapshot.Override {
	var list []snapshot.Override
	for _, g := range []snapshot.Gate{guard.ReadyLongEnough, guard.NoRecentElection, guard.DatabaseBelowQuota, guard.DisruptionAllowed, guard.TemplateSafe, guard.OthersReachable} {
		list = append(list, snapshot.Override{Gate: g, Revision: revision, Until: epoch.Add(24 * time.Hour), Reason: "test"})
	}
	return list
}

// throughAnnotation converts the record to JSON and back, because etcdroll stores it in an
// annotation. The result must be the same. Only some walks do this, because it is slow.
func (w *world) throughAnnotation(r rollout.Record) rollout.Record {
	if !w.recordAsJSON {
		return r
	}
	text, err := json.Marshal(r)
	if err != nil {
		panic(err)
	}
	result := rollout.Record{History: r.History} // the history has its own annotation
	if err := json.Unmarshal(text, &result); err != nil {
		panic(err)
	}
	return result
}

// observedPod converts a pod to the input of pkg/roll.
func (w *world) observedPod(p *pod) snapshot.Pod {
	if !p.exists {
		return snapshot.Pod{}
	}
	g := snapshot.Pod{
		Exists: true, Owned: true, UID: uidName(p.uid), Revision: revisionName(p.revision),
		Terminating: p.terminating, Ready: p.running && p.ready && !p.failed,
		ReadyChanged: timestamp(p.readyChange), Created: timestamp(p.created), Trouble: p.trouble,
		NeverStarted: p.neverStarted(),
	}
	if p.running {
		g.Started, g.SidecarFails = timestamp(p.started), p.onlySidecarFails
		g.FirstRun = p.started == p.runAt
	}
	return g
}

// askMembers lets etcdroll ask all members, at once or in two halves with some time between.
func (w *world) askMembers(f *rollFn) {
	half := w.replicas / 2
	switch {
	case f.phase == askOtherMembers:
		w.askMembersFrom(f, half, w.replicas)
	case w.replicas > 1 && w.happens(splitReads):
		f.phase, f.wakeAt = askOtherMembers, w.tick+w.between(1, 6)
		w.startProbe(f)
		w.askMembersFrom(f, 0, half)
		return
	default:
		w.startProbe(f)
		w.askMembersFrom(f, 0, w.replicas)
	}
	f.phase, f.observedAt = deciding, w.tick
	f.observed.Now = w.serverTime(f.observedAt)
	if f.upToDate {
		w.condition.changeMembers(w, &f.observed)
	}
	w.observeSpace(f)
}

// startProbe prepares the part of the observation that comes from etcd. The commit index is missing
// if the leader does not answer.
func (w *world) startProbe(f *rollFn) {
	o := &f.observed
	o.Probed, o.AlarmsRead, o.Auth = true, snapshot.Yes, snapshot.No
	o.Members = make([]snapshot.Member, f.set.replicas)
	o.Commit = 0
	if w.hasLeader() && !w.happens(loseMemberAnswer) {
		o.Commit = w.commit
	}
}

// askMembersFrom asks the members from index first on, up to but not including last.
func (w *world) askMembersFrom(f *rollFn, first, last int) {
	for i := first; i < last; i++ {
		w.askMember(f, i)
	}
}

// askMember adds the answer of one member to the observation. It also remembers the true state of the
// member at this moment, for the checks of the invariants.
func (w *world) askMember(f *rollFn, i int) {
	m := &w.members[i]
	f.asked[i] = true
	f.wasLeader[i] = w.leader == i
	f.wasHealthy[i] = m.up() && m.lag <= maxHealthyLag
	f.podReplaced[i] = w.podReplacedSinceRead(f, i)
	answer := &f.observed.Members[i]
	// The pod may have got a node since it was read, but the function does not know its address.
	hadNoNode := f.pods[i].trouble == snapshot.Unschedulable
	if !m.up() || w.happens(loseMemberAnswer) || hadNoNode {
		answer.Problem = snapshot.Unreachable
		return
	}
	*answer = snapshot.Member{
		Reached: true, ID: memberID(i), Cluster: clusterID, Term: m.term, Version: "3.6.16",
		Peers: w.condition.memberList(w.replicas), DBSize: 1 << 20, Quota: 1 << 31, Read: snapshot.No,
	}
	if m.leader != noPod {
		answer.Leader = memberID(m.leader)
	}
	applied := w.commit - min(m.lag, w.commit)
	answer.Last = snapshot.Sample{Applied: applied, Revision: int64(applied)}
	if m.corrupt {
		answer.Last.Revision--
	}
	answer.First = answer.Last                          // the simulation asks each member only once
	if w.hasQuorum() && w.hasLeader() && m.lag < 1000 { // a linearizable read needs all of this
		answer.Read = snapshot.Yes
	}
}

const gracePeriod = 30 * time.Second
