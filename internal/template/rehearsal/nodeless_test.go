package rehearsal

import (
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// inZoneA describes a member on the pool blue, whose volume is in zone a.
func inZoneA(t *testing.T) Facts {
	t.Helper()
	f := factsOf(t, oneMemberPerNode)
	f.Pod.UID, f.Pod.Spec.NodeSelector = "first", map[string]string{"pool": "blue"}
	f.Volumes = parse[[]corev1.PersistentVolume](t, `[{metadata: {labels: {topology.kubernetes.io/zone: a}}}]`)
	return f
}

// What can become of a member, and of its template.
func unchanged(*Facts)    {}
func terminates(f *Facts) { f.Pod.DeletionTimestamp = &metav1.Time{} }
func isReplaced(f *Facts) { f.Pod.UID = "second" }
func getsNode(f *Facts)   { f.Pod.Spec.NodeName = "blue-a" }
func isPending(f *Facts) {
	f.Pod.UID, f.Pod.Spec.NodeName, f.Pod.Status, f.Node = "second", "", corev1.PodStatus{}, nil
}
func selectsGreen(f *Facts) {
	f.Set.Spec.Template.Spec.NodeSelector = map[string]string{"pool": "green"}
}

func unschedulable(t *testing.T, why string) []corev1.Pod {
	return podWith(t, "", `conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: "`+why+`"}]`)
}

func TestForAMemberWithoutANodeThePodAsksForAllThatItsNextPodNeeds(t *testing.T) {
	for name, change := range map[string]func(*Facts){"pending": isPending, "terminating": terminates} {
		f := inZoneA(t)
		change(&f)
		f.Earlier.Place, f.Earlier.PodUID = placeGuest, string(f.Pod.UID)
		pod := &jobOf(f).Spec.Template.Spec
		sum := requestsOf(pod)
		if got := fmt.Sprint(nodesFor(t, pod), sum.Cpu(), sum.Memory()); got != "[own blue-a green-a] 2 4Gi" {
			t.Fatalf("%s: asks for %s", name, got)
		}
		term := pod.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution[0]
		repelled, err := metav1.LabelSelectorAsSelector(term.LabelSelector)
		repels := func(pod string) bool {
			return repelled.Matches(labels.Set{"app": "etcd", appsv1.StatefulSetPodNameLabel: pod})
		}
		if err != nil || repels("etcd-1") || !repels("etcd-0") {
			t.Errorf("%s: the anti-affinity selects %v (%v)", name, repelled, err)
		}
	}
}

func TestForAMissingPodTheZoneIsListedAsNotRehearsed(t *testing.T) {
	f := factsOf(t, direct)
	f.Pod, f.Node, f.Volumes = nil, nil, nil
	_, notChecked := JobSpec(f)
	checkNotChecked(t, notChecked, "zone")
}

func TestAJobWaitsForANodeOnlyWhileItsPlaceFitsTheMember(t *testing.T) {
	isGuest := func(f *Facts) { f.Earlier.Place, f.Earlier.PodUID = placeGuest, "first" }
	for name, c := range map[string]struct {
		before, after func(*Facts)
		want          State
	}{
		"the member still has no node":        {isPending, unchanged, WaitsForNode},
		"the member has got the room":         {isPending, getsNode, Undecided},
		"a member that must move is evicted":  {selectsGreen, terminates, WaitsForNode},
		"and its next pod has no node":        {selectsGreen, isPending, WaitsForNode},
		"or its next pod has one":             {selectsGreen, isReplaced, Undecided},
		"a member that could stay is evicted": {isGuest, isPending, Undecided},
	} {
		f := inZoneA(t)
		c.before(&f)
		job := jobOf(f)
		c.after(&f)
		result := Judge(Evidence{Job: job, Pods: unschedulable(t, "3 Insufficient cpu"), Member: f.Pod})
		if result.State != c.want || result.Flaw {
			t.Errorf("%s: %+v, want %s", name, result, c.want)
		}
	}
}

func TestWhatTheOldNodeHasAnsweredDoesNotCountForTheNextPod(t *testing.T) {
	f := inZoneA(t)
	e := Evidence{Job: jobOf(f), Pods: unschedulable(t, "1 Too many pods"), Earlier: f.Earlier}
	f.Earlier = Judge(e).Trial
	isReplaced(&f)
	if nodes := fmt.Sprint(nodesFor(t, &jobOf(f).Spec.Template.Spec)); nodes != "[own]" {
		t.Errorf("the next Job may run on %s", nodes)
	}
}

func TestAPassOnTheNodeThatTheMemberHasLostSaysSo(t *testing.T) {
	for _, moves := range []bool{false, true} {
		f := factsOf(t, direct)
		if f.Pod.UID = "first"; moves {
			selectsGreen(&f)
		}
		job := jobOf(f)
		isPending(&f)
		result := Judge(Evidence{Job: job, Pods: podWith(t, "any", statuses(pulled, `{terminated: {}}`)), Member: f.Pod})
		if result.State != Passed || strings.Contains(result.Words, "next node") == moves {
			t.Errorf("moves %t: %+v", moves, result)
		}
	}
}

func TestAStuckPodGivesUpRoomThatTheMemberCouldUse(t *testing.T) {
	inPool := func(pool string) *corev1.Node {
		node := inZoneA(t).Node
		node.Labels["pool"] = pool
		return node
	}
	for name, c := range map[string]struct {
		member func(*Facts)
		node   *corev1.Node
		want   State
	}{
		"a node that the member selects": {isPending, inPool("blue"), Failed},
		"a node that cannot be read":     {isPending, nil, Failed},
		"a node of another pool":         {isPending, inPool("green"), Stuck},
		"the member has a node":          {unchanged, inPool("blue"), Stuck},
	} {
		f := inZoneA(t)
		c.member(&f)
		pods := podWith(t, "any", statuses(creating, `{waiting: {reason: ImagePullBackOff}}`))
		result := Judge(Evidence{Job: jobOf(f), Pods: pods, Member: f.Pod, Node: c.node})
		if result.State != c.want || !result.Flaw || result.Final {
			t.Errorf("%s: %+v, want %s", name, result, c.want)
		}
	}
}

func TestTheControlForAMemberWithoutANodeFitsWhereTheNewTemplateDoes(t *testing.T) {
	f := inZoneA(t)
	isPending(&f)
	selectsGreen(&f)
	f.Pod.Spec.Containers[0].Resources.Requests = parse[corev1.ResourceList](t, "cpu: 64")
	f.Earlier = rollout.Trial{Stage: stageControl, Check: "start"}
	pod := &jobOf(f).Spec.Template
	sum := requestsOf(&pod.Spec)
	if got := fmt.Sprint(nodesFor(t, &pod.Spec), sum.Cpu()); got != "[green-a] 2" || !trialIn(pod).IsControl {
		t.Errorf("asks for %s, with %+v", got, trialIn(pod))
	}
}

func TestAPodThatNeverRanDoesNotVouchForItsConfigMap(t *testing.T) {
	for _, pending := range []bool{false, true} {
		f := firstFactsOf(t, `{containers: [{name: etcd, command: [etcd], envFrom: [{configMapRef: {name: settings}}]}]}`)
		f.ConfigMaps = map[string]map[string]string{"settings": {"ETCD_SNAPSHOT_COUNT": "many"}}
		if pending {
			isPending(&f)
		}
		if start := trialIn(&jobOf(f).Spec.Template).named("start"); start.HasControl == pending {
			t.Errorf("pending %t: %+v", pending, start)
		}
	}
}

func TestEtcdIsTriedAlthoughTheMemberHasNoAddress(t *testing.T) {
	f := firstFactsOf(t, `{containers: [{name: etcd, command: [etcd, "--listen-client-urls=http://$(IP):2379"],
		env: [{name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}],
		readinessProbe: {httpGet: {path: /readyz, port: 2379}}}]}`)
	isPending(&f)
	spec, notChecked := JobSpec(f)
	if checks := trialIn(&spec.Template).Checks; len(checks) != 2 {
		t.Errorf("checks %+v, and not %q", checks, notChecked)
	}
}
