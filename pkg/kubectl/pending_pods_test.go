package kubectl

import (
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// These tests are about a pod that is missing, has no node, or has not started its containers.

const (
	noNodeFits = "0/6 nodes are available: 1 Insufficient memory, 2 node(s) didn't match Pod's node affinity/selector, " +
		"3 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }."
	aboutPreemption = " preemption: 0/6 nodes are available: 6 Preemption is not helpful for scheduling."
)

// asksForTheNewPool also takes the pod's node away.
func asksForTheNewPool(p *corev1.Pod) {
	p.Spec.NodeName, p.Spec.NodeSelector = "", map[string]string{"pool": "new"}
	p.Spec.Containers[0].Resources.Requests = corev1.ResourceList{"cpu": resource.MustParse("500m"), "memory": resource.MustParse("8Gi")}
	p.Status = corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{
		{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: "Unschedulable", Message: noNodeFits + aboutPreemption},
	}}
}

func inZone(zone string) *corev1.NodeSelector {
	rule := corev1.NodeSelectorRequirement{Key: corev1.LabelTopologyZone, Operator: corev1.NodeSelectorOpIn, Values: []string{zone}}
	return &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{rule}}}}
}

// volumeInZone also has a node of the old pool in that zone.
func volumeInZone(pod, zone string) []runtime.Object {
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "data-" + pod}}
	volume := &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "pv-" + pod}}
	claim.Spec.VolumeName, volume.Spec.NodeAffinity = volume.Name, &corev1.VolumeNodeAffinity{Required: inZone(zone)}
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "in-" + zone, Labels: map[string]string{corev1.LabelTopologyZone: zone}}}
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
	return []runtime.Object{claim, volume, node}
}

// eventFrom is a Warning, unless its reason names a success. The fake client returns it for every object.
func eventFrom(source string, secondsAgo int, reason, message string) *corev1.Event {
	kind := corev1.EventTypeWarning
	if strings.HasPrefix(reason, "Successful") {
		kind = corev1.EventTypeNormal
	}
	return &corev1.Event{
		ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: fmt.Sprint(reason, secondsAgo)}, Source: corev1.EventSource{Component: source},
		Type: kind, Reason: reason, Message: message, Count: 1, LastTimestamp: metav1.NewTime(noon.Add(-time.Duration(secondsAgo) * time.Second)),
	}
}

func wantOnce(t *testing.T, out string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if n := strings.Count(out, text); n != 1 {
			t.Errorf("%q appears %d times:\n%s", text, n, out)
		}
	}
}

func TestAPodWithoutANodeShowsWhatItAsksForAndTheSchedulersWordsOnce(t *testing.T) {
	c := haltedAtFirstPod(func(*appsv1.StatefulSet) {}, mountsItsClaim, func(p *corev1.Pod) { mountsItsClaim(p); asksForTheNewPool(p) })
	c.members[2] = snapshot.Member{Problem: snapshot.Unreachable}
	c.add(t, volumeInZone("etcd-2", "east-1b")...)
	c.add(t, eventFrom("default-scheduler", 5, "FailedScheduling", noNodeFits+aboutPreemption),
		eventFrom("karpenter", 6, "FailedScheduling", "incompatible with nodepool new"))
	for _, out := range []string{outputOf(t, c, "status", "etcd"), outputOf(t, c, "wait", "etcd")} {
		wantOnce(t, out, "cpu 500m, memory 8Gi", "pool=new", "east-1b", "Insufficient memory", "control-plane", "incompatible with nodepool")
	}
	if out := outputOf(t, c, "status", "etcd"); !golden.Matches(t, "", out) {
		t.Error(out)
	}
}

func TestEachPodWithoutANodeShowsItsOwnZone(t *testing.T) {
	c := newTestCluster(newStatefulSet(markConverged), newPod(0, oldRevision),
		newPod(1, oldRevision, mountsItsClaim, asksForTheNewPool), newPod(2, oldRevision, mountsItsClaim, asksForTheNewPool))
	clear(c.members[1:])
	c.add(t, append(volumeInZone("etcd-1", "zone-1"), volumeInZone("etcd-2", "zone-2")...)...)
	wantOnce(t, outputOf(t, c, "status", "etcd"), "zone-1", "zone-2", "pool=new")
}

