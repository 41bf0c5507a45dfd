package rehearsal

import (
	"fmt"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

const oneMemberPerNode = `{priorityClassName: high,
	containers: [{name: etcd, command: [etcd], resources: {requests: {cpu: 2}, limits: {memory: 4Gi, example.com/card: 1}}}],
	initContainers: [{name: init, resources: {requests: {cpu: 1}}}],
	affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [
		{topologyKey: kubernetes.io/hostname, labelSelector: {}, matchLabelKeys: [app]}]}}}`

// nodesFor lists the nodes that the selector and the affinity of the pod allow.
func nodesFor(t *testing.T, pod *corev1.PodSpec) (names []string) {
	t.Helper()
	for _, n := range [][3]string{{"own", "blue", "a"}, {"blue-a", "blue", "a"}, {"green-a", "green", "a"}, {"green-b", "green", "b"}} {
		node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: n[0], Labels: map[string]string{"pool": n[1], corev1.LabelTopologyZone: n[2]}}}
		matches, err := nodeaffinity.NewRequiredNodeAffinity(pod.NodeSelector, pod.Affinity).Match(node)
		if err != nil {
			t.Fatal(err)
		}
		if matches {
			names = append(names, node.Name)
		}
	}
	return names
}

func TestThePodAsksOnlyForWhatTheMemberDoesNotHold(t *testing.T) {
	const none, whole, zone = "0 0 0", "2 4Gi 1", "[own blue-a green-a]"
	toGreen := func(f *Facts) { f.Set.Spec.Template.Spec.NodeSelector = map[string]string{"pool": "green"} }
	cpu := func(amount string) func(*Facts) {
		return func(f *Facts) {
			f.Set.Spec.Template.Spec.Containers[0].Resources.Requests = parse[corev1.ResourceList](t, "cpu: "+amount)
		}
	}
	taint := func(effect corev1.TaintEffect) func(*Facts) {
		return func(f *Facts) { f.Node.Spec.Taints = []corev1.Taint{{Key: "k", Effect: effect}} }
	}
	for name, c := range map[string]struct {
		change                      func(*Facts)
		nodes, requests, notChecked string
	}{
		"the member stays":  {func(*Facts) {}, "[own]", none, ""},
		"smaller requests":  {cpu("1"), "[own]", none, ""},
		"larger requests":   {cpu("3"), "[own]", "1 0 0", ""},
		"a node too small":  {cpu("5"), zone, "5 4Gi 1", ""},
		"another pool":      {toGreen, "[green-a]", whole, ""},
		"a cordoned node":   {func(f *Facts) { f.Node.Spec.Unschedulable = true }, zone, whole, ""},
		"a taint":           {taint(corev1.TaintEffectNoSchedule), zone, whole, ""},
		"a soft taint":      {taint(corev1.TaintEffectPreferNoSchedule), "[own]", none, ""},
		"new anti-affinity": {func(f *Facts) { f.Pod.Spec.Affinity = nil }, "[own]", none, ""},
		"an unknown node":   {func(f *Facts) { f.Node = nil }, "[own]", none, ""},
		"an unknown volume": {func(f *Facts) { toGreen(f); f.Volumes = nil }, "[green-a green-b]", whole, "zone"},
		"a new class":       {func(f *Facts) { f.Pod.Spec.PriorityClassName = "" }, "[own]", none, "PriorityClass high"},
		"a zone in a label": {func(f *Facts) {
			toGreen(f)
			f.Volumes = parse[[]corev1.PersistentVolume](t, `[{metadata: {labels: {topology.kubernetes.io/zone: a__c}}}]`)
		}, "[green-a]", whole, ""},
		"node affinity and zone": {func(f *Facts) {
			f.Set.Spec.Template.Spec.Affinity.NodeAffinity = parse[*corev1.NodeAffinity](t, `{requiredDuringSchedulingIgnoredDuringExecution:
				{nodeSelectorTerms: [{}, {matchExpressions: [{key: pool, operator: In, values: [green]}]}]}}`)
		}, "[green-a]", whole, ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := factsOf(t, oneMemberPerNode)
			f.Volumes = parse[[]corev1.PersistentVolume](t, `[{spec: {nodeAffinity: {required: {nodeSelectorTerms: [
				{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [a]}]}]}}}}]`)
			c.change(&f)
			spec, notChecked := JobSpec(f)
			pod := &spec.Template.Spec
			if got := fmt.Sprint(nodesFor(t, pod)); got != c.nodes {
				t.Errorf("may run on %s, want %s", got, c.nodes)
			}
			sum := requestsOf(pod)
			if got := fmt.Sprint(sum.Cpu(), sum.Memory(), sum.Name("example.com/card", "")); got != c.requests {
				t.Errorf("requests %s, want %s", got, c.requests)
			}
			if stays := c.nodes == "[own]" && name != "new anti-affinity"; stays != (pod.Affinity.PodAntiAffinity == nil) {
				t.Errorf("the anti-affinity is %v", pod.Affinity.PodAntiAffinity)
			}
			if limits := limitsOf(pod); limits.Memory().String() != "4Gi" {
				t.Errorf("takes %s of a ResourceQuota", limits.Memory())
			}
			checkNotChecked(t, notChecked, c.notChecked)
		})
	}
}

