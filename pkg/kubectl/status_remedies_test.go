package kubectl

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func rolledByKubernetes(set *appsv1.StatefulSet) {
	neverAdopted(set)
	*set.Spec.UpdateStrategy.RollingUpdate.Partition = 0
}

func keepsDataInPod(set *appsv1.StatefulSet) {
	source := corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
	set.Spec.VolumeClaimTemplates, set.Spec.Template.Spec.Volumes = nil, []corev1.Volume{{Name: "data", VolumeSource: source}}
}

func removesMemberAtStop(set *appsv1.StatefulSet) { leavesAtStop(&set.Spec.Template.Spec) }

func TestStatusAdvisesOnMissingNodesBeforeTheCrashOfALonePod(t *testing.T) {
	unplaced := func(p *corev1.Pod) {
		condition := corev1.PodCondition{Type: corev1.PodScheduled, Status: corev1.ConditionFalse}
		p.Spec.NodeName, p.Status = "", corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{condition}}
	}
	c := newTestCluster(newStatefulSet(markConverged), newPod(0, oldRevision, crashing(1, "too few peers")),
		newPod(1, oldRevision, unplaced), newPod(2, oldRevision, unplaced))
	clear(c.members)
	c.statusSays(t, "Add a node", "Remove the cause")
}

func TestStatusLeadsPastALowerPodThatHoldsTheQuorumBack(t *testing.T) {
	withHole := func(change func(*appsv1.StatefulSet)) *testCluster {
		c := newTestCluster(newStatefulSet(change), newPod(0, oldRevision, crashing(2, "panic: invalid database")), newPod(2, oldRevision))
		clear(c.members[:2])
		c.members[2].Leader, c.members[2].Read = 0, snapshot.No
		return c
	}
	withHole(markConverged).statusSays(t, "waits until etcd-0 is Ready", "cascade=orphan")
	withHole(rolledByKubernetes).statusSays(t, "#recreate-the-statefulset", "cascade=orphan")
	withHole(keepsDataInPod).statusSays(t, "Too few members have their data", "Parallel")
}

func TestStatusShowsWhatMayLieBehindAFailedProbe(t *testing.T) {
	unready := func(p *corev1.Pod) { p.Status.Conditions[0].Status = corev1.ConditionFalse }
	c := clusterThatLogs([]string{`{"level":"warn","msg":"slow fdatasync"}`}, 1, unready)
	c.members = newTestCluster().members
	c.members[0].Read = snapshot.No
	c.kubeletReports(t, 1, "Unhealthy", "Readiness probe failed: timed out")
	c.statusSays(t, "slow fdatasync", "replace-member")
	c.members[2].Peers = peers(4)
	c.statusSays(t, "etcd-3 is in etcd's member list", "replace-member")
}

func TestStatusQuotesWhyAClaimIsRefused(t *testing.T) {
	c := newTestCluster(newStatefulSet(markConverged))
	clear(c.members)
	c.kubeletReports(t, 1, "FailedCreate", `create Pod etcd-0 failed error: PersistentVolumeClaim "data-etcd-0" is invalid`)
	c.statusSays(t, `"data-etcd-0" is invalid`, "replace-member")
}

func TestStatusSaysWhatKeepsACorrectedTemplateFromAPod(t *testing.T) {
	corrected := func(down int, log string, changes ...func(*appsv1.StatefulSet)) *testCluster {
		c := clusterThatLogs(nil, down, crashing(1, log))
		c.updateStatefulSet(t, newStatefulSet(append(changes, changeTemplate)...))
		return c
	}
	corrected(1, "bad flag", neverAdopted).statusSays(t, "Because of the partition", "delete pod")
	corrected(1, "bad flag", rolledByKubernetes, removesMemberAtStop).statusSays(t, "does not get the new template: ", "delete pod")
	corrected(1, "panic: open /data: permission denied", rolledByKubernetes).statusSays(t, "access to that path", "do not delete")
	corrected(1, "panic: open /data: permission denied", rolledByKubernetes).statusSays(t, "delete pod etcd-0", "do not delete")
	corrected(3, "bad flag", markConverged, removesMemberAtStop).statusSays(t, "does not get the new template: ", "delete pod")
}

func TestStatusSaysWhyAnEditedPodMustStay(t *testing.T) {
	c := clusterThatLogs(nil, 1, func(p *corev1.Pod) {
		crashing(1, "bad flag")(p)
		p.Spec.Containers[0].Image = "registry.example/other/etcd:v3.6.16"
	})
	c.updateStatefulSet(t, newStatefulSet(markConverged, removesMemberAtStop))
	c.statusSays(t, "Do not restart it: preStop", "delete pod")
}

func TestStatusAsksForNoMemoryThatTheTemplateHas(t *testing.T) {
	raised := func(set *appsv1.StatefulSet) {
		set.Spec.Template.Spec.Containers[0].Resources.Limits = corev1.ResourceList{"memory": resource.MustParse("1Gi")}
	}
	killed := func(p *corev1.Pod) {
		p.Status.ContainerStatuses[0].LastTerminationState.Terminated.Reason = "OOMKilled"
	}
	c := newTestCluster(newStatefulSet(markConverged, changeTemplate, raised), revision(oldRevision, 1), revision(newRevision, 2, raised),
		newPod(0, oldRevision, crashing(137, ""), killed), newPod(1, oldRevision), newPod(2, oldRevision))
	clear(c.members[:1])
	c.statusSays(t, "has another limit", "Give the container")
}

func TestStatusKeepsKubernetesFromRollingOutItsAdvice(t *testing.T) {
	c := clusterThatLogs(nil, 1, crashing(137, ""))
	c.kubeletReports(t, 1, "Killing", "Container etcd failed liveness probe, will be restarted")
	c.updateStatefulSet(t, newStatefulSet(rolledByKubernetes))
	c.statusSays(t, "First set the update strategy OnDelete", "save a snapshot")

	c = newTestCluster(withPods(newStatefulSet(rolledByKubernetes, keepsDataInPod), oldRevision)...)
	c.statusSays(t, "save a snapshot before you restart", "delete pod")
}

func TestReplaceMemberSendsNoSoundMemberToAnOldSnapshot(t *testing.T) {
	two := func(s *appsv1.StatefulSet) { *s.Spec.Replicas, s.Status.Replicas = 2, 2 }
	c := newTestCluster(newStatefulSet(markConverged, two), newPod(0, oldRevision), newPod(1, oldRevision, crashing(1, "bad flag")))
	c.members = make([]snapshot.Member, 2)
	if code, text := c.run(t, strings.Fields(replaceSecond)...); code != 2 || !strings.Contains(text, "Keep a member") {
		t.Errorf("exit code %d: %s", code, text)
	}
}

func TestReplaceMemberAdvisesNoVoteForASilentLearner(t *testing.T) {
	inWorld(t, 5, nil, func(w *dataWorld) {
		w.places[1].disk, w.places[4].stranded, w.list[4].Learner = disk{}, true, true
		w.expects(replaceSecond, 2, "is a learner", "etcdctl member remove")
	})
}
