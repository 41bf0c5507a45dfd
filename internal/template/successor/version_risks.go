package successor

import (
	"cmp"
	"fmt"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// versions returns those of the member and of its successor. The zero value stands for one that is unknown.
func (c *comparison) versions() (running, target guard.Version) {
	running = cmp.Or(guard.ParseVersion(c.Member(c.index).Version), guard.ParseVersion(c.old.Version()))
	target = guard.ParseVersion(c.next.Version())
	switch {
	case target.Known():
	case c.old.Etcd.Container.Image == c.next.Etcd.Container.Image:
		target = running
	case c.next.Set == c.Template: // and not the current revision, which an evicted pod gets
		target = c.TargetVersion()
	}
	return running, target
}

// corruption is a bug that can damage the data, in the patch releases of a minor version before its fix.
type corruption struct {
	minor, fixedInPatch int
	what                string

	// isRare says that etcd still recommends such a version for production. Only a change to it gets the warning, and not
	// each rollout of a cluster that runs it.
	isRare bool
}

const defragmentedDuringSnapshot = "a member that is defragmented while it receives a snapshot can corrupt its data"

// corruptions are from the folder CHANGELOG of etcd, and its README. Within a minor version, the earliest fix comes first.
var corruptions = []corruption{
	{minor: 4, fixedInPatch: 22, what: "with authentication, members can get different data after one has received a snapshot"},
	{minor: 4, fixedInPatch: 38, what: defragmentedDuringSnapshot, isRare: true},
	{minor: 5, fixedInPatch: 3, what: "a member that is killed under load can lose committed writes"},
	{minor: 5, fixedInPatch: 6, what: "a member that crashes during a defragmentation can get another revision than the others"},
	{minor: 5, fixedInPatch: 23, what: defragmentedDuringSnapshot, isRare: true},
	{minor: 6, fixedInPatch: 5, what: defragmentedDuringSnapshot, isRare: true},
}

// knownCorruption names the worst bug of the new version, and a release that has none of them.
func (c *comparison) knownCorruption() {
	running, target := c.versions()
	if target.Major != 3 || target == c.Snapshot.Template.Rehearsed && c.next.Version() == "" { // a rehearsal finds no patch version
		return
	}
	worst, safe := "", target
	for _, bug := range corruptions {
		if bug.minor != target.Minor || target.Patch >= bug.fixedInPatch {
			continue
		}
		safe.Patch = bug.fixedInPatch
		if !bug.isRare || target != running || c.isNewMember {
			worst = cmp.Or(worst, bug.what)
		}
	}
	if worst != "" {
		c.warn("etcd %s lacks a fix for data corruption: %s. Use %s or later", target, worst, safe)
	}
}

// snapshotBeforeUpgrade repeats what each of etcd's upgrade guides asks for.
func (c *comparison) snapshotBeforeUpgrade() {
	running, target := c.versions()
	raisesMinor := running.Known() && target.Major == running.Major && target.Minor > running.Minor
	if raisesMinor && c.Limits.BeforeHook == "" {
		c.result.Notes = append(c.result.Notes, fmt.Sprintf(
			"etcd's guide asks for a snapshot before the upgrade from %s to %s. etcdroll saves none, because the setting hooks.before is not set",
			running.MajorMinor(), target.MajorMinor()))
	}
}
