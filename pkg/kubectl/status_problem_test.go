package kubectl

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// A statusCase is a cluster without an installation, in which only the last pod is special.
type statusCase struct {
	set *appsv1.StatefulSet
	// down is etcd-2 if its member does not answer.
	down    *corev1.Pod
	prepare func(*testCluster)
	// once must appear exactly once in the text, and never in no format.
	once, never []string
}

func checkStatusCases(t *testing.T, cases map[string]statusCase) {
	t.Helper()
	for name, test := range cases {
		last := test.down
		if last == nil {
			last = newPod(2, oldRevision)
		}
		c := newTestCluster(test.set, newPod(0, oldRevision), newPod(1, oldRevision), last, configMap("cooldownSecond: 1"))
		c.add(t, installationIn("db")...)
		if test.down != nil {
			c.members[0].Leader, c.members[1].Leader = memberID(0), memberID(0)
			c.members[2] = snapshot.Member{Problem: snapshot.Unreachable, Detail: "connection refused"}
		}
		if test.prepare != nil {
			test.prepare(c)
		}
		code, failure := c.run(t, "status", "etcd")
		text := c.out.String()
		if code != 0 || !golden.Matches(t, name, text) {
			t.Errorf("%s: exit code %d: %s", name, code, failure)
		}
		for _, words := range test.once {
			if n := strings.Count(text, words); n != 1 {
				t.Errorf("%s: %q appears %d times:\n%s", name, words, n, text)
			}
		}
		c.run(t, "status", "etcd", "-o", "json")
		for _, words := range test.never {
			if strings.Contains(c.out.String(), words) {
				t.Errorf("%s: %q appears:\n%s", name, words, text)
			}
		}
	}
}

func leftToKubernetes(set *appsv1.StatefulSet) {
	set.Labels, set.Spec.UpdateStrategy.RollingUpdate.Partition = nil, new(int32(0))
}

func TestStatusNeedsNoAdoption(t *testing.T) {
	ofOperator := func(set *appsv1.StatefulSet) {
		set.OwnerReferences = []metav1.OwnerReference{{APIVersion: "druid.gardener.cloud/v1alpha1", Kind: "Etcd", Name: "main"}}
	}
	ofRedis := func(set *appsv1.StatefulSet) {
		set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "redis", Image: "redis:7"}}
	}
	removed := newPod(2, oldRevision, crashing(0, "the member has been permanently removed from the cluster"))
	unlisted := func(c *testCluster) { c.members[0].Peers, c.members[1].Peers = peers(2), peers(2) }
	outOfMemory := newPod(2, oldRevision, crashing(137, ""))
	outOfMemory.Status.ContainerStatuses[0].LastTerminationState.Terminated.Reason = "OOMKilled"
	needAdoption := []string{"adopt", "etcdroll pause", "etcdroll resume", "etcdroll disarm", "etcdroll doctor"}
	plain := newStatefulSet(leftToKubernetes)
	checkStatusCases(t, map[string]statusCase{
		"healthy": {set: plain, once: []string{"all members up", "adopt"}, never: []string{"problem", "what to do"}},
		"a preStop hook has removed the member": {
			set: plain, down: removed, prepare: unlisted, once: []string{"problem:", "what to do"}, never: needAdoption,
		},
		"the same under an operator": {
			set: newStatefulSet(leftToKubernetes, ofOperator), down: removed, prepare: unlisted,
			once:  []string{"kubectl describe etcd.druid.gardener.cloud main -n db"},
			never: []string{"adopt", "replace-member", "kubectl patch", "kubectl set"},
		},
		"healthy under an operator": {set: newStatefulSet(leftToKubernetes, ofOperator), once: []string{"Etcd main"}, never: needAdoption},
		"stuck after a revert": {
			set: plain, down: newPod(2, newRevision, imageMissing), once: []string{"kubectl -n db delete pod etcd-2"}, never: needAdoption,
		},
		"out of memory": {set: plain, down: outOfMemory, once: []string{"strategy OnDelete"}, never: needAdoption},
		"out of space": {
			set: plain, prepare: func(c *testCluster) { c.alarms = []snapshot.Alarm{{Kind: snapshot.AlarmNoSpace, Text: "NOSPACE"}} },
			once: []string{"#etcd-is-out-of-space"}, never: needAdoption,
		},
		"in a rolling update": {
			set: newStatefulSet(leftToKubernetes, changeTemplate), down: newPod(2, newRevision, justReady),
			once: []string{"Kubernetes replaces etcd-2"}, never: []string{"what to do"},
		},
		"with the halt of an earlier adoption": {set: newStatefulSet(markHalted, leftToKubernetes), never: []string{"resume", "halted"}},
		"another program":                      {set: newStatefulSet(leftToKubernetes, ofRedis), down: outOfMemory, never: []string{"adopt", "writes work"}},
	})
}

