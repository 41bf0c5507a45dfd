package volumes

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	storage "k8s.io/component-helpers/storage/volume"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/rehearsal"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// Room is what is known against a new pod with new claims for its data. The old volumes of those claims do not count.
type Room struct {
	NoNode, NoVolume string   // why it would get none
	Unread           []string // the kinds of object that could not be read
	Nodes            []string // against which nothing speaks
}

// need is what a volume demands of a node.
type need struct {
	isMetBy   func(*corev1.Node) bool
	otherwise string
}

// RoomFor looks for a node and for volumes, as if the member's present pod and its claims with data were gone.
func RoomFor(ctx context.Context, c *plugin.Cluster, m podspec.Member, revision string) (room Room) {
	renewed, _ := WithData(m) // a member without such claims is never replaced
	var needs []need
	for _, claim := range renewed {
		needs = append(needs, room.needsOfNew(ctx, c, claim)...)
	}
	for _, name := range ClaimsOf(m) {
		if !slices.ContainsFunc(renewed, func(claim corev1.PersistentVolumeClaim) bool { return claim.Name == name }) {
			needs = append(needs, need{reaches(OfClaim(ctx, c, m.Set.Namespace, name)), "cannot use the volume of claim " + name + ", which stays"})
		}
	}
	nodes, err := c.Client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		room.Unread = append(room.Unread, "nodes")
		return room
	}
	vacancy := rehearsal.Vacancy{Pod: podOf(m, revision), Nodes: nodes.Items}
	vacancy.Others = room.podsBeside(ctx, c, vacancy.Pod)
	room.Nodes, room.NoNode = nodesThatMeet(vacancy, needs)
	return room
}

// NodesFor names the nodes that could take the member with its present volumes if they were empty, or says why none could.
func NodesFor(m podspec.Member, nodes []corev1.Node, volumeOf func(claim string) corev1.PersistentVolume) (names []string, whyNone string) {
	var needs []need
	for _, name := range ClaimsOf(m) {
		needs = append(needs, need{reaches(volumeOf(name)), "cannot use the volume of claim " + name})
	}
	return nodesThatMeet(rehearsal.Vacancy{Pod: podOf(m, ""), Nodes: nodes}, needs)
}

func nodesThatMeet(vacancy rehearsal.Vacancy, needs []need) (names []string, whyNone string) {
	objections := map[string][]string{}
	for _, node := range vacancy.Nodes {
		why := vacancy.Objection(&node)
		if unmet := lookup.Find(needs, func(n need) bool { return !n.isMetBy(&node) }); why == "" && unmet != nil {
			why = unmet.otherwise
		}
		objections[why] = append(objections[why], node.Name)
	}
	if names = objections[""]; len(names) == 0 {
		return nil, sumUp(objections)
	}
	return names, ""
}

// Pinning returns a claim with data whose volume none of the nodes can use that the template selects, or the zero value.
// Its state is as if the other nodes were gone.
func Pinning(ctx context.Context, c *plugin.Cluster, m podspec.Member) (found diagnosis.Claim) {
	nodes, err := c.Client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return found
	}
	vacancy := rehearsal.Vacancy{Pod: podOf(m, "")}
	selected := slices.DeleteFunc(nodes.Items, func(n corev1.Node) bool { return !vacancy.Selects(&n) })
	claims, _ := WithData(m) // other data cannot be moved
	for _, claim := range claims {
		volume := OfClaim(ctx, c, m.Set.Namespace, claim.Name)
		if len(selected) > 0 && !slices.ContainsFunc(selected, func(n corev1.Node) bool { return rehearsal.CanUse(&n, &volume) }) {
			_, found = demandOf(&volume)
			found.Name = claim.Name
			break
		}
	}
	return found
}

func podOf(m podspec.Member, revision string) *corev1.Pod {
	template := m.Set.Spec.Template
	own := labels.Merge(template.Labels, labels.Set{appsv1.ControllerRevisionHashLabelKey: revision})
	return &corev1.Pod{Spec: template.Spec, Namespace: m.Set.Namespace, Name: m.Pod.Meta.Name, Labels: own}
}

// ClaimsOf names all claims of the pod, with data or without.
func ClaimsOf(m podspec.Member) (names []string) {
	for _, claim := range m.Set.Spec.VolumeClaimTemplates {
		names = append(names, claim.Name+"-"+m.Pod.Meta.Name)
	}
	for _, volume := range m.Set.Spec.Template.Spec.Volumes {
		if volume.PersistentVolumeClaim != nil {
			names = append(names, volume.PersistentVolumeClaim.ClaimName)
		}
	}
	return names
}

