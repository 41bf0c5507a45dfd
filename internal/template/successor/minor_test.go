package successor

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func TestTheNamesOfTwoImagesMayTellWhetherTheMinorVersionRises(t *testing.T) {
	withImage := func(image string) *appsv1.StatefulSet {
		set := fixture.StatefulSet(1)
		set.Spec.Template.Spec.Containers[0].Image = image
		return set
	}
	type comparison struct {
		isHigher  snapshot.Answer
		mayChange bool
	}
	for images, want := range map[[2]string]comparison{
		{"etcd:v3.6.16", "etcd:v3.6.17"}:            {snapshot.No, false},
		{"etcd:v3.6.16", "etcd:v3.7.0"}:             {snapshot.Yes, true},
		{"etcd:v3.7.3", "etcd:v3.6.16"}:             {snapshot.No, true},
		{"etcd:v3.6.16", "etcd@sha256:aa"}:          {snapshot.Unknown, true},
		{"etcd@sha256:aa", "etcd@sha256:bb"}:        {snapshot.Unknown, true},
		{"mirror/etcd@sha256:aa", "etcd@sha256:aa"}: {snapshot.No, false},
		{"mirror/etcd:ours@sha256:aa", "etcd:ours"}: {snapshot.No, false},
		{"etcd:ours", "etcd:ours-2"}:                {snapshot.Unknown, true},
	} {
		c := Cluster{Running: []*appsv1.StatefulSet{withImage(images[0])}, Template: withImage(images[1])}
		var got comparison
		if got.isHigher, got.mayChange = c.CompareMinor(0); got != want {
			t.Errorf("%q: %v, want %v", images, got, want)
		}
	}
}