func TestARehearsalWithoutANodeShowsTheZoneOfTheMembersVolume(t *testing.T) {
	const job = "etcd-rehearsal-1"
	rehearsing := func(set *appsv1.StatefulSet) {
		changeTemplate(set)
		set.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + newRevision + `","started":"2026-11-30T11:54:00Z",` +
			`"jobs":{"noNode":true,"current":{"kind":"rehearsal","name":"` + job + `","target":"` + newRevision + `","index":2,"seen":true}}}`
	}
	pod := newPod(0, "", asksForTheNewPool, func(p *corev1.Pod) {
		p.ObjectMeta = metav1.ObjectMeta{Namespace: "db", Name: job + "-x7", Labels: map[string]string{batchv1.JobNameLabel: job}}
		p.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: inZone("east-1b")}}
	})
	for name, report := range map[string]func(*appsv1.StatefulSet){
		"waiting": reportedAs(rollout.PhaseRolling, rollout.ReasonRehearsing, "the rehearsal for etcd-2 runs as Job "+job+": "+noNodeFits),
		"blocked": reportedAs(rollout.PhaseBlocked, rollout.ReasonRehearsalFailed, "the rehearsal for etcd-2 does not pass: "+noNodeFits),
	} {
		c := newTestCluster(append(withPods(newStatefulSet(rehearsing, report), oldRevision), pod)...)
		c.add(t, installationIn("db")...)
		out := outputOf(t, c, "status", "etcd")
		if !golden.Matches(t, name, out) {
			t.Error(out)
		}
		wantOnce(t, out, "east-1b", "pool=new", "memory 8Gi", "Insufficient memory")
		waited := outputOf(t, c, "wait", "etcd", "--timeout=0")
		wantOnce(t, waited, "east-1b", "Insufficient memory")
		if name == "waiting" {
			wantOnce(t, waited, "correct the template")
		}
	}
}

func TestAMissingPodShowsTheControllersLatestWarningUnlessASuccessHasFollowed(t *testing.T) {
	const controller = "statefulset-controller"
	// The claim template has a new name, and Kubernetes tries to give the new claim to a running pod.
	failedUpdate := eventFrom(controller, 20, "FailedUpdate", `Update Pod etcd-0 in StatefulSet etcd failed error: Pod "etcd-0" is invalid: `+
		"spec: Forbidden: pod updates may not change fields other than `spec.containers[*].image`\n"+strings.Repeat("+ a line of the diff,\n", 99))
	failedCreate := eventFrom(controller, 30, "FailedCreate", "Create Pod etcd-2 in StatefulSet etcd failed error: exceeded quota")
	created := func(pod string) *corev1.Event {
		return eventFrom(controller, 10, "SuccessfulCreate", "Create Pod "+pod+" in StatefulSet etcd successful")
	}
	for name, test := range map[string]struct {
		history []runtime.Object
		want    string
	}{
		"about another pod": {
			[]runtime.Object{failedCreate, failedUpdate},
			`: FailedUpdate of etcd-0: Pod "etcd-0" is invalid: spec: Forbidden: pod updates may not change fields`,
		},
		"old": {
			[]runtime.Object{eventFrom(controller, 3300, "FailedCreate", failedCreate.Message)}, ": FailedCreate, 55m00s ago: exceeded quota",
		},
		"behind one that is over":        {[]runtime.Object{failedCreate, failedUpdate, created("etcd-0")}, ": FailedCreate: exceeded quota"},
		"followed by a success":          {[]runtime.Object{failedUpdate, created("etcd-1")}, ""},
		"followed by this pod's success": {[]runtime.Object{failedCreate, created("etcd-2")}, ""},
		"the quota had room for another": {[]runtime.Object{failedCreate, created("etcd-1")}, ": FailedCreate: exceeded quota"},
		"of another program":             {[]runtime.Object{eventFrom("kyverno-scan", 5, "PolicyViolation", "no team label")}, ""},
	} {
		c := newTestCluster(append(test.history, newStatefulSet(markConverged), newPod(0, oldRevision), newPod(1, oldRevision))...)
		if out := outputOf(t, c, "status", "etcd"); !strings.Contains(out, "etcd-2 does not exist"+test.want+"\n") {
			t.Errorf("%s:\n%s", name, out)
		}
	}
}

