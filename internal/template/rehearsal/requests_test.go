package rehearsal

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestLimitsAddUpAsForALimitRange(t *testing.T) {
	const etcd = `{resources: {requests: {memory: 3Gi}}}, {resources: {limits: {memory: 512Mi}}}`
	for spec, want := range map[string]string{
		`containers: [` + etcd + `]`:                                                                                "512Mi",
		`containers: [` + etcd + `, {resources: {limits: {memory: 0}}}]`:                                            "512Mi",
		`containers: [` + etcd + `], initContainers: [{resources: {limits: {memory: 1Gi}}}]`:                        "1Gi",
		`containers: [` + etcd + `], initContainers: [{resources: {limits: {memory: 1Gi}}, restartPolicy: Always}]`: "1536Mi",
		`containers: [` + etcd + `], resources: {requests: {memory: 4Gi}}`:                                          "512Mi",
		`containers: [` + etcd + `], resources: {limits: {memory: 4Gi}}`:                                            "4Gi",
	} {
		if got := limitsOf(new(parse[corev1.PodSpec](t, "{"+spec+"}"))); got.Memory().String() != want {
			t.Errorf("%s: a limit of %s, want %s", spec, got.Memory(), want)
		}
	}
}
