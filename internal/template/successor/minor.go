package successor

import (
	"cmp"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"

	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// CompareMinor compares the image of the template with that of the pod at this index.
func (c *Cluster) CompareMinor(index int) (isHigher snapshot.Answer, mayChange bool) {
	if c.Running[index] == nil {
		return snapshot.Unknown, true
	}
	old, next := c.running(index), podspec.MemberOf(c.Template, index, c.Future.ConfigMaps)
	if old.Etcd.Container == nil || next.Etcd.Container == nil {
		return snapshot.Unknown, true
	}
	from, to := snapshot.ParseVersion(old.Version()), snapshot.ParseVersion(next.Version())
	from.Patch, to.Patch = 0, 0
	switch bothKnown := from.Known() && to.Known(); {
	case bothKnown && from.Before(to):
		return snapshot.Yes, true
	case bothKnown, sameBuild(old.Image(), next.Image()):
		return snapshot.No, bothKnown && from != to
	}
	return snapshot.Unknown, true
}

// Admission may give a pod another registry than its template has, or add a digest to its tag.

// isSameImage allows only for the digest. An image of the same name from elsewhere may have other files and another user.
func isSameImage(ofPod, ofTemplate string) bool {
	return ofPod == ofTemplate || strings.HasPrefix(ofPod, ofTemplate+"@")
}

// sameBuild also allows for the registry.
func sameBuild(ofPod, ofTemplate release.Image) bool {
	if ofTemplate.Digest != "" {
		return ofTemplate.Digest == ofPod.Digest
	}
	return ofPod.Name() == ofTemplate.Name() && cmp.Or(ofPod.Tag, "latest") == cmp.Or(ofTemplate.Tag, "latest")
}

// sameMinor also allows for the patch version, and takes tags such as v3.5.
func sameMinor(ofPod, ofTemplate release.Image) bool {
	a, errA := version.ParseGeneric(ofPod.Tag)
	b, errB := version.ParseGeneric(ofTemplate.Tag)
	areComparable := errA == nil && errB == nil && ofPod.Name() == ofTemplate.Name()
	return sameBuild(ofPod, ofTemplate) || areComparable && a.Major() == b.Major() && a.Minor() == b.Minor()
}
