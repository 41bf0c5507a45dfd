// Package volumes finds the claims with a member's data, and says whether they can be used and replaced. Volumes, nodes
// and storage classes need permissions for the whole cluster. Without these, it reports no fault.
package volumes

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	storage "k8s.io/component-helpers/storage/volume"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// WithData returns the claims that hold the database or the WAL, as Kubernetes would create them again. It fails if
// a part of the data is elsewhere.
func WithData(m podspec.Member) (claims []corev1.PersistentVolumeClaim, err error) {
	files, elsewhere := m.Files(), sets.New(m.DataVolumes()...)
	for _, claim := range m.Set.Spec.VolumeClaimTemplates {
		if elsewhere.Has(claim.Name) {
			elsewhere.Delete(claim.Name)
			claim.Name += "-" + m.Pod.Meta.Name
			claims = append(claims, claim)
		}
	}
	if len(claims) == 0 || len(elsewhere) > 0 || !files.Known {
		return nil, fmt.Errorf("the data must be on a claim of volumeClaimTemplates, but is at %s", files.Where)
	}
	return claims, nil
}

// OutOfReach returns a claim with data that the pod cannot get, or the zero value.
func OutOfReach(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pod string) diagnosis.Claim {
	var claims []corev1.PersistentVolumeClaim
	for names, i := plugin.ReadSet(set), 0; i < names.PodCount(); i++ {
		if names.PodName(i) == pod {
			claims, _ = WithData(podspec.MemberOf(set, i, c.ConfigMapsOf(ctx, set))) // other data cannot be replaced
		}
	}
	for _, wanted := range claims {
		claim, err := c.Client.CoreV1().PersistentVolumeClaims(set.Namespace).Get(ctx, wanted.Name, metav1.GetOptions{})
		var found diagnosis.Claim
		switch {
		case err != nil:
		case claim.Status.Phase == corev1.ClaimLost:
			found.State = diagnosis.Lost
		case claim.Spec.VolumeName != "":
			found = judgeNodes(ctx, c, claim.Spec.VolumeName)
		case provisionerIsLate(claim, c.Clock()), WhyNotProvisioned(ctx, c, *claim) != "":
			// Any other claim may only wait until its pod has a node.
			found.State = diagnosis.Unbound
		}
		if found.Name = wanted.Name; found.State != diagnosis.Usable {
			return found
		}
	}
	return diagnosis.Claim{}
}

// machineLabel matches the labels by which drivers of local disks name one node, such as kubernetes.io/hostname and
// topology.topolvm.io/node. With any other label, a new node may be able to attach the volume.
var machineLabel = regexp.MustCompile(`(?i)(host|node)[-_]?(name|id)?$`)

// demandOf has a label selector for each kind of node that can use the volume, and the state of its claim if there is no
// such node. Both are empty if every node can use it, or if that is not known.
func demandOf(volume *corev1.PersistentVolume) (selectors []string, withoutNode diagnosis.Claim) {
	if volume.Spec.NodeAffinity == nil || volume.Spec.NodeAffinity.Required == nil {
		return nil, diagnosis.Claim{}
	}
	state := diagnosis.NodeGone
	for _, term := range volume.Spec.NodeAffinity.Required.NodeSelectorTerms {
		var labels metav1.LabelSelector
		namesMachine := false
		for _, e := range term.MatchExpressions {
			namesMachine = namesMachine || e.Operator == corev1.NodeSelectorOpIn && machineLabel.MatchString(e.Key)
			labels.MatchExpressions = append(labels.MatchExpressions,
				metav1.LabelSelectorRequirement{Key: e.Key, Operator: metav1.LabelSelectorOperator(e.Operator), Values: e.Values})
		}
		if !namesMachine {
			state = diagnosis.ZoneEmpty
		}
		selector, err := metav1.LabelSelectorAsSelector(&labels)
		if err != nil || selector.Empty() {
			return nil, diagnosis.Claim{}
		}
		selectors = append(selectors, selector.String())
	}
	return selectors, diagnosis.Claim{State: state, Needs: strings.Join(selectors, " or ")}
}

