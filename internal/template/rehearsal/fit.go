package rehearsal

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// This file makes the pod fit wherever one more member would.
//
// At first, each limit of the template is in the pod exactly once, so that admission judges the real numbers. The main
// container has those of etcd. It is the scratch etcd, or without the trial the one that runs etcd --version. The
// containers that the template does not have are helpers. They get a request and a limit of 0, which no quota counts.
//
// If a LimitRange or a quota refuses that pod, its words become the bounds for the next one. shares.go then divides
// each resource, and helpers are left out until the rest fits.

const (
	annotationBounds = "etcdroll.dev/bounds" // those of rollout.Trial, for which the pod was made
	annotationCut    = "etcdroll.dev/cut"    // the containers that run with a limit that may be too low
	// annotationPadded says that the pod requests more than its place calls for, because of a LimitRange.
	annotationPadded = "etcdroll.dev/padded"
)

// fit comes last, when the pod has its containers and its place.
func (b *builder) fit(removeNeedless func()) {
	pod := &b.extra
	reserved := requestsOf(&corev1.PodSpec{Containers: pod.Spec.Containers})
	helpers := b.declareOnce()
	removeNeedless()
	bounds := amountsIn(b.Earlier.Bounds)
	if len(bounds) == 0 || len(pod.Spec.Containers) == 0 {
		return
	}
	pod.Annotations[annotationBounds] = b.Earlier.Bounds
	divide := func() (all []*division) {
		for _, name := range divisible {
			all = append(all, b.newDivision(name, bounds, helpers, reserved[name]))
		}
		return all
	}
	overflows := func(d *division) bool { return !d.fits() }
	for slices.ContainsFunc(divide(), overflows) && len(pod.Spec.Containers) > 1 {
		b.dropLast()
	}
	var cut []string
	for _, d := range divide() {
		cut = append(cut, d.apply()...)
	}
	if slices.Sort(cut); len(cut) > 0 {
		pod.Annotations[annotationCut] = strings.Join(slices.Compact(cut), ",")
	}
	b.noteRequests(reserved)
}

// noteRequests compares the requests with those that the place calls for.
func (b *builder) noteRequests(reserved corev1.ResourceList) {
	pod := &b.extra
	got := requestsOf(&corev1.PodSpec{Containers: pod.Spec.Containers})
	if len(beyond(got, reserved)) > 0 {
		pod.Annotations[annotationPadded] = "yes"
	}
	if len(beyond(reserved, got)) > 0 {
		b.skip("room on a node for all that the new pod requests, because a quota has less left")
	}
	if whole := pod.Spec.Resources; whole != nil { // its requests must cover those of the containers
		for name := range beyond(got, whole.Requests) {
			if hasResource(whole.Requests, name) {
				whole.Requests[name] = got[name]
			}
		}
	}
}

func (b *builder) container(name string) *corev1.Container {
	return podspec.ContainerNamed(&b.extra.Spec, name)
}

// startsEtcd does not ask the checks of the trial, which a control may have lost.
func (b *builder) startsEtcd() bool { return b.main != b.flags }

// declareOnce moves etcd's resources to the main container, and returns the names of the helpers.
func (b *builder) declareOnce() (helpers []string) {
	ofTemplate := slices.Concat(b.successor.Containers, b.successor.InitContainers)
	for _, c := range b.extra.Spec.Containers {
		isOfTemplate := podspec.ContainerNamed(b.successor, c.Name) != nil
		if c.Name != b.main && !isOfTemplate {
			helpers = append(helpers, c.Name)
		}
	}
	if main := b.container(b.main); main != nil {
		etcd := b.container(b.member.Etcd.Container.Name)
		for _, name := range divisible {
			if request, has := etcd.Resources.Requests[name]; has {
				put(&main.Resources.Requests, name, request)
			}
		}
		helpers = append(helpers, etcd.Name)
	}
	// A quota refuses a container that names no amount at all. If the member's pod has such a one, the helpers are alike.
	for _, helper := range helpers {
		r := &b.container(helper).Resources
		for _, name := range divisible {
			delete(r.Limits, name)
			delete(r.Requests, name)
			if !slices.ContainsFunc(ofTemplate, func(c corev1.Container) bool { return !hasResource(c.Resources.Limits, name) }) {
				put(&r.Limits, name, resource.Quantity{})
			}
			if !slices.ContainsFunc(ofTemplate, func(c corev1.Container) bool { return !hasResource(c.Resources.Requests, name) }) {
				put(&r.Requests, name, resource.Quantity{})
			}
		}
	}
	return helpers
}

// dropLast leaves out the last container beside the main one. So further probes go first, then the shells, etcd
// --version, and last the containers of the template.
func (b *builder) dropLast() {
	containers := b.extra.Spec.Containers
	last := containers[len(containers)-1]
	if last.Name == b.main {
		last = containers[len(containers)-2]
	}
	lost := "the image, Secrets, ConfigMaps and privileges of container " + last.Name
	isItsCheck := func(c check) bool { return c.Container == last.Name }
	if c := lookup.Find(b.trial.Checks, isItsCheck); c != nil {
		lost = "the " + c.Name
	} else if last.Name == b.flags {
		lost = "etcd's version, and the flags that the trial replaces"
	}
	b.skip(lost + " (the namespace has no room for a further container)")
	b.trial.Checks = slices.DeleteFunc(b.trial.Checks, isItsCheck)
	b.remove(last.Name)
}

// remove also takes out what would point to the container.
func (b *builder) remove(name string) {
	pod := &b.extra
	if pod.Spec.Containers[0].Name == name {
		delete(pod.Annotations, annotationStandsFor)
	}
	delete(pod.Annotations, appArmorPrefix+name)
	pod.Spec.Containers = slices.DeleteFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == name })
	for _, field := range resourceFields(&pod.Spec) {
		if field.ContainerName == name {
			field.ContainerName = cmp.Or(b.main, pod.Spec.Containers[0].Name)
		}
	}
}

// resourceFields lists the variables and files that show the resources of a container. The kubelet fails on one whose
// container does not exist.
func resourceFields(pod *corev1.PodSpec) (fields []*corev1.ResourceFieldSelector) {
	var files []corev1.DownwardAPIVolumeFile
	for _, v := range pod.Volumes {
		if v.DownwardAPI != nil {
			files = append(files, v.DownwardAPI.Items...)
		}
		for _, source := range ptr.Deref(v.Projected, corev1.ProjectedVolumeSource{}).Sources {
			if source.DownwardAPI != nil {
				files = append(files, source.DownwardAPI.Items...)
			}
		}
	}
	for _, file := range files {
		fields = append(fields, file.ResourceFieldRef)
	}
	for _, c := range pod.Containers {
		for _, e := range c.Env {
			if e.ValueFrom != nil {
				fields = append(fields, e.ValueFrom.ResourceFieldRef)
			}
		}
	}
	return slices.DeleteFunc(fields, func(f *corev1.ResourceFieldSelector) bool { return f == nil })
}
