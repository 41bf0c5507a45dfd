package rehearsal

import (
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// This file has what only the container runtime knows of an image: its user, and what its tag stands for.

// annotationAskedImage names etcd's image if the template leaves the user to it.
const annotationAskedImage = "etcdroll.dev/asked-image"

func (b *builder) askUser() {
	if etcd := b.member.Etcd.Container; etcd != nil && b.member.User() == nil {
		b.extra.Annotations[annotationAskedImage] = etcd.Image
	}
}

// withUser hands the user of the image to the gate ChangeSafe, which compares it with the owner of the member's files.
func (r *reading) withUser(result Result) Result {
	result.Trial.User = r.Earlier.User
	image := r.template().Annotations[annotationAskedImage]
	if image == "" || result.State != Passed {
		return result
	}
	isAsked := false
	for _, c := range r.pod.Spec.Containers {
		// Admission may have led the image to a mirror, or chosen a user, as it will for the member.
		asked := podspec.ContainerNamed(&r.template().Spec, c.Name)
		hasImage := asked != nil && asked.Image == image
		if !hasImage || hasUser(r.pod, &c) {
			continue
		}
		isAsked = true
		if user := ptr.Deref(podspec.StatusOf(r.pod, c.Name).User, corev1.ContainerUser{}).Linux; user != nil {
			result.Trial.User = strconv.FormatInt(user.UID, 10)
			return result
		}
	}
	runsIt := r.Member != nil && slices.ContainsFunc(r.Member.Spec.Containers, func(c corev1.Container) bool {
		return c.Image == image && !hasUser(r.Member, &c)
	})
	if isAsked && !runsIt && result.Words == "" {
		result.Words = "the user of the new image, which the container runtime does not report"
	}
	return result
}

func hasUser(pod *corev1.Pod, c *corev1.Container) bool {
	return ptr.Deref(c.SecurityContext, corev1.SecurityContext{}).RunAsUser != nil ||
		ptr.Deref(pod.Spec.SecurityContext, corev1.PodSecurityContext{}).RunAsUser != nil
}

// useRunningImages is for the control. A tag may name another image by now, and the control would then fail for the very
// change that it is to tell apart.
func (b *builder) useRunningImages() {
	running := map[string]string{}
	for _, c := range slices.Concat(b.Pod.Spec.InitContainers, b.Pod.Spec.Containers) {
		if image := withDigest(c.Image, podspec.StatusOf(b.Pod, c.Name).ImageID); image != "" {
			running[c.Image] = image
		}
	}
	for i := range b.extra.Spec.Containers {
		c := &b.extra.Spec.Containers[i]
		if image, isKnown := running[c.Image]; isKnown {
			c.Image = image
			if c.ImagePullPolicy != corev1.PullNever { // the registry may have dropped what no tag names
				c.ImagePullPolicy = corev1.PullIfNotPresent
			}
		}
	}
}

// withDigest returns "" unless the runtime names a digest in the repository of the image. The ID of an image that was
// loaded into a node is none, and nobody could pull it.
func withDigest(image, imageID string) string {
	pulledFrom, digest, _ := strings.Cut(strings.TrimPrefix(imageID, "docker-pullable://"), "@")
	// The runtime adds docker.io/ to a short name.
	isSameRepository := strings.HasSuffix("/"+pulledFrom, "/"+release.ImageOf(image).Repository)
	if digest == "" || strings.Contains(image, "@") || !isSameRepository {
		return ""
	}
	return image + "@" + digest
}

// doubtAboutTag is for a control that has failed this check.
func (r *reading) doubtAboutTag(failed *check) string {
	if c := podspec.ContainerNamed(&r.template().Spec, failed.Container); c != nil && !strings.Contains(c.Image, "@") {
		return "; it was tried by its tag, which may no longer name the image that runs"
	}
	return ""
}