// beingSetUp has got its node ten seconds ago.
func beingSetUp(p *corev1.Pod) {
	p.CreationTimestamp = metav1.NewTime(noon.Add(-20 * time.Second))
	p.Status = corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{
		{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(noon.Add(-10 * time.Second))},
	}}
}

func TestARepeatingWarningOfANewPodShowsAtOnce(t *testing.T) {
	const words = `secret "certs" not found`
	for name, test := range map[string]struct {
		count               int32
		hasProgress, isTold bool
	}{
		"repeated": {count: 3, isTold: true}, "single": {count: 1}, "over": {count: 3, hasProgress: true},
	} {
		warning := eventFrom("kubelet", 4, "FailedMount", words)
		warning.Count = test.count
		c := newTestCluster(newStatefulSet(rolling(replaceStep)), newPod(0, oldRevision), newPod(1, oldRevision),
			newPod(2, newRevision, beingSetUp), warning, eventFrom("karpenter", 15, "FailedScheduling", "no instance type fits"))
		c.add(t, installationIn("db")...)
		c.members[0].Leader, c.members[1].Leader, c.members[2] = memberID(0), memberID(0), snapshot.Member{Problem: snapshot.Unreachable}
		if test.hasProgress {
			c.add(t, eventFrom("attachdetach-controller", 2, "SuccessfulAttachVolume", "attached"))
		}
		status := outputOf(t, c, "status", "etcd")
		if strings.Contains(status, words) != test.isTold || strings.Contains(status, "no action needed") == test.isTold {
			t.Errorf("%s:\n%s", name, status)
		}
		if strings.Contains(status, "no instance type") {
			t.Errorf("%s: an Event from before the pod had its node:\n%s", name, status)
		}
		outputOf(t, c, "wait", "etcd", "--timeout=200ms")
		if log := c.errOut.String(); strings.Contains(log, words) != test.isTold {
			t.Errorf("%s:\n%s", name, log)
		}
	}
}

func TestANodeIsUncordonedOnlyIfTheOwnTemplateOfItsPodIsKnownToBeGood(t *testing.T) {
	refused := withArguments("--force-new-cluster")
	onDelete := func(s *appsv1.StatefulSet) {
		s.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType}
	}
	applied := newStatefulSet(markConverged, changeTemplate, refused)
	for name, test := range map[string]struct {
		set                        *appsv1.StatefulSet
		revision, wanted, unwanted string
	}{
		"it is refused":            {applied, newRevision, "rollout undo statefulset etcd -n db --to-revision=1", "kubectl uncordon"},
		"it was reverted":          {newStatefulSet(markConverged), newRevision, "delete pod etcd-2", "kubectl uncordon"},
		"reverted, under OnDelete": {newStatefulSet(markConverged, onDelete), newRevision, "delete pod etcd-2", "kubectl uncordon"},
		"the others run it":        {applied, oldRevision, "kubectl uncordon in-n2", "cordoned for now"},
	} {
		t.Run(name, func(t *testing.T) {
			objects := volumeInZone("etcd-2", "n2")
			objects[1].(*corev1.PersistentVolume).Spec.NodeAffinity.Required.NodeSelectorTerms[0].MatchExpressions[0].Key = corev1.LabelHostname
			node := objects[2].(*corev1.Node)
			node.Labels, node.Spec.Unschedulable = map[string]string{corev1.LabelHostname: "n2"}, true
			waiting := newPod(2, test.revision, mountsItsClaim, asksForTheNewPool)
			waiting.Spec.NodeSelector = nil
			c := newTestCluster(append(objects, test.set, revision(oldRevision, 1), revision(newRevision, 2, refused),
				newPod(0, oldRevision, mountsItsClaim), newPod(1, oldRevision, mountsItsClaim), waiting)...)
			c.add(t, installationIn("db")...)
			c.members[0].Leader, c.members[1].Leader, c.members[2] = memberID(0), memberID(0), givesNoAnswer
			functionChecks(t, c, 3)
			c.statusSays(t, test.wanted, test.unwanted)
		})
	}
}
