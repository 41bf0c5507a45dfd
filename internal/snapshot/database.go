package snapshot

import "slices"

// DefaultQuota is the size in bytes to which etcd limits its database when no quota is set.
const DefaultQuota = 2 << 30

// OutOfSpace says that etcd has raised the alarm NOSPACE, and no other one. It then serves reads, and refuses writes.
func (s Snapshot) OutOfSpace() bool {
	return s.Probed && s.AlarmsRead == Yes && len(s.Alarms) > 0 &&
		!slices.ContainsFunc(s.Alarms, func(a Alarm) bool { return a.Kind != AlarmNoSpace })
}

// Lag is how many raft entries the member is behind the leader's commit index. The commit
// index is read first, so the member may have applied more by now. Then the lag is 0.
func Lag(s Snapshot, m Member) uint64 { return s.Commit - min(m.Last.Applied, s.Commit) }

// Contradict says that two members cannot have the same data. It compares them in two ways. The first sees a difference
// of one write, but only if both are at the same index, which is rare under load. A member does not read its index and
// its revision at the same instant, so both readings must differ. The second works under load, but only if more writes
// are missing than were made during the probe.
func Contradict(a, b Member) bool {
	differ := func(x, y Sample) bool { return atSameIndex(x, y) && x.Revision != y.Revision }
	return differ(a.First, b.First) && differ(a.Last, b.Last) || hasLost(a, b) || hasLost(b, a)
}

// hasLost leaves a member of another cluster to MembershipMatches, and one that is merely behind to CaughtUp.
func hasLost(m, other Member) bool {
	return m.Cluster == other.Cluster && m.Last.Applied >= other.First.Applied && m.Lacks(other.First.Revision)
}

// Agree says that both readings show two members with the same revision at the same index. Under load, members often
// neither agree nor contradict each other.
func Agree(a, b Member) bool {
	same := func(x, y Sample) bool { return atSameIndex(x, y) && x.Revision == y.Revision }
	return same(a.First, b.First) && same(a.Last, b.Last)
}

func atSameIndex(a, b Sample) bool { return a.Applied != 0 && a.Applied == b.Applied }
