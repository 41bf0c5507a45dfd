package successor

import (
	"cmp"
	"fmt"

	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// versions returns those of the member and of its successor. The zero value stands for one that is unknown.
func (c *comparison) versions() (running, target snapshot.Version) {
	running = cmp.Or(snapshot.ParseVersion(c.Member(c.index).Version), snapshot.ParseVersion(c.old.Version()))
	target = snapshot.ParseVersion(c.next.Version())
	switch {
	case target.Known():
	case c.old.Etcd.Container.Image == c.next.Etcd.Container.Image:
		target = running
	case c.next.Set == c.Template: // and not the current revision, which an evicted pod gets
		target = c.TargetVersion()
	}
	return running, target
}

// knowsPatchOf is false for a version that a rehearsal has found.
func (c *comparison) knowsPatchOf(target snapshot.Version) bool {
	return c.next.Version() != "" || target != c.Snapshot.Template.Rehearsed
}

// knownCorruption names the worst bug of the new version, and a release that has none of them. A rare bug counts only
// for a change to such a version, and not for each rollout of a cluster that runs it.
func (c *comparison) knownCorruption() {
	running, target := c.versions()
	worst, safe := "", target
	for _, bug := range release.Of(target).Corruptions {
		if target.Patch >= bug.FixedIn {
			continue
		}
		safe.Patch = bug.FixedIn
		if !bug.IsRare || target != running || c.isNewMember {
			worst = cmp.Or(worst, bug.What)
		}
	}
	if worst != "" && c.knowsPatchOf(target) {
		c.warn("etcd %s lacks a fix for data corruption: %s. Use %s or later%s", target, worst, safe, c.catchOf(safe))
	}
}

// catchOf continues the advice to use this version, if the pod would not run on that tag of its image.
func (c *comparison) catchOf(advised snapshot.Version) string {
	now, then := c.next.Image(), c.next.Image()
	then.Version = advised
	if now.IsBare() || !then.IsBare() {
		return ""
	}
	for _, line := range podspec.LinesOf(c.next.Etcd.Container) {
		if tool := c.next.ToolFor(c.next.Etcd.Container, line); tool != "" {
			return ", but first do without " + tool + ", because etcd's own images of those versions have no shell"
		}
	}
	return ""
}

// snapshotBeforeUpgrade repeats what each of etcd's upgrade guides asks for.
func (c *comparison) snapshotBeforeUpgrade() {
	running, target := c.versions()
	isNextMinor := running.Known() && target.Major == running.Major && target.Minor == running.Minor+1
	if isNextMinor && c.Limits.BeforeHook == "" {
		c.result.Notes = append(c.result.Notes, fmt.Sprintf(
			"etcd's guide asks for a snapshot before the upgrade from %s to %s, so save one first",
			running.MajorMinor(), target.MajorMinor()))
	}
}
