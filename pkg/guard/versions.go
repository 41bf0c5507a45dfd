package guard

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/etcdroll/etcdroll/internal/etcd/release"
)

// Version is an etcd version without its pre-release part.
type Version struct{ Major, Minor, Patch int }

// String gives "3.6.16".
func (v Version) String() string { return fmt.Sprintf("%d.%d.%d", v.Major, v.Minor, v.Patch) }

// Known says that the version was read.
func (v Version) Known() bool { return v.Major > 0 }

// MajorMinor gives "3.6".
func (v Version) MajorMinor() string { return strconv.Itoa(v.Major) + "." + strconv.Itoa(v.Minor) }

// minorsAbove is how many minor versions v is above w; negative when v is below w.
// Another major version counts as 100 minor versions, because no upgrade path between
// major versions is known.
func (v Version) minorsAbove(w Version) int {
	if v.Major != w.Major {
		return 100 * cmp.Compare(v.Major, w.Major)
	}
	return v.Minor - w.Minor
}

// AtLeast says that v is the same version as w or a later one.
func (v Version) AtLeast(w Version) bool {
	return cmp.Or(v.minorsAbove(w), v.Patch-w.Patch) >= 0
}

// Before says that v is known, and earlier than w.
func (v Version) Before(w Version) bool { return v.Known() && !v.AtLeast(w) }

// ParseVersion reads "v3.6.16", "3.6.16" or "3.6.16-rc.0+x". Anything else, such as
// "latest" or a digest, gives the zero Version.
func ParseVersion(text string) Version { return release.Parse(text) }