// OfClaim returns the zero value, which every node can use, if the volume is not known.
func OfClaim(ctx context.Context, c *plugin.Cluster, namespace, name string) corev1.PersistentVolume {
	claim, err := c.Client.CoreV1().PersistentVolumeClaims(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil || claim.Spec.VolumeName == "" {
		return corev1.PersistentVolume{}
	}
	volume, err := c.Client.CoreV1().PersistentVolumes().Get(ctx, claim.Spec.VolumeName, metav1.GetOptions{})
	if err != nil {
		return corev1.PersistentVolume{}
	}
	return *volume
}

func reaches(oneOf ...corev1.PersistentVolume) func(*corev1.Node) bool {
	return func(node *corev1.Node) bool {
		return slices.ContainsFunc(oneOf, func(v corev1.PersistentVolume) bool { return rehearsal.CanUse(node, &v) })
	}
}

func (r *Room) needsOfNew(ctx context.Context, c *plugin.Cluster, claim corev1.PersistentVolumeClaim) []need {
	class, err := classOf(ctx, c, claim)
	if err != nil {
		r.Unread = append(r.Unread, "StorageClasses")
		return nil
	}
	why := whyNotProvisioned(claim, class)
	if why == "" {
		return []need{{provisionsFor(class), "outside the allowedTopologies of StorageClass " + class.Name}}
	}
	all, err := c.Client.CoreV1().PersistentVolumes().List(ctx, metav1.ListOptions{})
	if err != nil {
		r.Unread = append(r.Unread, "PersistentVolumes")
		return nil
	}
	claim.Namespace, claim.Spec.StorageClassName = c.Namespace, &class.Name
	free := slices.DeleteFunc(all.Items, func(v corev1.PersistentVolume) bool { return !wouldBind(&claim, v) })
	if len(free) == 0 {
		r.NoVolume = "no free PersistentVolume fits claim " + claim.Name + ", and none will be created, because " + why
	}
	return []need{{reaches(free...), "cannot use a free volume for claim " + claim.Name}}
}

// wouldBind asks Kubernetes' own matcher. The new claim has no UID yet, so the old claim's volume is not its own.
func wouldBind(claim *corev1.PersistentVolumeClaim, volume corev1.PersistentVolume) bool {
	const waitsForPod, comparesAttributes = false, true
	match, err := storage.FindMatchingVolume(claim, []*corev1.PersistentVolume{&volume}, nil, nil, waitsForPod, comparesAttributes)
	return err == nil && match != nil && storage.CheckAccessModes(claim, &volume)
}

func provisionsFor(class storagev1.StorageClass) func(*corev1.Node) bool {
	return func(node *corev1.Node) bool {
		excludes := func(e corev1.TopologySelectorLabelRequirement) bool {
			return !slices.Contains(e.Values, node.Labels[e.Key])
		}
		allows := func(t corev1.TopologySelectorTerm) bool {
			return !slices.ContainsFunc(t.MatchLabelExpressions, excludes)
		}
		return len(class.AllowedTopologies) == 0 || slices.ContainsFunc(class.AllowedTopologies, allows)
	}
}

// podsBeside lists the pods that keep their place. From the one that gives way, the new pod learns its priority.
func (r *Room) podsBeside(ctx context.Context, c *plugin.Cluster, pod *corev1.Pod) (others []corev1.Pod) {
	running := metav1.ListOptions{FieldSelector: "status.phase!=Succeeded,status.phase!=Failed", ResourceVersion: "0"}
	list, err := c.Client.CoreV1().Pods(metav1.NamespaceAll).List(ctx, running)
	if err != nil {
		r.Unread = append(r.Unread, "the pods of all namespaces")
		if list, err = c.Client.CoreV1().Pods(pod.Namespace).List(ctx, running); err != nil {
			return nil
		}
	}
	for _, other := range list.Items {
		switch givesWay := other.Namespace == pod.Namespace && other.Name == pod.Name; {
		case givesWay && other.Spec.PriorityClassName == pod.Spec.PriorityClassName:
			pod.Spec.Priority = other.Spec.Priority
		case !givesWay && other.DeletionTimestamp == nil:
			others = append(others, other)
		}
	}
	return others
}

func sumUp(nodesByObjection map[string][]string) string {
	const named = 3
	var parts []string
	for _, why := range lookup.SortedKeys(nodesByObjection) {
		nodes := nodesByObjection[why]
		if len(nodes) > named {
			nodes = []string{fmt.Sprint(len(nodes), " nodes")}
		}
		parts = append(parts, strings.Join(nodes, ", ")+": "+why)
	}
	return strings.Join(parts, "; ")
}