func TestRulesAboutPodsCountOnlyTheOtherMembers(t *testing.T) {
	f := factsOf(t, oneMemberPerNode)
	f.Set.Spec.Ordinals = parse[*appsv1.StatefulSetOrdinals](t, `{start: 4}`)
	f.Set.Spec.Template.Spec.TopologySpreadConstraints = parse[[]corev1.TopologySpreadConstraint](t,
		`[{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: etcd}}}]`)
	spec, _ := JobSpec(f)
	pod := spec.Template.Spec
	for _, s := range []*metav1.LabelSelector{
		pod.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution[0].LabelSelector,
		pod.TopologySpreadConstraints[0].LabelSelector,
	} {
		selector, err := metav1.LabelSelectorAsSelector(s)
		if err != nil {
			t.Fatal(err)
		}
		selected := slices.DeleteFunc([]string{"etcd-4", "etcd-5", "shop-0"}, func(name string) bool {
			return !selector.Matches(labels.Set{"app": name[:4], appsv1.StatefulSetPodNameLabel: name})
		})
		if !slices.Equal(selected, []string{"etcd-4"}) {
			t.Errorf("%s selects %v", selector, selected)
		}
	}
}

func TestALabelThatKubernetesSetsWinsOverTheTemplate(t *testing.T) {
	f := factsOf(t, oneMemberPerNode)
	f.Set.Spec.Template.Labels[appsv1.StatefulSetPodNameLabel] = "copied-0"
	f.Set.Spec.Template.Spec.NodeSelector = map[string]string{"pool": "green"}
	spec, _ := JobSpec(f)
	selector := spec.Template.Spec.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution[0].LabelSelector
	if got := metav1.FormatLabelSelector(selector); got != "app in (etcd),"+appsv1.StatefulSetPodNameLabel+" notin (etcd-1)" {
		t.Error(got)
	}
}

// Case SS-45 in test/checks/cases.
func TestGrowthCountsOnlyOnTheMembersNode(t *testing.T) {
	const affinity = "2 node(s) didn't match Pod's node affinity/selector"
	type attempt struct {
		nodes, cpu, scheduler string
		want                  State
		words                 string
	}
	for name, attempts := range map[string][]attempt{
		"the growth does not fit": {
			{"[own]", "1", "1 Insufficient cpu, " + affinity, Undecided, "the new pod does not fit on the member's node"},
			{"[own blue-a green-a]", "3", "1 Insufficient cpu, " + affinity + ". preemption: no victims", WaitsForNode,
				"1 Insufficient cpu, 2 node(s) cannot use the member's volume."},
		},
		"the node is full of pods": {
			{"[own]", "1", "1 Too many pods", Undecided, "the member's node has no room for the extra pod"},
			{"[blue-a green-a green-b]", "0", "4 Too many pods", Skipped, "no node has room for the extra pod (4 Too many pods)"},
		},
	} {
		f := factsOf(t, oneMemberPerNode)
		f.Set.Spec.Template.Spec.Containers[0].Resources.Requests = parse[corev1.ResourceList](t, "cpu: 3")
		f.Volumes = parse[[]corev1.PersistentVolume](t, `[{metadata: {labels: {topology.kubernetes.io/zone: a}}}]`)
		for _, a := range attempts {
			job := jobOf(f)
			sum := requestsOf(&job.Spec.Template.Spec)
			if nodes := fmt.Sprint(nodesFor(t, &job.Spec.Template.Spec)); nodes != a.nodes || sum.Cpu().String() != a.cpu {
				t.Errorf("%s: asks for %s on %s, want %+v", name, sum.Cpu(), nodes, a)
			}
			pods := podWith(t, "", `conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: "`+a.scheduler+`"}]`)
			result := Judge(Evidence{Job: job, Pods: pods, Earlier: f.Earlier})
			if f.Earlier = result.Trial; result.State != a.want || result.Words != a.words || result.Flaw {
				t.Errorf("%s: %+v, want %+v", name, result, a)
			}
		}
	}
}
