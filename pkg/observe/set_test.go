package observe

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func TestMissingFieldsOfAStatefulSetHaveTheDefaultsOfKubernetes(t *testing.T) {
	set := etcdSet(3)
	set.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{}
	set.Spec.PodManagementPolicy = ""
	set.Spec.Replicas = nil
	got := ToSet(set)
	if got.Strategy != snapshot.RollingUpdate || got.Management != snapshot.OrderedReady || got.Replicas != 1 || got.Partition != 0 || got.MaxUnavailable != 1 {
		t.Errorf("got %+v", got)
	}
	if !got.Unlocked() {
		t.Error("a StatefulSet without a partition counts as locked")
	}
}

func TestUnknownStrategyAndPolicyStayUnknown(t *testing.T) {
	set := etcdSet(3)
	set.Spec.UpdateStrategy.Type = "Sideways"
	set.Spec.PodManagementPolicy = "Chaotic"
	got := ToSet(set)
	if got.Strategy != snapshot.StrategyUnknown || got.Management != snapshot.ManagementUnknown {
		t.Errorf("got %v, %v", got.Strategy, got.Management)
	}
}

// An invalid value gives 0. etcdroll then replaces no pod.
// Case SS-10 in test/checks/cases.
func TestMaxUnavailableResolvesAsTheControllerDoes(t *testing.T) {
	for _, c := range []struct {
		value    *intstr.IntOrString
		replicas int
		want     int
	}{
		{nil, 3, 1},
		{new(intstr.FromInt32(1)), 3, 1},
		{new(intstr.FromInt32(2)), 3, 2},
		{new(intstr.FromString("50%")), 3, 1},
		{new(intstr.FromString("50%")), 5, 2},
		{new(intstr.FromString("1%")), 5, 1},
		{new(intstr.FromString("many")), 5, 0},
		{new(intstr.FromInt32(-2)), 5, 0},
	} {
		set := etcdSet(c.replicas)
		set.Spec.UpdateStrategy.RollingUpdate.MaxUnavailable = c.value
		if got := ToSet(set).MaxUnavailable; got != c.want {
			t.Errorf("%v of %d gives %d, want %d", c.value, c.replicas, got, c.want)
		}
	}
}

// They also count pods that are being deleted. So etcdroll looks at the pods themselves.
// Case SS-36 in test/checks/cases.
func TestCountersOfReadyAndUpdatedPodsAreIgnored(t *testing.T) {
	full, bare := etcdSet(3), etcdSet(3)
	full.Status.ReadyReplicas, full.Status.UpdatedReplicas, full.Status.CurrentReplicas, full.Status.AvailableReplicas = 3, 3, 3, 3
	if ToSet(full) != ToSet(bare) {
		t.Error("decisions depend on a counter in the status")
	}
}

// The StatefulSet controller has not looked at such a StatefulSet yet.
func TestAnEmptyStatusIsNotCurrent(t *testing.T) {
	if s := ToSet(&appsv1.StatefulSet{}); s.StatusCurrent() {
		t.Error("an empty status counts as current")
	}
}

// Case SS-23 in test/checks/cases.
func TestTerminatingPodIsNotUsableThoughStillReady(t *testing.T) {
	pod := etcdPod("etcd-1", fixture.OldRevision)
	if !Pod(pod, fixture.SetUID).Usable() {
		t.Fatal("the pod is not usable to begin with")
	}
	now := metav1.NewTime(noon)
	pod.DeletionTimestamp = &now
	if got := Pod(pod, fixture.SetUID); got.Usable() || !got.Terminating {
		t.Errorf("got %+v", got)
	}
}

// Here, a webhook has changed the image, so the pod differs from its template.
// Case SS-31 in test/checks/cases.
func TestRevisionComesFromTheLabelAndNeverFromTheImage(t *testing.T) {
	pod := etcdPod("etcd-1", fixture.NewRevision)
	pod.Spec.Containers[0].Image = "mirror.example/etcd@sha256:0123"
	if got := Pod(pod, fixture.SetUID).Revision; got != fixture.NewRevision {
		t.Errorf("got %q", got)
	}
}

func TestAPodIsOwnedOnlyIfItsControllerHasTheUIDOfTheSet(t *testing.T) {
	for name, change := range map[string]func(*corev1.Pod){
		"another set of that name": func(p *corev1.Pod) { p.OwnerReferences[0].UID = "uid-older" },
		"no controller":            func(p *corev1.Pod) { p.OwnerReferences[0].Controller = nil },
		"another kind":             func(p *corev1.Pod) { p.OwnerReferences[0].Kind = "ReplicaSet" },
		"no owner":                 func(p *corev1.Pod) { p.OwnerReferences = nil },
	} {
		pod := etcdPod("etcd-1", fixture.OldRevision)
		change(pod)
		if Pod(pod, fixture.SetUID).Owned {
			t.Errorf("%s: counts as owned", name)
		}
	}
	if Pod(etcdPod("etcd-1", fixture.OldRevision), "").Owned {
		t.Error("a set without UID owns a pod")
	}
}