// judgeNodes asks the nodes, because the scheduler also names the volume if its node is only full.
func judgeNodes(ctx context.Context, c *plugin.Cluster, name string) diagnosis.Claim {
	volume, err := c.Client.CoreV1().PersistentVolumes().Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return diagnosis.Claim{}
	}
	var nodes []corev1.Node
	selectors, withoutNode := demandOf(volume)
	for _, selector := range selectors {
		list, err := c.Client.CoreV1().Nodes().List(ctx, metav1.ListOptions{LabelSelector: selector})
		if err != nil {
			return diagnosis.Claim{}
		}
		nodes = append(nodes, list.Items...)
	}
	switch ready := slices.IndexFunc(nodes, isReady); {
	case len(nodes) == 0:
		return withoutNode
	case ready < 0:
		return diagnosis.Claim{State: diagnosis.NodeNotReady, Node: nodes[0].Name}
	case !slices.ContainsFunc(nodes, func(n corev1.Node) bool { return isReady(n) && !n.Spec.Unschedulable }):
		return diagnosis.Claim{State: diagnosis.NodeCordoned, Node: nodes[ready].Name}
	}
	return diagnosis.Claim{}
}

func isReady(node corev1.Node) bool {
	return slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}

// provisionerIsLate says that Kubernetes has asked for a volume, and has got none in the usual time.
func provisionerIsLate(claim *corev1.PersistentVolumeClaim, now time.Time) bool {
	const usualTime = 30 * time.Second
	return claim.Annotations[storage.AnnStorageProvisioner] != "" && now.Sub(claim.CreationTimestamp.Time) > usualTime
}

// WhyNotProvisioned says why nothing would create a volume for this new claim, or returns "".
func WhyNotProvisioned(ctx context.Context, c *plugin.Cluster, claim corev1.PersistentVolumeClaim) string {
	class, err := classOf(ctx, c, claim)
	if err != nil && claim.Spec.Selector == nil {
		return ""
	}
	return whyNotProvisioned(claim, class)
}

func whyNotProvisioned(claim corev1.PersistentVolumeClaim, class storagev1.StorageClass) string {
	switch {
	case claim.Spec.Selector != nil:
		return "it selects an existing one"
	case class.Name == "" && namesClass(claim):
		return "it has no StorageClass"
	case class.Name == "":
		return "there is no default StorageClass"
	case class.Provisioner == "":
		return "its StorageClass does not exist"
	case class.Provisioner == storage.NotSupportedProvisioner:
		return "StorageClass " + class.Name + " has no provisioner"
	}
	return ""
}

func namesClass(claim corev1.PersistentVolumeClaim) bool {
	return claim.Spec.StorageClassName != nil || metav1.HasAnnotation(claim.ObjectMeta, corev1.BetaStorageClassAnnotation)
}

// classOf returns the class that a new claim gets. One that does not exist has only a name, which volumes can have too.
func classOf(ctx context.Context, c *plugin.Cluster, claim corev1.PersistentVolumeClaim) (found storagev1.StorageClass, err error) {
	if found.Name = storage.GetPersistentVolumeClaimClass(&claim); found.Name == "" && namesClass(claim) {
		return found, nil
	}
	classes, err := c.Client.StorageV1().StorageClasses().List(ctx, metav1.ListOptions{})
	if err != nil {
		return found, err
	}
	for _, class := range classes.Items {
		isDefault := class.Annotations["storageclass.kubernetes.io/is-default-class"] == "true" ||
			class.Annotations["storageclass.beta.kubernetes.io/is-default-class"] == "true"
		isNewestDefault := isDefault && !class.CreationTimestamp.Before(&found.CreationTimestamp)
		if class.Name == found.Name || isNewestDefault && !namesClass(claim) {
			found = class
		}
	}
	return found, nil
}
