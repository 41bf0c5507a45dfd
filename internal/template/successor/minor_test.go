package successor

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe/observetest"
)

func TestTheNamesOfTwoImagesMayTellWhetherTheMinorVersionRises(t *testing.T) {
	withImage := func(image string) *appsv1.StatefulSet {
		set := observetest.StatefulSet(1)
		set.Spec.Template.Spec.Containers[0].Image = image
		return set
	}
	for images, want := range map[[2]string]guard.Answer{
		{"etcd:v3.6.16", "etcd:v3.6.17"}:            guard.No,
		{"etcd:v3.6.16", "etcd:v3.7.0"}:             guard.Yes,
		{"etcd:v3.7.3", "etcd:v3.6.16"}:             guard.No,
		{"etcd:v3.6.16", "etcd@sha256:aa"}:          guard.Unknown,
		{"etcd@sha256:aa", "etcd@sha256:bb"}:        guard.Unknown,
		{"mirror/etcd@sha256:aa", "etcd@sha256:aa"}: guard.No,
		{"mirror/etcd:ours@sha256:aa", "etcd:ours"}: guard.No,
		{"etcd:ours", "etcd:ours-2"}:                guard.Unknown,
	} {
		c := Cluster{Running: []*appsv1.StatefulSet{withImage(images[0])}, Template: withImage(images[1])}
		if got := c.HigherMinor(0); got != want {
			t.Errorf("%q: %d, want %d", images, got, want)
		}
	}
}
