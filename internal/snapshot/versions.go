package snapshot

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/etcdroll/etcdroll/internal/release"
)

// Version is an etcd version without its pre-release part.
type Version struct{ Major, Minor, Patch int }

// String gives "3.6.16".
func (v Version) String() string { return fmt.Sprintf("%d.%d.%d", v.Major, v.Minor, v.Patch) }

// Known says that the version was read.
func (v Version) Known() bool { return v.Major > 0 }

// MajorMinor gives "3.6".
func (v Version) MajorMinor() string { return strconv.Itoa(v.Major) + "." + strconv.Itoa(v.Minor) }

// MinorsAbove is how many minor versions v is above w; negative when v is below w.
// Another major version counts as 100 minor versions, because no upgrade path between
// major versions is known.
func (v Version) MinorsAbove(w Version) int {
	if v.Major != w.Major {
		return 100 * cmp.Compare(v.Major, w.Major)
	}
	return v.Minor - w.Minor
}

// AtLeast says that v is the same version as w or a later one.
func (v Version) AtLeast(w Version) bool {
	return cmp.Or(v.MinorsAbove(w), v.Patch-w.Patch) >= 0
}

// Before says that v is known, and earlier than w.
func (v Version) Before(w Version) bool { return v.Known() && !v.AtLeast(w) }

// ParseVersion reads "v3.6.16", "3.6.16" or "3.6.16-rc.0+x". Anything else, such as
// "latest" or a digest, gives the zero Version.
func ParseVersion(text string) Version { return release.Parse(text) }

// HasRemoved says that an earlier version of etcd had this flag, and that this one rejects it.
func (v Version) HasRemoved(flag string) bool { return release.HasRemoved(v, flag) }

// TargetVersion is the etcd version that the rollout installs, read from the image tag. If the tag is not a version, it
// is the highest version among the members that already run the new revision, or else what a rehearsal has found.
func (s Snapshot) TargetVersion() Version {
	if v := ParseVersion(s.Template.Version); v.Known() {
		return v
	}
	var highest Version
	for i := range s.Set.PodCount() {
		v := ParseVersion(s.Member(i).Version)
		if s.Pod(i).Exists && !s.Set.Outdated(s.Pod(i)) && s.Member(i).Reached && v.AtLeast(highest) {
			highest = v
		}
	}
	return cmp.Or(highest, s.rehearsedVersion())
}

// rehearsedVersion allows for releases that etcdroll does not know, which look like the newest one that it knows. So that
// result is only a lower bound, and tells nothing unless a member is below it.
func (s Snapshot) rehearsedVersion() Version {
	found := s.Template.Rehearsed
	isBelow := func(m Member) bool { return ParseVersion(m.Version).Before(found) }
	if release.MayBeLater(found) && !slices.ContainsFunc(s.Members, isBelow) {
		return Version{}
	}
	return found
}
