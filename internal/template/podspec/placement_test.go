package podspec

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

func TestOnlyWhatTheSchedulerReadsChangesThePlacement(t *testing.T) {
	placement := func(text string) string {
		var spec corev1.PodSpec
		if err := yaml.UnmarshalStrict([]byte(text), &spec); err != nil {
			t.Fatal(err)
		}
		return Placement(&spec)
	}
	const etcd = "containers: [{resources: {requests: {cpu: 1}}}]\n"
	for text, changes := range map[string]bool{
		"containers: [{image: new, args: [-x], resources: {requests: {cpu: 1000m}, limits: {cpu: 2}}}]": false,
		"containers: [{resources: {limits: {cpu: 1}}}, {name: sidecar}]":                                false,
		"containers: [{resources: {requests: {cpu: 500m}}}]":                                            true,
		"containers: [{resources: {requests: {cpu: 1}}, ports: [{hostPort: 2379}]}]":                    true,
		etcd + "volumes: [{secret: {secretName: tls}}]":                                                 false,
		etcd + "volumes: [{persistentVolumeClaim: {claimName: backup}}]":                                true,
		etcd + "nodeSelector: {pool: etcd}":                                                             true,
		etcd + "tolerations: [{key: dedicated}]":                                                        true,
		etcd + "affinity: {podAntiAffinity: {}}":                                                        true,
		etcd + "priorityClassName: high":                                                                true,
	} {
		if got := placement(text) != placement(etcd); got != changes {
			t.Errorf("%s: changes the placement: %t", text, got)
		}
	}
}
