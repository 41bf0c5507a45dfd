package kubectl

import (
	"context"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// These tests are about the commands that delete a pod, in each output that can have one.

// functionChecks lets the real observer and roll.Next check every ten seconds, and stores what they write.
func functionChecks(t *testing.T, c *testCluster, checks int) {
	t.Helper()
	start := noon
	t.Cleanup(func() { noon = start })
	cluster, _ := c.cli().Connect()
	for range checks {
		noon = noon.Add(10 * time.Second)
		_, d, err := cluster.Observer(cluster.API).Decide(t.Context(), events.Target{Namespace: "db", Name: "etcd"}, roll.Intent{})
		if err != nil {
			t.Fatal(err)
		}
		if d.Write == nil {
			continue
		}
		set := c.getStatefulSet(t)
		all, _ := patch.AnnotationsFor(d.Write)
		for key, value := range all {
			if delete(set.Annotations, key); value != nil {
				set.Annotations[key] = value.(string)
			}
		}
		c.updateStatefulSet(t, set)
	}
}

func outputOf(t *testing.T, c *testCluster, args ...string) string {
	t.Helper()
	c.out.Reset()
	c.errOut.Reset()
	_, failure := c.run(t, args...)
	return c.out.String() + c.errOut.String() + failure
}

func everyOutput(t *testing.T, c *testCluster) (all string) {
	t.Helper()
	for _, command := range []string{
		"status etcd", "status etcd -o wide", "status etcd -o json", "status", "status -o wide", "status -o json",
		"plan etcd", "plan etcd -o wide", "plan etcd -o json", "wait etcd --timeout=0", "history etcd", "history etcd -o json",
	} {
		all += "$ " + command + "\n" + outputOf(t, c, strings.Fields(command)...) + "\n"
	}
	return all
}

func storedMessage(t *testing.T, c *testCluster) string {
	return c.getStatefulSet(t).Annotations[keys.AnnotationMessage]
}

var givesNoAnswer = snapshot.Member{Problem: snapshot.TimedOut, Detail: "no answer"}

// Only the function cannot reach etcd-1. Then etcd-0 crashes, before the function's next check.
// Case SS-50 in test/checks/cases.
func TestAStoredCommandIsJudgedAgain(t *testing.T) {
	c := newTestCluster(withPods(newStatefulSet(markConverged, changeTemplate), oldRevision)...)
	healthy := c.members[1]
	c.members[1] = givesNoAnswer
	functionChecks(t, c, 12)
	if out := outputOf(t, c, "status", "etcd"); !strings.Contains(out, "delete pod etcd-1") {
		t.Fatalf("control: %s", out)
	}
	c.members[1] = healthy
	if out := everyOutput(t, c); strings.Contains(out, "delete pod etcd-1") {
		t.Errorf("offers to delete a member that the command itself sees serving:\n%s", out)
	}
	c.updatePod(t, newPod(0, oldRevision, crashing(1, "panic: odd")))
	c.members[0], c.members[1] = snapshot.Member{Problem: snapshot.Unreachable}, givesNoAnswer
	if out := everyOutput(t, c); strings.Contains(out, "delete pod etcd-1") {
		t.Errorf("offers to delete a member whose vote the last other one needs:\n%s", out)
	}
}

// The owner has reverted a template that crashes, and the function may not delete pods.
func TestAHaltThatAsksForADeletionShowsItWithoutARisk(t *testing.T) {
	c := newTestCluster(newStatefulSet(markConverged),
		newPod(0, oldRevision), newPod(1, oldRevision), newPod(2, newRevision, crashing(1, "panic: odd")))
	c.members[2] = snapshot.Member{Problem: snapshot.Unreachable}
	c.members[0].Leader, c.members[1].Leader = memberID(0), memberID(0)
	functionChecks(t, c, 3)
	wantOutput(t, "status-delete-needed", outputOf(t, c, "status", "etcd"))
}

func mountsItsClaim(p *corev1.Pod) {
	p.Spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: corev1.VolumeSource{
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data-" + p.Name}}}}
}

// deletedClaim returns the claim of the pod, which is Terminating, and its volume.
func deletedClaim(pod string, policy corev1.PersistentVolumeReclaimPolicy) []runtime.Object {
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "data-" + pod,
		DeletionTimestamp: &metav1.Time{Time: noon}, Finalizers: []string{"kubernetes.io/pvc-protection"}}}
	volume := &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "pv-" + pod}}
	claim.Spec.VolumeName, volume.Spec.PersistentVolumeReclaimPolicy = volume.Name, policy
	return []runtime.Object{claim, volume}
}

