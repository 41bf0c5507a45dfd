package rehearsal

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// This file lists why a node that takes the pod may still not take the member. None of it refuses a template, because a
// wrong guess about a cloud would keep the members on a pool that is going away.

// annotationDiskCategory is where the CSI driver of ACK says which nodes can attach a disk. The volume's node affinity
// may name only the zone.
const annotationDiskCategory = "csi.alibabacloud.com/volume-topology"

// skipUnknowns puts its texts first, because the record keeps only a few. They name no volume, so that all members
// share them.
func (b *builder) skipUnknowns(place string, wanted corev1.ResourceList) {
	others := b.notChecked
	b.notChecked = nil
	moves := triesNewNode(place)
	if moves {
		b.skipVolumeNeeds()
	}
	// An injected container also hides as much of the growth as it requests.
	grows := len(beyond(wanted, requestsOf(&podspec.WithoutInjected(b.Pod).Spec))) > 0
	if (moves || grows) && podspec.HasInjectedRequests(b.Pod) {
		b.skip("room for the requests that admission adds to the member")
	}
	// The scheduler adds the pod to the count of its domain only if it has the labels that the constraint selects.
	if (moves || b.hasNewPodRules()) && len(requiredSpread(b.template)) > 0 {
		b.skip("the exact skew of topologySpreadConstraints, in which the rehearsal's pod does not count as a member")
	}
	b.notChecked = slices.Concat(b.notChecked, others)
}

func (b *builder) skipVolumeNeeds() {
	for _, volume := range b.Volumes {
		if driver := driverOf(&volume); driver != "" {
			b.skip("whether the new node has the CSI driver " + driver)
		}
		if volume.Annotations[annotationDiskCategory] != "" {
			b.skip("whether the new node supports the disk category in the volume's annotation " + annotationDiskCategory)
		}
	}
}

func driverOf(volume *corev1.PersistentVolume) string {
	switch source := volume.Spec; {
	case source.CSI != nil:
		return source.CSI.Driver
	//lint:ignore SA1019 Clusters still have such volumes.
	case source.AWSElasticBlockStore != nil: // Kubernetes hands these older volumes to the driver
		return "ebs.csi.aws.com"
	}
	return ""
}
