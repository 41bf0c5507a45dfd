package podspec

import (
	"reflect"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/snapshot"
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

func TestOnlyTheChoiceOfNodesLeavesTheRestOfATemplate(t *testing.T) {
	partsOf := func(text string) snapshot.Parts {
		var template corev1.PodTemplateSpec
		if err := yaml.UnmarshalStrict([]byte(text), &template); err != nil {
			t.Fatal(err)
		}
		before := template.DeepCopy()
		parts := PartsOf(template)
		if !reflect.DeepEqual(&template, before) {
			t.Errorf("%s was changed", text)
		}
		return parts
	}
	empty := partsOf("spec: {}")
	for text, choosesNodes := range map[string]bool{
		"spec: {nodeSelector: {pool: etcd}}":                       true,
		"spec: {affinity: {podAntiAffinity: {}}}":                  true,
		"spec: {tolerations: [{key: dedicated}]}":                  true,
		"spec: {topologySpreadConstraints: [{topologyKey: zone}]}": true,
		"spec: {containers: [{image: new}]}":                       false,
		"spec: {containers: [{args: [-x]}]}":                       false,
		"spec: {containers: [{env: [{name: A}]}]}":                 false,
		"spec: {containers: [{resources: {limits: {cpu: 1}}}]}":    false,
		"spec: {priorityClassName: high}":                          false,
		"metadata: {annotations: {checksum: a}}":                   false,
		"metadata: {labels: {version: a}}":                         false,
	} {
		if got := partsOf(text); (got.Nodes != empty.Nodes) != choosesNodes || (got.Rest == empty.Rest) != choosesNodes {
			t.Errorf("%s: %+v beside %+v", text, got, empty)
		}
	}
}