// Without the condition, the pod has not been Ready since its creation.
func TestReadyNeedsThePhaseRunningAndTheCondition(t *testing.T) {
	pod := etcdPod("etcd-1", fixture.OldRevision)
	pod.Status.Phase = corev1.PodFailed
	if Pod(pod, fixture.SetUID).Ready {
		t.Error("a failed pod is Ready")
	}
	pod = etcdPod("etcd-1", fixture.OldRevision)
	pod.Status.Conditions = nil
	got := Pod(pod, fixture.SetUID)
	if got.Ready || !got.ReadyChanged.Equal(pod.CreationTimestamp.Time) {
		t.Errorf("without a condition: %+v", got)
	}
}

// The pod itself has been Ready for longer.
func TestAPodIsUpSinceTheLastStartOfItsContainer(t *testing.T) {
	pod, restarted := etcdPod("etcd-1", fixture.OldRevision), noon.Add(-time.Second)
	pod.Status.ContainerStatuses[0].State.Running.StartedAt = metav1.NewTime(restarted)
	if up := Pod(pod, fixture.SetUID).UpSince(); !up.Equal(restarted) {
		t.Errorf("up since %v", up)
	}
}

// A pod is in trouble if waiting does not help. After the first exit and after an eviction, it is not, because
// Kubernetes starts it again, which often helps.
// Case SS-25 in test/checks/cases.
func TestTroubleOfAPodHasTheMessageOfKubernetes(t *testing.T) {
	waiting := func(reason, message string) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			p.Status.ContainerStatuses[0].State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message}}
			p.Status.ContainerStatuses[0].LastTerminationState.Terminated = &corev1.ContainerStateTerminated{ExitCode: 2, Reason: "Error"}
		}
	}
	ended := func(restarts int32) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			p.Status.ContainerStatuses[0].RestartCount = restarts
			p.Status.ContainerStatuses[0].State = corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1, Reason: "Error"}}
		}
	}
	for name, c := range map[string]struct {
		change func(*corev1.Pod)
		want   snapshot.Trouble
	}{
		"crash loop":   {waiting("CrashLoopBackOff", "back-off 40s"), snapshot.CrashLoop},
		"image":        {waiting("ImagePullBackOff", "no such tag"), snapshot.ImageTrouble},
		"config":       {waiting("CreateContainerConfigError", "secret missing"), snapshot.ConfigTrouble},
		"just created": {waiting("ContainerCreating", ""), snapshot.NoTrouble},
		"first exit":   {ended(0), snapshot.NoTrouble},
		"second exit":  {ended(1), snapshot.CrashLoop},
		"unschedulable": {func(p *corev1.Pod) {
			p.Status.Phase = corev1.PodPending
			p.Status.Conditions = append(p.Status.Conditions, corev1.PodCondition{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: "Unschedulable", Message: "0/3 nodes:\nvolume node affinity"})
		}, snapshot.Unschedulable},
		"evicted": {func(p *corev1.Pod) {
			p.Status.Phase, p.Status.Reason = corev1.PodFailed, "Evicted"
			p.Status.ContainerStatuses = nil
		}, snapshot.NoTrouble},
	} {
		pod := etcdPod("etcd-1", fixture.OldRevision)
		pod.Status.Conditions[0].Status = corev1.ConditionFalse
		c.change(pod)
		if got := Pod(pod, fixture.SetUID); got.Trouble != c.want || !golden.Matches(t, name, got.Detail) || strings.Contains(got.Detail, "\n") {
			t.Errorf("%s: trouble %v, %q", name, got.Trouble, got.Detail)
		}
	}
}

func TestTroubleOfAnInitContainerIsTroubleOfThePod(t *testing.T) {
	pod := etcdPod("etcd-1", fixture.OldRevision)
	pod.Status.Conditions[0].Status = corev1.ConditionFalse
	pod.Status.InitContainerStatuses = []corev1.ContainerStatus{{Name: "setup", State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull"}}}}
	if got := Pod(pod, fixture.SetUID); got.Trouble != snapshot.ImageTrouble || !strings.Contains(got.Detail, "setup") {
		t.Errorf("got %+v", got)
	}
}

func TestOnlyTheLabelValueTrueMakesASetManaged(t *testing.T) {
	for value, want := range map[string]bool{"true": true, "True": false, "yes": false, "": false} {
		set := etcdSet(3)
		set.Labels[keys.LabelManaged] = value
		if got := ToSet(set).Managed; got != want {
			t.Errorf("label %q: managed %t", value, got)
		}
	}
}
