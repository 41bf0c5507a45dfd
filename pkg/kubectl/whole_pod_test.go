package kubectl

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file has the advice that must see each claim of a pod, and the revision that the pod will get.

func keepsItsWALApart(c *corev1.Container) {
	c.Args = append(c.Args, "--wal-dir=/wal/wal")
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: "wal", MountPath: "/wal"})
}

// withSixDeletedClaims has members that all crash. The volumes of their databases are retained already.
func withSixDeletedClaims(policyOfWAL corev1.PersistentVolumeReclaimPolicy) *testCluster {
	objects := []runtime.Object{newStatefulSet(markConverged, withEtcd(keepsItsWALApart), func(set *appsv1.StatefulSet) {
		set.Spec.PodManagementPolicy = appsv1.ParallelPodManagement
		set.Spec.VolumeClaimTemplates = append(set.Spec.VolumeClaimTemplates,
			corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Name: "wal"}})
	})}
	for i := range 3 {
		pod := newPod(i, oldRevision, mountsItsClaim, crashing(1, "fatal error: out of memory"))
		keepsItsWALApart(&pod.Spec.Containers[0])
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: "wal", VolumeSource: corev1.VolumeSource{
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "wal-" + pod.Name}}})
		wal := deletedClaim("wal-"+pod.Name, policyOfWAL)
		wal[0].(*corev1.PersistentVolumeClaim).Name = "wal-" + pod.Name
		objects = slices.Concat(objects, []runtime.Object{pod}, deletedClaim(pod.Name, "Retain"), wal)
	}
	c := newTestCluster(objects...)
	for i := range c.members {
		c.members[i] = snapshot.Member{Problem: snapshot.Unreachable}
	}
	return c
}

func TestEachDeletedClaimOfAPodIsRetainedAndBoundAgain(t *testing.T) {
	out := outputOf(t, withSixDeletedClaims("Delete"), "status", "etcd", "-o", "json")
	if strings.Contains(out, "delete pod") || !strings.Contains(out, "patch pv pv-wal-etcd-0 pv-wal-etcd-1 pv-wal-etcd-2 -p") {
		t.Errorf("before the volumes of the WALs are retained:\n%s", out)
	}
	out = outputOf(t, withSixDeletedClaims("Retain"), "status", "etcd")
	if !strings.Contains(out, "patch pv pv-etcd-0 pv-wal-etcd-0 --type=merge") {
		t.Errorf("once all are retained:\n%s", out)
	}
}

// With whenScaled: Delete, a scale-down deletes the claims. A released version has stored that command.
func TestNoOutputOffersToStopAllMembers(t *testing.T) {
	const stopAll = "kubectl -n db scale statefulset etcd --replicas=0 && kubectl -n db scale statefulset etcd --replicas=3"
	set := newStatefulSet(markConverged, changeTemplate, withConfigMap, func(set *appsv1.StatefulSet) {
		set.Spec.PersistentVolumeClaimRetentionPolicy = &appsv1.StatefulSetPersistentVolumeClaimRetentionPolicy{WhenScaled: "Delete"}
		set.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":9,"target":"` + oldRevision + `","done":true,"asleep":true}`
	})
	c := newTestCluster(append(withPods(set, oldRevision), configMap(`windows: [{days: [Sat], from: "01:00", to: "02:00"}]`))...)
	functionChecks(t, c, 3)
	if message := storedMessage(t, c); strings.Contains(message, "kubectl") || !strings.Contains(message, "#stop-all-members") {
		t.Errorf("the function stores: %s", message)
	}
	set = c.getStatefulSet(t)
	set.Annotations[keys.AnnotationMessage] += "; to stop all members, and start them with the new template, run: " + stopAll
	c.updateStatefulSet(t, set)
	for _, args := range [][]string{{"status", "etcd"}, {"status", "etcd", "-o", "json"}, {"plan", "etcd"}} {
		if out := outputOf(t, c, args...); strings.Contains(out, "--replicas=0") {
			t.Errorf("%v:\n%s", args, out)
		}
	}
}

func TestARecordedCommandShowsOnlyWhileTheMembersCallForIt(t *testing.T) {
	for command, purpose := range map[string]string{
		"kubectl etcdroll replace-member etcd -n db etcd-1":             "if you have replaced the member, to accept it, run",
		"kubectl -n db annotate statefulset etcd etcdroll.dev/rollout-": "if you have restored the cluster, run",
		"kubectl delete namespace db":                                   "to go on, run",
	} {
		inWorld(t, 3, nil, func(w *dataWorld) {
			w.hasTwoTemplates(asItIs, wantsNode("node-2"))
			w.editRecord(func(r *rollout.Record) {
				r.Done, r.Target, r.Cluster, r.Command, r.Purpose = false, newRevision, 77, command, purpose
				r.Members = map[int]snapshot.ID{0: memberID(0), 1: memberID(1), 2: memberID(2)}
			})
			w.edit(func(set *appsv1.StatefulSet) {
				set.Annotations[keys.AnnotationPhase] = string(rollout.PhaseBlocked)
				set.Annotations[keys.AnnotationReason] = string(rollout.ReasonGatesFailed)
				set.Annotations[keys.AnnotationMessage] = "the members differ; " + purpose + ": " + command
			})
			if _, text := w.types("status etcd -o json"); strings.Contains(text, purpose) {
				w.t.Errorf("with the recorded members:\n%s", text)
			}
			if w.repairByHand(2); !strings.Contains(command, "namespace") {
				w.expects("status etcd -o json", 0, "replace-member etcd -n db etcd-2")
			}
		})
	}
}

