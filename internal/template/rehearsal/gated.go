package rehearsal

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// A sidecar that runs already gets no container in the rehearsal (proven.go). But its pod was admitted long ago, and a
// policy that has come since may refuse its image, and with it the member's next pod. So the first Job has all
// containers and a scheduling gate. Admission judges that pod, and nothing in it starts or fails.

const gateAdmissionOnly = "etcdroll.dev/admission-only"

// removeProvenOrGate keeps all containers behind the gate if admission would otherwise never see one of the images.
func (b *builder) removeProvenOrGate() {
	proven := b.provenContainers()
	hasOwnImage := func(name string) bool { return b.container(name).Image != b.container(b.flags).Image }
	if b.admissionIsDue() && slices.ContainsFunc(proven, hasOwnImage) {
		b.extra.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: gateAdmissionOnly}}
		return
	}
	for _, name := range proven {
		b.remove(name)
	}
}

// admissionIsDue is true once in each rehearsal, because a policy can also come between two members.
func (f Facts) admissionIsDue() bool {
	return !f.Earlier.Admitted && f.Earlier.Stage != stageControl
}

func isGated(pod *corev1.PodTemplateSpec) bool {
	return slices.Contains(pod.Spec.SchedulingGates, corev1.PodSchedulingGate{Name: gateAdmissionOnly})
}

// judgeGated is for a pod that exists, and so was admitted.
func (r *reading) judgeGated() Result {
	r.Earlier.Admitted = true
	return Result{State: Undecided, Words: "admission accepts the pod with all its containers"}
}