func reportedAs(phase rollout.Phase, reason rollout.Reason, message string) func(*appsv1.StatefulSet) {
	return func(set *appsv1.StatefulSet) {
		set.Annotations[keys.AnnotationPhase], set.Annotations[keys.AnnotationReason] = string(phase), string(reason)
		set.Annotations[keys.AnnotationMessage] = message
	}
}

func TestStatusSaysEachThingOnce(t *testing.T) {
	const undone = `{"kind":"currentRevision","value":"etcd-gone","times":5,"at":"2026-01-01T00:00:00Z"}`
	const resume = "kubectl etcdroll resume etcd -n db"
	paused := func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationPaused] = "true" }
	hookFailed := reportedAs(rollout.PhaseHalted, rollout.ReasonHookFailed, "hooks.before has failed; to see its log, run: kubectl -n db logs job/snap")
	listsOldPods := func(c *testCluster) {
		c.client.PrependReactor("list", "pods", func(clienttesting.Action) (bool, runtime.Object, error) {
			return true, &corev1.PodList{Items: []corev1.Pod{*newPod(0, oldRevision), *newPod(1, oldRevision), *newPod(2, oldRevision)}}, nil
		})
	}
	checkStatusCases(t, map[string]statusCase{
		"a failed hook":      {set: newStatefulSet(markHalted, hookFailed), once: []string{resume, "logs job/snap"}},
		"a halt and a pause": {set: newStatefulSet(markHalted, paused), down: newPod(2, newRevision, imageMissing), once: []string{resume}},
		"a pause": {
			set:  newStatefulSet(changeTemplate, paused, reportedAs(rollout.PhasePaused, rollout.ReasonPaused, "paused; to continue, run: "+resume)),
			once: []string{resume}, never: []string{"problem"},
		},
		"a write that is undone": {set: newStatefulSet(rolling(`null,"repeats":[` + undone + `]`)), once: []string{"warning:"}},
		"an eviction": {
			set:   newStatefulSet(markConverged),
			down:  newPod(2, oldRevision, func(p *corev1.Pod) { p.DeletionTimestamp = &metav1.Time{Time: noon} }),
			never: []string{"not healthy", "what to do"},
		},
		"a wrong setting": {
			set:  newStatefulSet(markConverged, withConfigMap),
			once: []string{"ConfigInvalid", "kubectl edit configmap roll -n db"}, never: []string{"permissions"},
		},
		"a planned restart": {
			set: newStatefulSet(rolling(replaceStep)), down: newPod(2, newRevision, justReady),
			once: []string{"no action needed"}, never: []string{"problem", "what to do", "kubectl"},
		},
		"a pod that is replaced between two requests": {
			set: newStatefulSet(markHalted), down: newPod(2, newRevision, imageMissing), prepare: listsOldPods, once: []string{"ErrImagePull"},
		},
	})
}

func TestStatusSaysWhichTemplateADeletedPodGets(t *testing.T) {
	onDelete := func(set *appsv1.StatefulSet) {
		set.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: "OnDelete"}
	}
	promoted := func(set *appsv1.StatefulSet) { set.Status.CurrentRevision = newRevision }
	staged := func(set *appsv1.StatefulSet) { set.Spec.UpdateStrategy.RollingUpdate.Partition = new(int32(2)) }
	blocked := reportedAs(rollout.PhaseBlocked, rollout.ReasonRehearsalFailed, "etcd did not start")
	old, latest := []string{"deleted pod gets: the old template"}, []string{"deleted pod gets: the latest template"}
	checkStatusCases(t, map[string]statusCase{
		"locked":              {set: newStatefulSet(changeTemplate, blocked), once: old},
		"OnDelete":            {set: newStatefulSet(changeTemplate, blocked, onDelete), once: latest},
		"locked and promoted": {set: newStatefulSet(changeTemplate, blocked, promoted), once: latest},
		"a lower partition":   {set: newStatefulSet(changeTemplate, leftToKubernetes, staged), once: []string{"from etcd-2 up"}},
		"nothing held back":   {set: newStatefulSet(markConverged), never: []string{"deleted"}},
	})
}

func TestAHealthyRolloutSaysWhatADeletedPodGetsOnlyOnRequest(t *testing.T) {
	c := newTestCluster(withPods(newStatefulSet(rolling("null")), oldRevision)...)
	c.add(t, installationIn("db")...)
	for line, says := range map[string]bool{"status etcd": false, "status etcd -o wide": true, "status etcd -o json": true} {
		if out := outputOf(t, c, strings.Fields(line)...); strings.Contains(out, "the old template") != says {
			t.Errorf("%s:\n%s", line, out)
		}
	}
}

