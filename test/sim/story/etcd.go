package story

// cannotRun says that etcd will never run in this pod.
func (w *world) cannotRun(i int) bool {
	t, p := w.templateOf(i), &w.slots[i]
	flawed := t.flaw == crashes || t.flaw == unpullable || w.now >= w.crashesAt(i)
	return flawed || t.minor < w.clusterMinor || p.revision <= p.tooSmall
}

// crashesAt is when a late flaw shows in this pod.
func (w *world) crashesAt(i int) seconds {
	t := &w.templates[w.slots[i].revision]
	return pick(t.flaw == crashesLate, w.slots[i].starts+t.worksFor, never)
}

func (w *world) lacksPeers(i int) bool { return w.slots[i].cutOff || w.during(w.slots[i].partitioned) }

// runs says that etcd runs in this pod. A new member can be added only while there is a quorum.
func (w *world) runs(i int) bool {
	return w.alive(i) && w.now >= w.slots[i].starts && !w.cannotRun(i) && (w.slots[i].member || w.quorum)
}

// votes says that the member runs and reaches its peers.
func (w *world) votes(i int) bool {
	return w.runs(i) && !w.lacksPeers(i) && w.templateOf(i).flaw != neverJoins
}

// listens says that the member answers a function that is not blind.
func (w *world) listens(i int) bool {
	return w.runs(i) && w.templateOf(i).flaw != neverJoins && !w.during(w.slots[i].mute)
}

func (w *world) answers(i int) bool { return w.listens(i) && !w.blind() }

func (w *world) serves(i int) bool { return w.quorum && w.votes(i) }

func (w *world) hasQuorumWithout(without int) bool {
	members, votes := 0, 0
	for i := range w.slots {
		if w.slots[i].member {
			members++
			votes += pick(i != without && w.votes(i), 1, 0)
		}
	}
	return votes > members/2
}

// raft updates the member list, the leader and the cluster version. The owner adds a member when its pod first works,
// and removes it when scaling stops its pod, unless the whole cluster stops.
func (w *world) raft() {
	first, lowestMinor := nobody, 1
	for i := range w.slots {
		p := &w.slots[i]
		if w.votes(i) {
			p.member, p.minor = true, w.templateOf(i).minor
			first = pick(first == nobody, i, first)
		}
		if w.replicas > 0 && i >= w.replicas && !w.alive(i) {
			p.member = false
		}
		if p.member {
			lowestMinor = min(lowestMinor, p.minor)
		}
	}
	had := w.quorum
	w.quorum = w.hasQuorumWithout(nobody)
	if had && !w.quorum && w.replicas > 0 {
		w.noteLostQuorum()
	}
	if !w.quorum {
		w.leader = nobody
		return
	}
	if w.leader == nobody || !w.votes(w.leader) {
		w.elect(first)
	}
	if lowestMinor > w.clusterMinor {
		w.clusterMinor, w.upgradedAt = lowestMinor, w.now
	}
}

func (w *world) elect(i int) { w.leader, w.term = i, w.term+1 }

// restore replaces the data of all members with that of a new cluster.
func (w *world) restore() {
	w.cluster, w.clusterMinor, w.term = w.cluster+1, 0, 1
	w.alarm, w.fullQuota = false, nobody
	for i := range w.slots {
		w.slots[i].member, w.slots[i].minor = i < w.replicas, 0
	}
}

// healthy says that every member serves in a Ready pod with the last template, and accepts writes.
func (w *world) healthy() bool {
	for i := range w.slots {
		p := &w.slots[i]
		if i < w.replicas && (!p.ready || !w.serves(i) || p.revision != w.update) || i >= w.replicas && p.exists {
			return false
		}
	}
	return !w.alarm
}
