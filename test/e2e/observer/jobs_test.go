package observer

import (
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/etcdroll/etcdroll/internal/keys"
)

func TestARehearsalPassesWhenEtcdAcceptsItsFlagsAndItsPodIsNoMember(t *testing.T) {
	ended := func(code int32) corev1.ContainerState {
		return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code}}
	}
	for name, c := range map[string]struct {
		pull, flags corev1.ContainerState
		passed      bool
	}{
		"good flags":    {ended(128), ended(0), true},
		"bad flags":     {ended(128), ended(2), false},
		"still pulling": {corev1.ContainerState{}, ended(0), false},
	} {
		// The random end of the name can be a number.
		pod := &corev1.Pod{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Pod"}, ObjectMeta: metav1.ObjectMeta{
			Name: "etcd-rehearsal-a-24567", Labels: map[string]string{keys.LabelJob: "rehearsal", batchv1.JobNameLabel: "etcd-rehearsal-a"}}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "etcd", State: c.pull}, {Name: "etcd-flags", State: c.flags}}
		o := &Observer{changed: make(chan struct{})}
		o.addStored(watch.Modified, encode(t, pod), 7)
		if h := o.History(); len(h.Pods) != 0 || len(h.Jobs) != 1 || h.Jobs[0].Passed != c.passed || h.Jobs[0].Name != "etcd-rehearsal-a" {
			t.Errorf("%s: %+v", name, h)
		}
	}
}