// The claims were deleted by mistake. Later all members run out of memory, and the owner raises the limit.
// Case SS-50 in test/checks/cases.
func TestNoCommandDeletesAPodBeforeTheVolumeOfItsDeletedClaimIsRetained(t *testing.T) {
	for _, policy := range []corev1.PersistentVolumeReclaimPolicy{"Delete", "Retain"} {
		objects := []runtime.Object{newStatefulSet(markConverged, changeTemplate)}
		for i := range 3 {
			pod := newPod(i, oldRevision, mountsItsClaim, crashing(1, "fatal error: out of memory"))
			objects = append(append(objects, pod), deletedClaim(pod.Name, policy)...)
		}
		c := newTestCluster(objects...)
		for i := range c.members {
			c.members[i] = snapshot.Member{Problem: snapshot.Unreachable}
		}
		functionChecks(t, c, 12)
		if message := storedMessage(t, c); strings.Contains(message, "delete pod") {
			t.Errorf("the function: %s", message)
		}
		for line := range strings.Lines(everyOutput(t, c)) {
			if strings.Contains(line, "delete pod etcd") && (policy == "Delete" || !strings.Contains(line, "patch pv")) {
				t.Errorf("%s: %s", policy, line)
			}
		}
		wantOutput(t, "status-claims-"+strings.ToLower(string(policy)), outputOf(t, c, "status", "etcd"))
	}
}

// The next claim of that name would get an empty volume.
// Case SS-50 in test/checks/cases.
func TestARebindIsOfferedOnlyForAVolumeThatCanBeBound(t *testing.T) {
	size := func(text string) corev1.ResourceList { return corev1.ResourceList{"storage": resource.MustParse(text)} }
	for name, test := range map[string]struct {
		change    func(*corev1.PersistentVolumeClaim, *corev1.PersistentVolume)
		isOffered bool
	}{
		"it is still bound to the deleted claim": {func(_ *corev1.PersistentVolumeClaim, v *corev1.PersistentVolume) {
			v.Spec.ClaimRef = &corev1.ObjectReference{Namespace: "db", Name: "data-" + strings.TrimPrefix(v.Name, "pv-"), UID: "old"}
		}, true},
		"it is being deleted too": {func(_ *corev1.PersistentVolumeClaim, v *corev1.PersistentVolume) {
			v.DeletionTimestamp, v.Finalizers = &metav1.Time{Time: noon}, []string{"kubernetes.io/pv-protection"}
		}, false},
		"the claim template has grown": {func(template *corev1.PersistentVolumeClaim, v *corev1.PersistentVolume) {
			template.Spec.Resources.Requests, v.Spec.Capacity = size("20Gi"), size("8Gi")
		}, false},
		"the claim template has another access mode": {func(template *corev1.PersistentVolumeClaim, _ *corev1.PersistentVolume) {
			template.Spec.AccessModes = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOncePod}
		}, false},
	} {
		for state, changePod := range map[string]func(*corev1.Pod){"up": func(*corev1.Pod) {}, "down": crashing(1, "out of memory")} {
			set := newStatefulSet(markConverged)
			objects := []runtime.Object{set}
			for i := range 3 {
				pod := newPod(i, oldRevision, mountsItsClaim, changePod)
				both := deletedClaim(pod.Name, "Retain")
				test.change(&set.Spec.VolumeClaimTemplates[0], both[1].(*corev1.PersistentVolume))
				objects = append(append(objects, pod), both...)
			}
			c := newTestCluster(objects...)
			if state == "down" {
				clear(c.members)
			}
			out := outputOf(t, c, "status", "etcd")
			if strings.Contains(out, "delete pod") != test.isOffered || strings.Contains(out, "would not bind") == test.isOffered {
				t.Errorf("%s, and the members are %s:\n%s", name, state, out)
			}
		}
	}
}

func TestADeletedClaimIsShownBesideAnyOtherFault(t *testing.T) {
	c := newTestCluster(append(deletedClaim("etcd-0", "Retain"), newStatefulSet(markConverged),
		newPod(0, oldRevision, mountsItsClaim), newPod(1, oldRevision, crashing(1, "panic: odd")), newPod(2, oldRevision))...)
	c.members[1] = snapshot.Member{Problem: snapshot.Unreachable}
	if out := everyOutput(t, c); strings.Contains(out, "delete pod") || !strings.Contains(outputOf(t, c, "status", "etcd"), "data-etcd-0") {
		t.Error(out)
	}
}

func TestRestartEvictsNoPodWhoseClaimIsBeingDeleted(t *testing.T) {
	c := newTestCluster(append(deletedClaim("etcd-0", "Delete"), newStatefulSet(markConverged),
		newPod(0, oldRevision, mountsItsClaim), newPod(1, oldRevision), newPod(2, oldRevision))...)
	c.evict = func(_ context.Context, _ *corev1.Pod, dryRun bool) ([]string, error) {
		if !dryRun {
			t.Fatal("evicted")
		}
		return []string{keys.EvictionReviewed}, nil
	}
	if code, failure := c.run(t, "restart", "etcd", "etcd-0"); code != 1 || !strings.Contains(failure, "data-etcd-0") {
		t.Errorf("exit code %d: %s", code, failure)
	}
}

