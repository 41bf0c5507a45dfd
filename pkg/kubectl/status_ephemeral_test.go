package kubectl

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestAReplacementByHandBeginsWithTheLockToo(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.places[1].disk = disk{}
		for partition, want := range map[int32]string{0: "To lock it", 3: "Let no other pod restart"} {
			set := w.getStatefulSet(w.t)
			set.Labels, set.Annotations, set.Spec.VolumeClaimTemplates = nil, nil, nil
			empty := corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
			set.Spec.Template.Spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: empty}}
			set.Spec.UpdateStrategy.RollingUpdate.Partition = &partition
			w.updateStatefulSet(w.t, set)
			w.expects("status etcd", 0, want)
		}
	})
}
