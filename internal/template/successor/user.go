package successor

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// user checks that etcd can open its files, which it creates for their owner alone.
func (c *comparison) user() {
	isOfImage := c.next.User() == nil
	if isOfImage && c.old.User() != nil && !c.old.HasUserFromTemplate() { // admission will choose it again
		return
	}
	owner, user := c.owner(), cmp.Or(c.next.User(), c.userOfNewImage())
	switch {
	case c.next.MayGiveFilesTo(user):
	case user != nil && *user == 0 && c.next.MayOpenAnyFile():
	case isOfImage && (user == nil || owner == nil):
		c.userUnknown()
	case *user != ptr.Deref(owner, 0):
		c.otherUser(owner, *user)
	}
}

// rootUser checks runAsNonRoot, for which the kubelet refuses to start a container as root.
func (c *comparison) rootUser() {
	// A running pod shows by its managedFields whether admission has chosen its user.
	getsUser := len(c.old.Pod.Meta.ManagedFields) > 0 && c.old.User() != nil && !c.old.HasUserFromTemplate()
	for _, next := range c.next.Containers() {
		isRoot, isNamed := hasForbiddenRoot(c.next, next)
		wasRoot, wasNamed := hasForbiddenRoot(c.old, c.old.Container(next.Name))
		switch {
		case !isRoot, wasRoot && wasNamed == isNamed:
		case isNamed:
			c.conflict(snapshot.CodeCommandCannotRun, "runAsNonRoot",
				"the kubelet cannot start container %s of the new %s, which has both runAsNonRoot and runAsUser: 0", next.Name, c.pod())
			c.latest().SafeWay = "give that container another user, or runAsNonRoot: false"
		case !getsUser:
			c.warn("container %s may not start: it has runAsNonRoot, and its image runs as root. "+
				"Set runAsUser and fsGroup, unless admission does that, as on OpenShift", next.Name)
		}
	}
}

// hasForbiddenRoot also says whether the template names that user. The container may be nil.
func hasForbiddenRoot(m podspec.Member, c *corev1.Container) (isRoot, isNamed bool) {
	if c == nil {
		return false, false
	}
	named, forbidsRoot := m.UserRules(c)
	return forbidsRoot && ptr.Deref(cmp.Or(named, podspec.ImageOf(c).User()), 1) == 0, named != nil
}

// userUnknown notes that the image decides, unless the volume serves any user. Another tag of the same repository seldom
// has another user, so that is left to the rehearsal and its own note.
func (c *comparison) userUnknown() {
	if c.old.User() == nil && c.old.Image().Repository == c.next.Image().Repository {
		return
	}
	if c.next.PodSecurity().FSGroup != nil && !c.skipsFiles() {
		if applies, _ := c.appliesFSGroup(); applies == snapshot.Yes {
			return
		}
	}
	c.notChecked("whether the user of the new image may open the data directory")
}

// otherUser looks for what gives the files to the new user. owner is nil if only the running image knows it.
func (c *comparison) otherUser(owner *int64, user int64) {
	who, keep := fmt.Sprintf("user %d", user), "keep the user"
	if c.next.User() == nil {
		who, keep = who+", that of its image", fmt.Sprintf("set securityContext.runAsUser: %d", *owner)
	}
	byChown := fmt.Sprintf("%s, or let an init container chown the data directory to user %d, as root and with the capability CHOWN",
		keep, user)
	refuse := func(detail, safeWay string) {
		c.conflict(snapshot.CodeDataNotWritable, "runAsUser",
			"the new %s would run as %s, and only the present user may open its data directory%s", c.pod(), who, detail)
		c.latest().SafeWay = safeWay
	}
	hasGroup := c.next.PodSecurity().FSGroup != nil
	switch applies, kind := c.appliesFSGroup(); {
	case !hasGroup && applies == snapshot.Yes:
		refuse("", "set securityContext.fsGroup, "+byChown)
	case !hasGroup && applies == snapshot.Unknown:
		refuse("", "set securityContext.fsGroup (which hostPath and NFS volumes ignore), "+byChown)
	case !hasGroup:
		refuse("", byChown)
	case applies == snapshot.No:
		refuse("; Kubernetes ignores fsGroup on "+kind+" volumes", byChown)
	case owner == nil: // the template may only spell out the user of the image
		c.notChecked("whether runAsUser is the user of the running image")
	case c.skipsFiles():
		refuse("; with the same fsGroup, fsGroupChangePolicy: OnRootMismatch leaves the files as they are", byChown)
	case applies == snapshot.Unknown:
		c.notChecked("whether the data volume applies fsGroup, which the new user needs")
	}
}

// skipsFiles says that the kubelet would find the volume in order, and not look at the files that etcd has created since.
func (c *comparison) skipsFiles() bool {
	before, after := c.old.PodSecurity(), c.next.PodSecurity()
	return ptr.Deref(after.FSGroupChangePolicy, "") == corev1.FSGroupChangeOnRootMismatch && ptr.Equal(before.FSGroup, after.FSGroup)
}

// userOfNewImage prefers what a rehearsal has seen to what the name of the image suggests; nil if neither tells.
func (c *comparison) userOfNewImage() *int64 {
	isRehearsed := c.next.Set == c.Template && c.old.Set != c.Template
	if user, err := strconv.ParseInt(c.RehearsedUser, 10, 64); err == nil && isRehearsed {
		return &user
	}
	if c.old.User() == nil && isSameImage(c.old.Etcd.Container.Image, c.next.Etcd.Container.Image) {
		return c.owner()
	}
	return c.next.Image().User()
}

// owner returns the user of the running member; nil if only its image knows it.
func (c *comparison) owner() *int64 {
	if user := c.old.User(); user != nil {
		return user
	}
	if c.old.Set == c.Running[c.index] { // otherwise another pod stands in for this one
		status := podspec.StatusOf(c.PodObjects[c.index], c.old.Etcd.Container.Name)
		// Root proves little, because a script or an entry point may switch to another user.
		user := ptr.Deref(status.User, corev1.ContainerUser{}).Linux
		if user != nil && (user.UID != 0 || c.old.Command(&corev1.Pod{}).Direct) {
			return &user.UID
		}
	}
	return c.old.Image().User()
}

// appliesFSGroup says whether the kubelet gives all files of the member to the fsGroup. If not, it names the kind of volume.
func (c *comparison) appliesFSGroup() (applies snapshot.Answer, kind string) {
	volumes := c.next.DataSources()
	if len(volumes) > 0 {
		applies = snapshot.Yes
	}
	for _, v := range volumes {
		var claimed corev1.PersistentVolumeSpec
		if v.PersistentVolumeClaim != nil {
			claimed = c.VolumeOf(v.PersistentVolumeClaim.ClaimName)
		}
		switch {
		case v.HostPath != nil, claimed.HostPath != nil:
			return snapshot.No, "hostPath"
		case v.NFS != nil, claimed.NFS != nil:
			return snapshot.No, "NFS"
		case claimed.Local == nil && !isCSIDisk(claimed):
			applies = snapshot.Unknown
		}
	}
	return applies, ""
}

// isCSIDisk says that the default fsGroupPolicy of CSI drivers covers the volume.
func isCSIDisk(v corev1.PersistentVolumeSpec) bool {
	hasOneWriter := slices.Contains(v.AccessModes, corev1.ReadWriteOnce) || slices.Contains(v.AccessModes, corev1.ReadWriteOncePod)
	return v.CSI != nil && v.CSI.FSType != "" && hasOneWriter
}
