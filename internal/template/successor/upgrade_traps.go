package successor

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// trap is a kind of log entry on which a later version of etcd crashes. All members store such an entry, and each one
// replays it at every start until it has made a snapshot.
type trap struct {
	name    string // in the record
	crashes snapshot.Version
	writes  func(c *Cluster, index int) bool // says that this running member may append such entries
	code    snapshot.Code
	entries string
	endsAt  release.Feature // with which etcd no longer crashes; zero if there is none
}

var (
	etcd36 = snapshot.Version{Major: 3, Minor: 6}

	v2Trap = trap{name: "v2", crashes: etcd36, writes: (*Cluster).servesV2, code: snapshot.CodeV2Entries, entries: "requests of the v2 API (--enable-v2)"}
	traps  = []trap{v2Trap, {
		name: "3.5", crashes: snapshot.Version{Major: 3, Minor: 7}, writes: (*Cluster).runsBefore36, code: snapshot.CodeSnapshotNeeded,
		entries: "entries of etcd 3.5", endsAt: release.SkipsEntriesOf35,
	}}
)

func (c *Cluster) runsBefore36(index int) bool {
	return snapshot.ParseVersion(c.Member(index).Version).Before(etcd36)
}

// servesV2 needs no client of that API: such a member writes an entry for each request to /health.
func (c *Cluster) servesV2(index int) bool {
	return c.runsBefore36(index) && c.Running[index] != nil && isTrue(c.running(index).Value("enable-v2").Text)
}

func (c *Cluster) hasSource(t trap) bool {
	for i := range c.Running {
		if t.writes(c, i) {
			return true
		}
	}
	return false
}

// exposed lists the members that have not made a snapshot since etcdroll has seen a source of these entries. It leaves
// out a member whose metrics have never answered, because no cure would end its refusal. A restored backup has none of
// these entries. But if it keeps the member IDs, it looks like a restart here, and a person must override the finding.
func (c *Cluster) exposed(t trap) (members []snapshot.ID) {
	hasSource := c.hasSource(t)
	members = slices.Clone(c.OldEntries[t.name])
	for _, m := range c.Members {
		switch v := snapshot.ParseVersion(m.Version); {
		case !m.Reached:
		case v.AtLeast(t.crashes), !hasSource && m.MadeSnapshot == snapshot.Yes:
			members = slices.DeleteFunc(members, func(id snapshot.ID) bool { return id == m.ID })
		case hasSource && m.MadeSnapshot != snapshot.Unknown && !slices.Contains(members, m.ID):
			members = append(members, m.ID)
		}
	}
	if leader := c.LeaderIndex(); leader >= 0 && c.Member(leader).Peers != nil { // forgets removed members
		members = slices.DeleteFunc(members, func(id snapshot.ID) bool {
			return !slices.ContainsFunc(c.Member(leader).Peers, func(p snapshot.Peer) bool { return p.ID == id })
		})
	}
	return members
}

// CountsSnapshots says that the comparison needs MadeSnapshot of the members.
func (c *Cluster) CountsSnapshots() bool {
	return len(c.OldEntries) > 0 || slices.ContainsFunc(traps, c.hasSource)
}

// Exposed returns what to remember about the traps, because a member's count of snapshots ends at its restart.
func (c *Cluster) Exposed() map[string][]snapshot.ID {
	all := map[string][]snapshot.ID{}
	for _, t := range traps {
		if members := c.exposed(t); len(members) > 0 {
			all[t.name] = members
		}
	}
	return all
}

// upgradeTraps reports a new version that would crash on the member's log.
func (c *comparison) upgradeTraps() {
	target, member := snapshot.ParseVersion(c.next.Version()), c.Member(c.index)
	if c.next.Set == c.Template { // and not the current revision, which an evicted pod gets
		target = c.TargetVersion()
	}
	for _, t := range traps {
		v := snapshot.ParseVersion(member.Version)
		isNextMinor := v.Major == t.crashes.Major && v.Minor+1 == t.crashes.Minor // UpgradeSupported refuses a longer jump
		atRisk := c.hasSource(t) || slices.Contains(c.exposed(t), member.ID)
		if !isNextMinor || !atRisk || t.name == v2Trap.name && c.hasMemberOf(t.crashes) {
			continue
		}
		switch image := c.next.Etcd.Container.Image; {
		case release.Has(target, t.endsAt):
		case target.Known() && target.MajorMinor() == t.crashes.MajorMinor():
			c.conflict(t.code, "", "the log of %s may hold %s, on which etcd %s crashes", c.pod(), t.entries, target.MajorMinor())
			c.latest().MayEnd = !c.hasSource(t)
		case !target.Known() && t.name == v2Trap.name && !sameMinor(c.old.Image(), c.next.Image()):
			c.conflict(snapshot.CodeVersionUnknown, "", "the new %s would run image %s, whose tag names no version of etcd, and its log may hold %s, on which etcd 3.6 crashes",
				c.pod(), image, t.entries)
			c.latest().MayEnd = !c.hasSource(t)
		}
	}
}

// hasMemberOf says that the upgrade has begun. An old member with the v2 API can then crash the new ones, so it must
// not stay.
func (c *Cluster) hasMemberOf(version snapshot.Version) bool {
	return slices.ContainsFunc(c.Members, func(m snapshot.Member) bool { return m.Reached && snapshot.ParseVersion(m.Version).AtLeast(version) })
}