// Case SS-50 in test/checks/cases.
func TestAReplacementEndsWithNoUnlockOntoARefusedTemplate(t *testing.T) {
	inWorld(t, 3, []int{1}, func(w *dataWorld) {
		w.edit(neverAdopted)
		w.hasTwoTemplates(asItIs, func(spec *corev1.PodSpec) {
			spec.Containers = []corev1.Container{*spec.Containers[0].DeepCopy()}
			spec.Containers[0].Args = append(spec.Containers[0].Args, "--snapshot-cuont=5")
		})
		w.places[1].disk = disk{}
		if code, text := w.types(replaceSecond); code != 0 || strings.Contains(text, `"partition":0`) || !strings.Contains(text, "cuont") {
			w.t.Errorf("exit code %d:\n%s", code, text)
		}
	})
}

// losesClaimsOf lets the claims of these pods be in deletion. Call it after hasTwoTemplates.
func (w *dataWorld) losesClaimsOf(pods ...int) {
	usual := w.editPod
	w.editPod = func(i int, pod *corev1.Pod) { usual(i, pod); mountsItsClaim(pod) }
	w.client.PrependReactor("get", "persistentvolumeclaims", func(a clienttesting.Action) (bool, runtime.Object, error) {
		_, object, err := w.onClaims(a)
		if claim := object.(*corev1.PersistentVolumeClaim); slices.Contains(pods, ordinalOf(claim.Name)) {
			claim.DeletionTimestamp = &metav1.Time{Time: noon}
		}
		return true, object, err
	})
}

// All claims were deleted by mistake, and etcd-1 has restarted on an empty volume.
func TestAReplacementNamesTheDeletedClaimsOfTheOthersAndUnlocksNoneOfTheirPods(t *testing.T) {
	inWorld(t, 3, []int{1}, func(w *dataWorld) {
		w.edit(neverAdopted)
		w.hasTwoTemplates(foundsCluster, asItIs)
		w.losesClaimsOf(0, 2)
		w.places[1].disk = disk{}
		w.expects(replaceSecond+" --dry-run", 0, "warning: etcd-0 loses claim data-etcd-0", "warning: etcd-2 loses claim data-etcd-2")
		code, text := w.types(replaceSecond)
		for line := range strings.Lines(text) {
			if revertsFirst := strings.Contains(line, "state=new"); strings.Contains(line, `"partition":0`) && !revertsFirst {
				w.t.Errorf("this restarts the others: %s", line)
			}
		}
		if code != 0 || !strings.Contains(text, "data-etcd-0 is being deleted") {
			w.t.Errorf("exit code %d:\n%s", code, text)
		}
	})
}

func needsConfigMap(name string) func(*corev1.PodSpec) {
	return func(spec *corev1.PodSpec) {
		source := corev1.EnvFromSource{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: name}}}
		spec.InitContainers = []corev1.Container{{Name: "prepare", Image: "busybox", EnvFrom: []corev1.EnvFromSource{source}}}
	}
}

// hasPrunedTheOldConfigMap is a world whose new template waits.
func (w *dataWorld) hasPrunedTheOldConfigMap() {
	w.hasRoom()
	w.hasTwoTemplates(needsConfigMap("extra-aaa"), needsConfigMap("extra-bbb"))
	w.create(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "extra-bbb"}})
}

func TestAGoodCopyStaysIfItsNewPodWouldLackAnObject(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.hasPrunedTheOldConfigMap()
		w.expects(moveSecond, 2, "would need ConfigMap extra-aaa")
		w.client.PrependReactor("get", "configmaps", func(a clienttesting.Action) (bool, runtime.Object, error) {
			name := a.(clienttesting.GetAction).GetName()
			return name == "extra-aaa", nil, apierrors.NewForbidden(corev1.Resource("configmaps"), name, nil)
		})
		w.expects(moveSecond+" --dry-run", 0, "finds ConfigMap extra-aaa")
	})
}

func TestALostMemberGetsTheTemplateThatCanStart(t *testing.T) {
	inWorld(t, 3, []int{1}, func(w *dataWorld) {
		w.hasPrunedTheOldConfigMap()
		w.places[1].disk = disk{}
		if w.expects(replaceSecond, 0); w.places[1].template != newRevision {
			w.t.Errorf("%+v", w.places)
		}
	})
}

// Case SS-50 in test/checks/cases.
func TestStatusAdvisesNoReplacementWhosePodCannotStart(t *testing.T) {
	inWorld(t, 3, nil, func(w *dataWorld) {
		w.hasTwoTemplates(needsConfigMap("extra-aaa"), needsConfigMap("extra-bbb"))
		w.places[1].disk = disk{}
		if _, text := w.types("status etcd"); strings.Contains(text, "replace-member etcd") || !strings.Contains(text, "Create ConfigMap extra-bbb") {
			w.t.Error(text)
		}
	})
}
