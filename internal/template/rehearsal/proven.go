package rehearsal

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// A container that only pulls its image ends in StartError and fails its Job, which alarms people. So it stays only for
// what nothing else proves. The other witnesses are the container that runs etcd --version, the member's present pod,
// and the API server. If one of them finds a fault, the container stays too, and the kubelet puts that into words.

// provenContainers needs the pod after declareOnce.
func (b *builder) provenContainers() (proven []string) {
	for _, c := range b.extra.Spec.Containers {
		if !runsCode(&c) && b.flags != "" && b.isProven(&c) {
			proven = append(proven, c.Name)
		}
	}
	return proven
}

// removeAsIn gives the pod of the old template no container that cannot start, unless the new one has it too.
// Otherwise a policy could tell them apart by that.
func (b *builder) removeAsIn(next *builder) {
	for i, c := range slices.Clone(b.extra.Spec.Containers) {
		keepsStandIn := i == 0 && next.extra.Annotations[annotationStandsFor] != ""
		if !runsCode(&c) && b.flags != "" && next.container(c.Name) == nil && !keepsStandIn {
			b.remove(c.Name)
		}
	}
}

func (b *builder) isProven(c *corev1.Container) bool {
	_, hasProfile := b.extra.Annotations[appArmorPrefix+c.Name]
	if hasProfile || !b.resourcesAreProven(c) || !b.hasItsObjects(c) {
		return false
	}
	flags := b.container(b.flags)
	isLikeEtcd := c.Image == flags.Image && c.ImagePullPolicy == flags.ImagePullPolicy &&
		sameSecurity(c.SecurityContext, flags.SecurityContext)
	// The present pod was admitted long ago, so the container must not ask Pod Security for more than etcd does.
	return isLikeEtcd || b.runsAlready(c) && sameSecurity(forPodSecurity(c.SecurityContext), forPodSecurity(flags.SecurityContext))
}

func sameSecurity(a, b *corev1.SecurityContext) bool {
	none := &corev1.SecurityContext{}
	return equality.Semantic.DeepEqual(cmp.Or(a, none), cmp.Or(b, none))
}

// forPodSecurity leaves out the fields that no level of Pod Security looks at.
func forPodSecurity(of *corev1.SecurityContext) *corev1.SecurityContext {
	s := cmp.Or(of.DeepCopy(), &corev1.SecurityContext{})
	s.RunAsGroup, s.ReadOnlyRootFilesystem = nil, nil
	if ptr.Deref(s.RunAsUser, 0) != 0 {
		s.RunAsUser = nil
	}
	return s
}

// runsAlready says that the node on which the member stays has created this very container, and need not pull it again.
func (b *builder) runsAlready(c *corev1.Container) bool {
	old, pod := podspec.ContainerNamed(&b.Pod.Spec, c.Name), b.Pod
	waits := func(s corev1.ContainerStatus) bool { return s.Name == c.Name && s.State.Waiting != nil }
	switch {
	case old == nil, triesNewNode(b.extra.Annotations[annotationPlace]):
		return false
	case c.ImagePullPolicy == corev1.PullAlways, old.ImagePullPolicy == corev1.PullAlways: // admission may demand it
		return false
	case pod.Status.Phase == corev1.PodPending, slices.ContainsFunc(pod.Status.ContainerStatuses, waits):
		return false
	}
	start := func(spec *corev1.PodSpec, c *corev1.Container) []any {
		return []any{c.Image, c.SecurityContext, spec.SecurityContext, spec.HostUsers, spec.RuntimeClassName,
			spec.ImagePullSecrets, cmp.Or(spec.ServiceAccountName, "default")}
	}
	return equality.Semantic.DeepEqual(start(b.template, c), start(&pod.Spec, old))
}

// resourcesAreProven says that neither the scheduler nor admission would miss the container.
func (b *builder) resourcesAreProven(c *corev1.Container) bool {
	holdsRoom := len(beyond(c.Resources.Requests, nil)) > 0
	if c.Name == b.member.Etcd.Container.Name { // the main container has all but its devices
		return !holdsRoom
	}
	own, etcd := b.asInSuccessor(c.Name), b.asInSuccessor(b.member.Etcd.Container.Name)
	isKnown := len(own.Requests) == 0
	if old := podspec.ContainerNamed(&b.Pod.Spec, c.Name); old != nil {
		isKnown = equality.Semantic.DeepEqual(own.Requests, withDefaults(old.Resources)) &&
			equality.Semantic.DeepEqual(own.Limits, old.Resources.Limits)
	}
	mayPassAMaximum := len(beyond(own.Limits, etcd.Limits)) > 0 || len(beyond(limitsOf(b.successor), limitsOf(&b.Pod.Spec))) > 0
	return isKnown && !holdsRoom && !mayPassAMaximum
}

// hasItsObjects says that the kubelet would find all that the variables and the volumes of the container name.
func (b *builder) hasItsObjects(c *corev1.Container) bool {
	mounted := lookup.Where(b.extra.Spec.Volumes, func(v corev1.Volume) bool { return podspec.Mounts(*c, v.Name) })
	alone := &corev1.PodSpec{Containers: []corev1.Container{*c}, Volumes: mounted}
	namesNoContainer := func(f *corev1.ResourceFieldSelector) bool {
		return f.ContainerName != "" && b.container(f.ContainerName) == nil
	}
	isImage := func(v corev1.Volume) bool { return v.Image != nil }
	if slices.ContainsFunc(resourceFields(alone), namesNoContainer) || slices.ContainsFunc(alone.Volumes, isImage) {
		return false
	}
	for _, needed := range podspec.RequiredObjects(alone) {
		if needed.Kind == "PersistentVolumeClaim" { // the scheduler checks that one
			continue
		}
		if b.Keys == nil {
			return false
		}
		keys, exists := b.Keys(needed.Kind, needed.Name)
		if !exists || needed.Key != "" && !slices.Contains(keys, needed.Key) {
			return false
		}
	}
	return true
}