func TestStatusClaimsNoMoreThanItHasSeen(t *testing.T) {
	withoutNode := func(p *corev1.Pod) {
		noRoom := corev1.PodCondition{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: "Unschedulable", Message: "no room"}
		p.Spec.NodeName, p.Status = "", corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{noRoom}}
	}
	forming := reportedAs(rollout.PhaseBlocked, rollout.ReasonForming, "PodsReady: etcd-2 is not Ready")
	checkStatusCases(t, map[string]statusCase{
		"a drain without room": {
			set:  newStatefulSet(rolling("null"), forming, func(set *appsv1.StatefulSet) { set.Status.UpdateRevision = oldRevision }),
			down: newPod(2, oldRevision, withoutNode), once: []string{"db/etcd is not healthy", "no room"},
		},
		"a new pod without a node": {
			set: newStatefulSet(markHalted), down: newPod(2, newRevision, withoutNode), once: []string{"1 of 3 pods updated (1 not Ready)"},
		},
		"a read that has timed out": {
			set: newStatefulSet(markHalted), down: newPod(2, newRevision, imageMissing),
			prepare: func(c *testCluster) { c.members[1].Read = snapshot.No },
			once:    []string{"writes work"}, never: []string{"with 1 of 3"},
		},
	})
}

func TestStatusSaysNoActionNeededOnlyWhileAllGoesAsPlanned(t *testing.T) {
	const calm = "no action needed"
	says, silent := func(why string) []string { return []string{calm + ": " + why} }, []string{calm}
	evictedAt := func(at string) *appsv1.StatefulSet {
		set := newStatefulSet(markConverged)
		set.Annotations[keys.AnnotationRollout] = strings.Replace(set.Annotations[keys.AnnotationRollout], `"done":true`,
			`"started":"`+at+`","eviction":{"index":2,"podUID":"uid-2","allowed":"a","at":"`+at+`"}`, 1)
		return set
	}
	stopsBy := func(at time.Time) *corev1.Pod {
		return newPod(2, oldRevision, func(p *corev1.Pod) { p.DeletionTimestamp = &metav1.Time{Time: at} })
	}
	windowOpens := func(at string) *appsv1.StatefulSet {
		waits := reportedAs(rollout.PhasePending, rollout.ReasonWaitingForWindow, "etcd-2 is next")
		return newStatefulSet(rolling(`null,"waitsUntil":"`+at+`"`), waits)
	}
	rehearsing := newStatefulSet(rolling("null"), reportedAs(rollout.PhaseRolling, rollout.ReasonRehearsing, "the rehearsal runs"))
	replacing, overdue := newStatefulSet(rolling(replaceStep)), newStatefulSet(rolling(replaceStep))
	overdue.Annotations[keys.AnnotationRollout] = strings.ReplaceAll(overdue.Annotations[keys.AnnotationRollout], "T11:", "T10:")
	evicting := evictedAt("2026-11-30T11:59:55Z")
	secondIsSilent := func(c *testCluster) { c.members[1] = snapshot.Member{Problem: snapshot.Unreachable} }
	checkStatusCases(t, map[string]statusCase{
		"a restart":                  {set: replacing, down: stopsBy(noon), once: says("this restart is planned")},
		"a restart that is overdue":  {set: overdue, down: stopsBy(noon.Add(-time.Hour)), never: silent},
		"a restart that fails":       {set: replacing, down: newPod(2, newRevision, imageMissing), never: silent},
		"a restart beside a fault":   {set: replacing, down: stopsBy(noon), prepare: secondIsSilent, never: silent},
		"a rehearsal":                {set: rehearsing, once: says("this is a normal part")},
		"a rehearsal beside a fault": {set: rehearsing, prepare: secondIsSilent, never: silent},
		"a window":                   {set: windowOpens("2026-11-30T22:00:00Z"), once: says("the rollout continues")},
		"a window that was missed":   {set: windowOpens("2026-11-30T11:00:00Z"), never: silent},
		"an eviction that begins":    {set: evicting, once: says("this is no rollout")},
		"an eviction that hangs":     {set: evictedAt("2026-11-30T11:00:00Z"), down: stopsBy(noon.Add(-time.Hour)), never: silent},
		"an eviction": {
			set: evicting, down: stopsBy(noon),
			once: append(says("etcdroll has allowed"), "db/etcd  Evicting"), never: []string{"pods updated", "leader moves"},
		},
	})
}
