package rehearsal

import (
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/release/etcdflags"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// What etcd --version prints is only in the pod's log, which etcdroll may not read. An error is in the pod's status. So
// if the tag names no version, the arguments end with flags that etcd has removed, and it rejects the first that it lacks.

var markers = release.Markers()

func markerArguments() []string {
	return lookup.Map(markers, func(m release.Marker) string { return "--" + m.Flag + "=0" })
}

// askVersion adds the markers, unless the template's own flags could be mistaken for them or take one as their value.
func (b *builder) askVersion(c *corev1.Container) {
	table, _ := etcdflags.For(b.Running.Major, b.Running.Minor, b.Running.Patch)
	last := c.Args[len(c.Args)-1]
	lacksValue := strings.HasPrefix(last, "-") && !strings.Contains(last, "=") && !table.IsBool(strings.TrimLeft(last, "-"))
	isUsed := func(m release.Marker) bool { return strings.Contains(strings.Join(c.Args, " "), m.Flag) }
	if b.member.Version() == "" && !lacksValue && !slices.ContainsFunc(markers, isUsed) {
		c.Args = append(c.Args, markerArguments()...)
	}
}

// versionIn reads the minor version from the end of a container; "" if it has rejected no marker.
func versionIn(c *corev1.Container, s corev1.ContainerState) string {
	if s.Terminated == nil || !slices.Equal(c.Args[max(0, len(c.Args)-len(markers)):], markerArguments()) {
		return ""
	}
	for _, m := range markers {
		if errorIn(s.Terminated.Message) == "flag provided but not defined: -"+m.Flag {
			return snapshot.Version{Major: 3, Minor: m.GoneIn}.MajorMinor()
		}
	}
	return ""
}

// Version is the minor version of etcd that the rehearsal has found, such as 3.6; "" if it has not asked. The newest one
// stands for all later ones too (release.MayBeLater).
func Version(job *batchv1.Job, pods []corev1.Pod) (version string) {
	if pod := podOf(job, pods); pod != nil {
		for _, c := range job.Spec.Template.Spec.Containers {
			version += versionIn(&c, podspec.StatusOf(pod, c.Name).State)
		}
	}
	return version
}
