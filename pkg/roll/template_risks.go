package roll

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file names the two ways in which the new template could leave a broken pod worse off. Both tables ask for them.

// flawFor says how the new template has shown that it would not work for this pod; "" if it has not. A failure for another
// cause, such as a quota, is no flaw.
func (v *view) flawFor(index int) string {
	switch objection := v.rehearsalObjection(index); {
	case objection != "":
		return objection
	case v.rec.Jobs.AfterEachFailed(v.target()):
		return "the new template has failed hooks.afterEach"
	case v.target() == v.rec.Base:
		return "" // all members have run it, so a pod that fails on it now has a fault of its own
	}
	for i := range v.o.Set.PodCount() {
		if v.hasNewPod(i) && (v.o.state(i) == podBroken || v.o.silenceConfirmed(i)) {
			return v.o.Set.PodName(i) + " does not work on the new template"
		}
	}
	return ""
}

// mayRaiseVersion says that the new template may take the member at index i to a minor version of etcd that the cluster
// has not reached. Once the last member runs that, etcd raises its cluster version, and no revert is possible.
func (v *view) mayRaiseVersion(i int) bool {
	target, cluster, higherImage := v.o.TargetVersion(), v.o.clusterVersion(), v.o.getsHigherImage(i)
	switch {
	case v.target() == v.rec.Base, higherImage == snapshot.No:
		return false
	case !target.Known():
		return true
	case cluster.Known():
		return hasHigherMinor(target, cluster)
	case higherImage == snapshot.Yes:
		return true
	}
	// Neither the images nor the cluster version tell. So every version that was seen must be as high as the new one.
	seen := lookup.Map(v.o.Members, func(m snapshot.Member) snapshot.Version { return snapshot.ParseVersion(m.Version) })
	seen = lookup.Where(append(seen, parseMinor(v.rec.OldVersion)), snapshot.Version.Known)
	isLower := func(version snapshot.Version) bool { return hasHigherMinor(target, version) }
	return len(seen) == 0 || slices.ContainsFunc(seen, isLower)
}

// getsHigherImage compares the new image with that of pod i. A missing pod would get the current revision, so a pod of
// that revision stands in for it.
func (o *Observed) getsHigherImage(i int) snapshot.Answer {
	if !o.Pod(i).Exists {
		i = slices.IndexFunc(o.Pods, func(p snapshot.Pod) bool { return p.Revision == o.Set.CurrentRevision })
	}
	if i < 0 || i >= len(o.Successors) {
		return snapshot.Unknown
	}
	return o.Successors[i].HigherMinor
}

// clusterVersion is read from the format of the data, which each member changes after the cluster version. It is unknown
// before etcd 3.6. The versions of the members that answer do not tell it: the one that is down may be the last old one.
func (o *Observed) clusterVersion() (highest snapshot.Version) {
	for _, m := range o.Members {
		if serves(m) && hasHigherMinor(parseMinor(m.StorageFormat), highest) {
			highest = parseMinor(m.StorageFormat)
		}
	}
	return highest
}

// downgradeIsInDoubt says that the new template is a downgrade for all members that have told their version, but that
// another one may still run the lower version. etcd has then not raised its cluster version, and allows the way back.
func (o *Observed) downgradeIsInDoubt() bool {
	target := o.TargetVersion()
	isNoDowngrade := func(i int) bool {
		version := snapshot.ParseVersion(o.Member(i).Version)
		return version.Known() && !hasHigherMinor(version, target)
	}
	switch {
	case len(o.withoutVersion()) == 0, !target.Known():
		return false
	case hasHigherMinor(o.clusterVersion(), target):
		return false
	}
	return !o.anyPod(isNoDowngrade)
}

// withoutVersion lists the pods whose members have not told their version.
func (o *Observed) withoutVersion() []int {
	return o.podsWhere(func(i int) bool { return !snapshot.ParseVersion(o.Member(i).Version).Known() })
}

func parseMinor(majorMinor string) snapshot.Version { return snapshot.ParseVersion(majorMinor + ".0") }

func hasHigherMinor(a, b snapshot.Version) bool {
	a.Patch = 0
	return !b.AtLeast(a)
}
