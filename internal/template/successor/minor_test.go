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
	type comparison struct {
		isHigher  guard.Answer
		mayChange bool
	}
	for images, want := range map[[2]string]comparison{
		{"etcd:v3.6.16", "etcd:v3.6.17"}:            {guard.No, false},
		{"etcd:v3.6.16", "etcd:v3.7.0"}:             {guard.Yes, true},
		{"etcd:v3.7.3", "etcd:v3.6.16"}:             {guard.No, true},
		{"etcd:v3.6.16", "etcd@sha256:aa"}:          {guard.Unknown, true},
		{"etcd@sha256:aa", "etcd@sha256:bb"}:        {guard.Unknown, true},
		{"mirror/etcd@sha256:aa", "etcd@sha256:aa"}: {guard.No, false},
		{"mirror/etcd:ours@sha256:aa", "etcd:ours"}: {guard.No, false},
		{"etcd:ours", "etcd:ours-2"}:                {guard.Unknown, true},
	} {
		c := Cluster{Running: []*appsv1.StatefulSet{withImage(images[0])}, Template: withImage(images[1])}
		var got comparison
		if got.isHigher, got.mayChange = c.CompareMinor(0); got != want {
			t.Errorf("%q: %v, want %v", images, got, want)
		}
	}
}
