package successor

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

const byChown = "keep the user, or let an init container that runs as root chown the data directory"

// user checks that etcd can open its files, which it creates for their owner alone.
func (c *comparison) user() {
	owner, user := c.owner(), c.next.User()
	if user == nil && c.next.HasRootImage() && c.old.HasUserFromTemplate() {
		user = new(int64(0))
	}
	switch {
	case user == nil, *user == ptr.Deref(owner, 0):
		return
	case c.next.MayOpenAnyFile(), c.next.MayChangeOwner():
		return
	}
	refuse := func(detail, safeWay string) {
		c.conflict(guard.CodeDataNotWritable, "runAsUser",
			"the new %s would run as user %d, and only the present user may open its data directory%s", c.pod(), *user, detail)
		c.latest().SafeWay = safeWay
	}
	before, after := c.old.PodSecurity(), c.next.PodSecurity()
	onlyOnMismatch := ptr.Deref(after.FSGroupChangePolicy, "") == corev1.FSGroupChangeOnRootMismatch
	switch applies, kind := c.appliesFSGroup(); {
	case after.FSGroup == nil && applies == guard.Yes:
		refuse("", "set securityContext.fsGroup, "+byChown)
	case after.FSGroup == nil:
		refuse("", byChown)
	case owner == nil: // the template may only spell out the user of the image
		c.unreadable(false, "", "", "whether runAsUser is the user of the running image")
	case applies == guard.No:
		refuse("; Kubernetes ignores fsGroup on "+kind+" volumes", byChown)
	case onlyOnMismatch && ptr.Equal(before.FSGroup, after.FSGroup):
		refuse("; with the same fsGroup, fsGroupChangePolicy: OnRootMismatch leaves the files as they are", byChown)
	case applies == guard.Unknown:
		c.unreadable(false, "", "", "whether the data volume applies fsGroup, which the new user needs")
	}
}

// owner returns the user of the running member; nil if only its image knows it.
func (c *comparison) owner() *int64 {
	switch {
	case c.old.User() != nil:
		return c.old.User()
	case c.old.HasRootImage():
		return new(int64(0))
	case c.old.Set != c.Running[c.index]: // another pod stands in for this one
		return nil
	}
	for _, s := range c.PodObjects[c.index].Status.ContainerStatuses {
		// Root proves nothing, because the entry point of an image may switch to another user.
		if user := ptr.Deref(s.User, corev1.ContainerUser{}).Linux; s.Name == c.old.Etcd.Container.Name && user != nil && user.UID != 0 {
			return &user.UID
		}
	}
	return nil
}

// appliesFSGroup says whether the kubelet gives all files of the member to the fsGroup. If not, it names the kind of volume.
func (c *comparison) appliesFSGroup() (applies guard.Answer, kind string) {
	volumes := c.next.DataSources()
	if len(volumes) > 0 {
		applies = guard.Yes
	}
	for _, v := range volumes {
		var claimed corev1.PersistentVolumeSpec
		if v.PersistentVolumeClaim != nil {
			claimed = c.VolumeOf(v.PersistentVolumeClaim.ClaimName)
		}
		switch {
		case v.HostPath != nil, claimed.HostPath != nil:
			return guard.No, "hostPath"
		case v.NFS != nil, claimed.NFS != nil:
			return guard.No, "NFS"
		case claimed.Local == nil && !isCSIDisk(claimed):
			applies = guard.Unknown
		}
	}
	return applies, ""
}

// isCSIDisk says that the default fsGroupPolicy of CSI drivers covers the volume.
func isCSIDisk(v corev1.PersistentVolumeSpec) bool {
	hasOneWriter := slices.Contains(v.AccessModes, corev1.ReadWriteOnce) || slices.Contains(v.AccessModes, corev1.ReadWriteOncePod)
	return v.CSI != nil && v.CSI.FSType != "" && hasOneWriter
}
