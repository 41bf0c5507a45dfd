package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// sameData is Unknown unless both members have hashed the same range of revisions.
func (c Cluster) sameData(a, b Row) snapshot.Answer {
	x, y := c.Hashes[a.Member.ID], c.Hashes[b.Member.ID]
	switch {
	case !a.Answers(), !b.Answers(), !x.ComparableTo(y):
		return snapshot.Unknown
	case x.Sum == y.Sum:
		return snapshot.Yes
	}
	return snapshot.No
}

// agreeing returns those of the rows that have the hash of r.
func (c Cluster) agreeing(r Row, rows []Row) []Row {
	return lookup.Where(rows, func(other Row) bool { return c.sameData(r, other) == snapshot.Yes })
}

// AgreesWithQuorum says that the member is one of a quorum with the same hash.
func (c Cluster) AgreesWithQuorum(r Row) bool { return len(c.agreeing(r, c.Rows)) >= c.quorum() }

// majority returns a quorum of the rows with one hash, or nil.
func (c Cluster) majority(rows []Row) []Row {
	for _, r := range rows {
		if group := c.agreeing(r, rows); len(group) >= c.quorum() {
			return group
		}
	}
	return nil
}

// revision is one that the copy had before the members were asked for a linearizable read.
func (r Row) revision() int64 {
	if r.Member.Reached {
		return r.Member.First.Revision
	}
	return max(r.Failure.Revision, r.Run.Revision)
}

// isAhead also counts the revision in the log of a member that does not run.
func isAhead(a, b Row) bool { return b.Answers() && b.Member.Lacks(a.revision()) }

// Hashable returns the voters of the leader's cluster that answer.
func (c Cluster) Hashable() []Row {
	return lookup.Where(c.Rows, func(r Row) bool { return r.Answers() && r.Votes() })
}

// CopiesMayDiffer says that there is a cause to hash, which stalls each member's writes. A member that has lost its data
// is none, because it casts no doubt on the others.
func (c Cluster) CopiesMayDiffer() bool {
	voters := c.Hashable()
	return c.HasCorruptAlarm() || slices.ContainsFunc(voters, func(a Row) bool {
		return slices.ContainsFunc(voters, func(b Row) bool { return snapshot.Contradict(a.Member, b.Member) })
	})
}

// contradicting returns the rows of the leader's cluster that cannot have the same history as r.
func (c Cluster) contradicting(r Row) []Row {
	return lookup.Where(c.Rows, func(other Row) bool { return !other.Foreign && (isAhead(r, other) || isAhead(other, r)) })
}

// otherHistory returns the evidence that the copy has not come from the same writes as those of a quorum, or "".
func (c Cluster) otherHistory(r Row) string {
	if r.Foreign {
		return c.otherCluster(r)
	}
	if own := r.Run.Cluster; own != 0 && own != c.Member(c.Leader).Cluster {
		return fmt.Sprintf("its log shows another cluster than that of %s, with ID %s", c.Rows[c.Leader].Name, own)
	}
	if owner := c.ownerOf(cmp.Or(r.Member.ID, r.Run.Member)); owner != "" && owner != r.Name {
		return "it runs on the files of " + owner + ", or on a copy of them"
	}
	if !r.Member.Reached && r.Failure.Kind == Conflicting {
		return r.Failure.Error
	}
	others := c.contradicting(r)
	backers := len(lookup.Where(c.Rows, Row.Serves)) - len(lookup.Where(others, Row.Serves))
	if len(others) == 0 || backers >= c.quorum() {
		return ""
	}
	return fmt.Sprintf("it is at revision %d, and %s at %d", r.revision(), others[0].Name, others[0].revision())
}

// otherCluster gives the revisions, by which a person can tell an empty cluster, and names each further copy to save.
func (c Cluster) otherCluster(r Row) string {
	leader := c.Rows[c.Leader]
	text := fmt.Sprintf("it is in another cluster than %s, with ID %s and a member list of %d; "+
		"it is at revision %d, and %[1]s at %[5]d",
		leader.Name, r.Member.Cluster, len(r.Member.Peers), r.revision(), leader.revision())
	if more := lookup.Where(c.Rows, func(other Row) bool { return other.Foreign && other.Index != r.Index }); len(more) > 0 {
		text += "; also apart from " + leader.Name + ": " + names(more)
	}
	return text
}

// ownerOf returns the pod at whose address the member is listed, or "".
func (c Cluster) ownerOf(id snapshot.ID) string {
	listed := lookup.First(c.Member(c.Leader).Peers, func(p snapshot.Peer) bool { return p.ID == id })
	return lookup.First(c.Rows, func(r Row) bool { return r.Name == hostOf(listed) }).Name
}

// judgeHash returns "" if the hash of the member speaks for it, or says nothing.
func (c Cluster) judgeHash(r Row) (Cause, string) {
	differing := lookup.Where(c.Rows, func(other Row) bool { return c.sameData(r, other) == snapshot.No })
	if len(differing) == 0 || c.AgreesWithQuorum(r) {
		return "", ""
	}
	own, majority := c.Hashes[r.Member.ID], c.majority(differing)
	evidence := fmt.Sprintf("its hash at revision %d differs from that of %s", own.Revision, names(differing))
	switch {
	case majority == nil:
		return Diverged, evidence + ", and no quorum agrees"
	case own.Keys != c.Hashes[majority[0].Member.ID].Keys:
		return Diverged, evidence + ", and so does its number of keys"
	case !r.Serves():
		return Diverged, evidence + ", and it does not follow their log"
	}
	return Damaged, evidence
}

// Judge says what is wrong with the copy or the membership of one pod. The cause is "" if nothing shows a fault in them.
func (c Cluster) Judge(r Row) (cause Cause, evidence string) {
	if c.Leader < 0 {
		return "", ""
	}
	if evidence := c.otherHistory(r); evidence != "" {
		return Diverged, evidence
	}
	if r.Answers() {
		return c.judgeHash(r)
	}
	kind := r.Failure.Kind
	if r.Member.Reached || c.templateExplains(r) {
		kind = Unexplained
	}
	isUnlisted := r.Entry.ID == 0 && !slices.ContainsFunc(c.Strays, c.mayBeOfAnyPod)
	switch {
	case kind == Empty, kind == Unreadable:
		return Damaged, r.Failure.Error
	case kind == Outdated:
		return RolledBack, r.Failure.Error
	case kind == Rejected:
		return Removed, r.Failure.Error
	case r.Claim.State == Lost && r.Pod.Started.IsZero(), r.Claim.State == NodeGone && r.waitsForVolume():
		return VolumeLost, r.Claim.String()
	case isUnlisted && (r.hasFailed() || r.Run.Joining): // until it has failed, a new pod may be about to add its member
		return Unlisted, "it was removed, or never added"
	}
	return "", ""
}

func (c Cluster) rowsWith(wanted ...Cause) []Row {
	return lookup.Where(c.Rows, func(r Row) bool {
		cause, _ := c.Judge(r)
		return slices.Contains(wanted, cause)
	})
}

// Differing returns the pods that give clients other data than the rest.
func (c Cluster) Differing() []Row {
	return lookup.Where(c.rowsWith(Diverged, Damaged), func(r Row) bool { return r.Member.Reached })
}
