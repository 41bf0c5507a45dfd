package successor

import (
	"path"
	"strings"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// HigherMinor compares the image of the template with that of the pod at this index. Only a repair asks for it, so it is
// Unknown while all members serve.
func (c *Cluster) HigherMinor(index int) guard.Answer {
	if c.Running[index] == nil || guard.JudgeGate(guard.LinearizableRead, c.Snapshot, guard.HealthOnly).Passed {
		return guard.Unknown
	}
	old, next := c.running(index), podspec.MemberOf(c.Template, index, c.Future.ConfigMaps)
	if old.Etcd.Container == nil || next.Etcd.Container == nil {
		return guard.Unknown
	}
	from, to := guard.ParseVersion(old.Version()), guard.ParseVersion(next.Version())
	from.Patch, to.Patch = 0, 0
	switch bothKnown := from.Known() && to.Known(); {
	case bothKnown && from.Before(to):
		return guard.Yes
	case bothKnown, sameImage(old.Etcd.Container.Image, next.Etcd.Container.Image):
		return guard.No
	}
	return guard.Unknown
}

// sameImage allows for admission, which may give a pod another registry, or add a digest to its tag.
func sameImage(ofPod, ofTemplate string) bool {
	podName, podDigest, _ := strings.Cut(ofPod, "@")
	name, digest, _ := strings.Cut(ofTemplate, "@")
	if digest != "" {
		return digest == podDigest
	}
	return path.Base(name) == path.Base(podName)
}