// Case SS-50 in test/checks/cases.
func TestNoOutputOffersADeletionThatRemovesTheMember(t *testing.T) {
	hook := func(c *corev1.Container) {
		c.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{
			Command: []string{"sh", "-c", "etcdctl member remove $ID; rm -rf /var/lib/etcd/data"}}}}
	}
	has := func(p *corev1.Pod) { hook(&p.Spec.Containers[0]) }
	c := newTestCluster(newStatefulSet(markConverged, changeTemplate, withEtcd(hook)),
		newPod(0, oldRevision, has), newPod(1, oldRevision, has), newPod(2, oldRevision, has))
	c.members[1] = givesNoAnswer
	functionChecks(t, c, 12)
	if out := everyOutput(t, c) + storedMessage(t, c); strings.Contains(out, "delete pod etcd-1") {
		t.Error(out)
	}
}

func TestNoOutputOffersToRestartAMemberThatDefragments(t *testing.T) {
	c := newTestCluster(withPods(newStatefulSet(markConverged, changeTemplate), oldRevision)...)
	c.members[1] = givesNoAnswer
	functionChecks(t, c, 12) // the function has offered the deletion before the metrics showed the cause
	c.members[1].Defragments = true
	if out := everyOutput(t, c); strings.Contains(out, "delete pod") {
		t.Error(out)
	}
	functionChecks(t, c, 12)
	wantOutput(t, "status-busy", outputOf(t, c, "status", "etcd"))
}

// Case SS-50 in test/checks/cases.
func TestAResumeNamesThePodThatItsClaimKeepsFromTheRollout(t *testing.T) {
	paused := func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationPaused] = "true" }
	for name, c := range map[string]struct {
		policy   corev1.PersistentVolumeReclaimPolicy
		revision string
		isNamed  bool
	}{
		"the volume would go":       {"Delete", oldRevision, true},
		"the volume is retained":    {"Retain", oldRevision, true},
		"the rollout skips the pod": {"Delete", newRevision, false},
	} {
		cluster := newTestCluster(append(deletedClaim("etcd-2", c.policy), newStatefulSet(markConverged, changeTemplate, paused),
			newPod(0, oldRevision), newPod(1, oldRevision), newPod(2, c.revision, mountsItsClaim))...)
		code, failure := cluster.run(t, "resume", "etcd")
		staysPaused, said := keys.IsPaused(cluster.getStatefulSet(t).Annotations), cluster.out.String()+failure
		if code != 0 || staysPaused || strings.Contains(said, "data-etcd-2") != c.isNamed {
			t.Errorf("%s: exit code %d, paused %t: %s", name, code, staysPaused, said)
		}
	}
}

func TestWaitAndDoctorWarnOfAClaimThatIsBeingDeleted(t *testing.T) {
	c := newTestCluster(append(deletedClaim("etcd-0", "Delete"), newStatefulSet(markConverged),
		newPod(0, oldRevision, mountsItsClaim), newPod(1, oldRevision), newPod(2, oldRevision))...)
	if code, failure := c.run(t, "wait", "etcd"); code != 0 || !strings.Contains(c.out.String(), "data-etcd-0") {
		t.Errorf("exit code %d: %s%s", code, c.out.String(), failure)
	}
	if out := outputOf(t, c, "doctor"); !strings.Contains(out, "data-etcd-0") {
		t.Error(out)
	}
}

func TestAPersonsMissingPermissionForClaimsFailsNoPlan(t *testing.T) {
	c := newTestCluster(newStatefulSet(markConverged, changeTemplate),
		newPod(0, oldRevision, mountsItsClaim), newPod(1, oldRevision, mountsItsClaim), newPod(2, oldRevision, mountsItsClaim))
	c.forbid("get", "persistentvolumeclaims")
	if code, failure := c.run(t, "plan", "etcd"); code != 0 {
		t.Errorf("exit code %d: %s%s", code, c.out.String(), failure)
	}
	functionChecks(t, c, 1) // now the function lacks it too
	wantOutput(t, "status-claims-unreadable", outputOf(t, c, "status", "etcd"))
}

func TestADeletedClaimComesBeforeAPodWithoutANodeAndKeepsThePause(t *testing.T) {
	for _, policy := range []corev1.PersistentVolumeReclaimPolicy{"Delete", "Retain"} {
		c := poolIsGone(t, func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationPaused] = "true" })
		if _, err := c.client.CoreV1().Pods("db").Update(t.Context(), newPod(0, oldRevision, mountsItsClaim), metav1.UpdateOptions{}); err != nil {
			t.Fatal(err)
		}
		for _, object := range deletedClaim("etcd-0", policy) {
			if err := c.client.Tracker().Add(object); err != nil {
				t.Fatal(err)
			}
		}
		c.statusSays(t, "cause: etcd-0 loses", "etcdroll resume")
	}
}
