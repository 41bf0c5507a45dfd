package podspec

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Placement is a digest of the fields that decide on which nodes a pod can run. Records keep it, so a template must keep
// its digest in later versions of etcdroll.
func Placement(spec *corev1.PodSpec) string {
	fields := []any{
		spec.NodeName, spec.NodeSelector, spec.Affinity, spec.Tolerations, spec.TopologySpreadConstraints,
		spec.SchedulerName, spec.SchedulingGates, spec.PriorityClassName, spec.RuntimeClassName,
		spec.HostNetwork, spec.Resources, spec.ResourceClaims,
	}
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		requests := corev1.ResourceList{}
		maps.Copy(requests, c.Resources.Limits) // a limit is also the request, unless there is one
		maps.Copy(requests, c.Resources.Requests)
		if len(requests) > 0 {
			fields = append(fields, requests)
		}
		for _, port := range c.Ports {
			if port.HostPort != 0 || spec.HostNetwork {
				fields = append(fields, port)
			}
		}
	}
	for _, v := range spec.Volumes {
		if v.PersistentVolumeClaim != nil || v.Ephemeral != nil {
			fields = append(fields, v.VolumeSource)
		}
	}
	return digestOfFields(fields...)
}

// PartsOf tells a template that only chooses other nodes from one that changes more. Records keep these digests too.
func PartsOf(template corev1.PodTemplateSpec) snapshot.Parts {
	spec := &template.Spec
	nodes := digestOfFields(spec.NodeSelector, spec.Affinity, spec.Tolerations, spec.TopologySpreadConstraints)
	spec.NodeSelector, spec.Affinity, spec.Tolerations, spec.TopologySpreadConstraints = nil, nil, nil, nil
	return snapshot.Parts{Nodes: nodes, Rest: digestOfFields(template)}
}

func digestOfFields(fields ...any) string {
	sum := sha256.Sum256([]byte(asJSON(fields)))
	return hex.EncodeToString(sum[:6])
}
