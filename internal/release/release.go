// Package release knows the releases of etcd, and the images in which they come. It only computes.
package release

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"
)

// Version is an alias, so that a snapshot.Version can be passed as it is. The zero value is an unknown version.
type Version = struct{ Major, Minor, Patch int }

// Parse reads "v3.6.16", "3.6.16" or "3.6.16-rc.0+x". Anything else gives the zero Version.
func Parse(text string) Version {
	v, err := version.ParseSemantic(text)
	if err != nil {
		return Version{}
	}
	return Version{int(v.Major()), int(v.Minor()), int(v.Patch())}
}

// Release is what one minor version of etcd 3 has changed.
type Release struct {
	Minor int

	// Brings has the first patch release with each feature. Later minor versions have it from their start, unless their own
	// row names it too.
	Brings map[Feature]int

	// Removes has the flags that etcd rejects from this version on; a star at the end stands for any rest. The first is one
	// that all earlier versions have, because a rehearsal tells the versions apart by it. Put a rare flag first: the rehearsal
	// does not ask for the version of a template that sets it.
	Removes []string

	Upgrade     Upgrade
	Corruptions []Corruption // the earliest fix comes first
}

// Upgrade has the conditions for coming from the minor version before.
type Upgrade struct {
	From         int // the patch release that each member must run first
	Recommended  int // the patch release that etcd's guide recommends
	NeedsAuthOff bool
	Because      string

	// Note is what a person has to check, because the members do not report it.
	Note         string
	NoteEndsWith Feature
}

// Corruption is a bug that can damage the data.
type Corruption struct {
	FixedIn int // a patch release
	What    string

	// IsRare says that etcd still recommends a version with this bug for production.
	IsRare bool
}

// Feature is something that etcd does from one release on.
type Feature int

const (
	MovesLeader              Feature = iota + 1 // a call hands the leadership over
	Learners                                    // a member can join without a vote
	AppliedIndex                                // the status has the applied index apart from the committed one
	RejectsShadowedVariables                    // it exits if a flag and its variable are both set
	SerializableHealth                          // /health?serializable=true needs no quorum
	HealthPaths                                 // /livez and /readyz exist
	BareImage                                   // etcd's own image has no shell or tools, and starts in /var/lib/etcd
	CopiedByKubernetes                          // registry.k8s.io/etcd is etcd's own image, and no longer one with a shell
	ScriptsInBitnamisImage                      // before, Bitnami's chart had them, and the image obeyed ETCD_DATA_DIR
	AddsWithoutAllVoters                        // it adds a member while a voter is down
	ReportsDowngrade                            // the status says whether a downgrade is enabled
	SkipsEntriesOf35                            // 3.7 no longer crashes on the log entries that 3.5 has written
)

// Has is false for an unknown version.
func Has(v Version, f Feature) bool {
	for _, r := range slices.Backward(table) {
		if patch, bringsIt := r.Brings[f]; bringsIt && r.isReachedBy(v) {
			return v.Major > 3 || v.Minor > r.Minor || v.Patch >= patch
		}
	}
	return false
}

// Lacks is false for an unknown version too.
func Lacks(v Version, f Feature) bool { return v != Version{} && !Has(v, f) }

// Since names the first releases with the feature, such as "3.4.29 and 3.5.11".
func Since(f Feature) string {
	var first []string
	for _, r := range table {
		if patch, bringsIt := r.Brings[f]; bringsIt {
			first = append(first, fmt.Sprintf("3.%d.%d", r.Minor, patch))
		}
	}
	return strings.Join(first, " and ")
}

func (r Release) isReachedBy(v Version) bool {
	return v.Major > 3 || v.Major == 3 && v.Minor >= r.Minor
}

// Of returns the row of this minor version. It is empty if there is none: no other row stands in for it.
func Of(v Version) Release {
	for _, r := range table {
		if v.Major == 3 && v.Minor == r.Minor {
			return r
		}
	}
	return Release{}
}

// IsBeyondTable says that the minor version is later than all that have a row.
func IsBeyondTable(v Version) bool {
	return Release{Minor: table[len(table)-1].Minor + 1}.isReachedBy(v)
}

// Guide is the address of etcd's guide for the upgrade to this minor version.
func Guide(v Version) string {
	return fmt.Sprintf("https://etcd.io/docs/v%[1]d.%[2]d/upgrades/upgrade_%[1]d_%[2]d/", v.Major, v.Minor)
}

// HasRemoved says that an earlier version of etcd had this flag, and that this one rejects it.
func HasRemoved(v Version, flag string) bool {
	matches := func(pattern string) bool {
		prefix, isPrefix := strings.CutSuffix(pattern, "*")
		return flag == pattern || isPrefix && strings.HasPrefix(flag, prefix)
	}
	return slices.ContainsFunc(table, func(r Release) bool {
		return r.isReachedBy(v) && slices.ContainsFunc(r.Removes, matches)
	})
}

// Marker is a flag that all versions before a minor version have.
type Marker struct {
	Flag   string
	GoneIn int
}

// Markers lists the newest first. A program is as new as the first one that it rejects.
func Markers() (list []Marker) {
	for _, r := range slices.Backward(table) {
		if len(r.Removes) > 0 {
			list = append(list, Marker{r.Removes[0], r.Minor})
		}
	}
	return list
}

// MayBeLater is for a version that the markers have shown. Each later release rejects the newest marker too.
func MayBeLater(found Version) bool { return Release{Minor: Markers()[0].GoneIn}.isReachedBy(found) }
