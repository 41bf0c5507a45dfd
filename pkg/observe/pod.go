package observe

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// Pod returns the fields of a pod that decisions need. A nil pod is one that does not exist.
// owner is the UID of the StatefulSet. The revision comes from the label of the pod and not
// from its spec, because webhooks may have changed the spec.
func Pod(pod *corev1.Pod, owner types.UID) snapshot.Pod {
	if pod == nil {
		return snapshot.Pod{}
	}
	p := snapshot.Pod{
		Exists:       true,
		UID:          string(pod.UID),
		Owned:        ownedBy(pod, owner),
		Revision:     pod.Labels[keys.PodRevisionLabel],
		Terminating:  pod.DeletionTimestamp != nil,
		Created:      pod.CreationTimestamp.Time,
		ReadyChanged: pod.CreationTimestamp.Time, // if the condition Ready has no time
		Node:         pod.Spec.NodeName,
	}
	if grace := pod.Spec.TerminationGracePeriodSeconds; grace != nil {
		p.Grace = time.Duration(*grace) * time.Second
	}
	if p.Terminating {
		p.StopsBy = pod.DeletionTimestamp.Time
	}
	if c := podspec.ConditionOf(pod, corev1.DisruptionTarget); c.Status == corev1.ConditionTrue {
		p.Disruption = detail(cmp.Or(c.Message, c.Reason))
	}
	if grace := pod.DeletionGracePeriodSeconds; grace != nil && *grace == 0 { // as the kubelet sets it at the end
		p.HeldBy = strings.Join(pod.Finalizers, ", ")
	}
	ready := podspec.ConditionOf(pod, corev1.PodReady)
	p.Ready = ready.Status == corev1.ConditionTrue && pod.Status.Phase == corev1.PodRunning
	if !ready.LastTransitionTime.IsZero() {
		p.ReadyChanged = ready.LastTransitionTime.Time
	}
	if etcd := podspec.OfPod(pod, podspec.NoConfigMaps).Etcd(); etcd.Container != nil {
		s := podspec.StatusOf(pod, etcd.Container.Name)
		if s.State.Running != nil {
			p.Started, p.FirstRun = s.State.Running.StartedAt.Time, s.RestartCount == 0
		}
		p.NeverStarted = pod.Status.Phase == corev1.PodPending && !hasRun(s)
		p.SidecarFails = s.Name != "" && !p.Ready && sidecarFails(pod, s)
	}
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		if c.LivenessProbe != nil {
			p.Restarts = max(p.Restarts, int(podspec.StatusOf(pod, c.Name).RestartCount))
		}
	}
	if !p.Ready {
		p.Trouble, p.Detail = trouble(pod)
		p.CouldStart = couldStart(pod)
		// For a silent node, Kubernetes changes only the condition Ready.
		containers := podspec.ConditionOf(pod, corev1.ContainersReady)
		p.NodeSilent = containers.Status == corev1.ConditionTrue && len(pod.Spec.ReadinessGates) == 0
	}
	return p
}

func hasRun(s corev1.ContainerStatus) bool {
	return s.State.Running != nil || s.State.Terminated != nil || s.LastTerminationState.Terminated != nil || s.RestartCount > 0
}

// sidecarFails reports whether the pod would be unready whatever etcd does, so that this says nothing about its member.
func sidecarFails(pod *corev1.Pod, etcd corev1.ContainerStatus) bool {
	own, _ := containerTrouble(etcd)
	hasStarted := etcd.State.Waiting == nil || etcd.RestartCount > 0
	otherUnready := func(s corev1.ContainerStatus) bool { return s.Name != etcd.Name && !s.Ready }
	return own == snapshot.NoTrouble && hasStarted &&
		(etcd.Ready && len(pod.Spec.ReadinessGates) > 0 || slices.ContainsFunc(slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses), otherUnready))
}

// ownedBy reports whether the pod belongs to the StatefulSet with this UID. A deleted StatefulSet
// may have had the same name.
func ownedBy(pod *corev1.Pod, owner types.UID) bool {
	ref := metav1.GetControllerOf(pod)
	return ref != nil && owner != "" && ref.UID == owner && ref.Kind == "StatefulSet"
}

// MemberIP returns the IP address of the pod, or "" if the pod may have lost it. The status of the
// pod then still shows this address, but another pod may have received it.
func MemberIP(pod *corev1.Pod, now time.Time) string {
	if mayHaveLostIP(pod, now) {
		return ""
	}
	return pod.Status.PodIP
}

// mayHaveLostIP reports whether another pod may have the IP address of this pod by now. That pod must
// not receive the credentials.
func mayHaveLostIP(pod *corev1.Pod, now time.Time) bool {
	phase, sandbox := pod.Status.Phase, podspec.ConditionOf(pod, corev1.PodReadyToStartContainers)
	switch {
	case phase == corev1.PodFailed, phase == corev1.PodSucceeded:
		return true
	case sandbox.Status == corev1.ConditionFalse:
		return true // the pod has no network any more; a crash of a container does not cause this
	case pod.DeletionTimestamp != nil && now.After(pod.DeletionTimestamp.Time):
		return true // the grace period is over, so the pod was killed or its node is lost
	}
	return false
}

// troubles lists the reasons why a container does not start, if waiting longer does not
// help. The names are those of the kubelet.
var troubles = map[string]snapshot.Trouble{
	"CrashLoopBackOff":           snapshot.CrashLoop,
	"ErrImagePull":               snapshot.ImageTrouble,
	"ImagePullBackOff":           snapshot.ImageTrouble,
	"InvalidImageName":           snapshot.ImageTrouble,
	"ErrImageNeverPull":          snapshot.ImageTrouble,
	"ImageInspectError":          snapshot.ImageTrouble,
	"RegistryUnavailable":        snapshot.ImageTrouble,
	"SignatureValidationFailed":  snapshot.ImageTrouble,
	"CreateContainerConfigError": snapshot.ConfigTrouble,
	"CreateContainerError":       snapshot.ConfigTrouble,
	"RunContainerError":          snapshot.ConfigTrouble,
	"PostStartHookError":         snapshot.ConfigTrouble,
}

// trouble says why a pod that is not Ready needs help. It returns NoTrouble if the pod may only
// need more time. The text says in both cases what the pod waits for.
func trouble(pod *corev1.Pod) (snapshot.Trouble, string) {
	if c := podspec.ConditionOf(pod, corev1.PodScheduled); c.Status == corev1.ConditionFalse {
		why, _, _ := strings.Cut(c.Message, " preemption: ") // the rest only says that evicting others would not help
		return snapshot.Unschedulable, detail(c.Reason + ": " + strings.TrimSuffix(why, ","))
	}
	// If the kubelet has evicted or rejected the pod, its containers only show that they were killed.
	waitsFor := ""
	if pod.Status.Phase == corev1.PodFailed && pod.Status.Message != "" {
		waitsFor = phaseOf(pod)
	}
	for _, s := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		kind, text := containerTrouble(s)
		if kind != snapshot.NoTrouble {
			return kind, detail(text)
		}
		waitsFor = cmp.Or(waitsFor, text)
	}
	if waitsFor == "" && pod.Status.Phase != corev1.PodRunning {
		waitsFor = phaseOf(pod)
	}
	return snapshot.NoTrouble, detail(cmp.Or(waitsFor, whyUnready(pod)))
}

func phaseOf(pod *corev1.Pod) string {
	return fmt.Sprintf("phase %s %s %s", pod.Status.Phase, pod.Status.Reason, safetext.Foreign(pod.Status.Message))
}

// whyUnready is for a pod whose containers show no fault. The owner of a readiness gate knows more than the kubelet.
func whyUnready(pod *corev1.Pod) string {
	var causes []string
	for _, gate := range pod.Spec.ReadinessGates {
		if c := podspec.ConditionOf(pod, gate.ConditionType); c.Type != "" && c.Status != corev1.ConditionTrue {
			causes = append(causes, fmt.Sprintf("readiness gate %s: %s", c.Type, cmp.Or(c.Message, c.Reason, string(c.Status))))
		}
	}
	ready := podspec.ConditionOf(pod, corev1.PodReady)
	return cmp.Or(strings.Join(causes, "; "), ready.Message, ready.Reason)
}

// detailLength limits the text about one pod in a message, in characters.
const detailLength = 300

// detail makes the words of Kubernetes or of a container fit for a message.
func detail(text string) string { return safetext.EachCause(safetext.Foreign(text), detailLength) }

// crashesForgottenAfter is how long a container must run until the kubelet no longer counts its earlier crashes.
const crashesForgottenAfter = 10 * time.Minute

// containerTrouble returns the trouble of one container. A container that has ended for the
// first time is not in trouble yet, because Kubernetes restarts it at once, which often
// helps.
func containerTrouble(s corev1.ContainerStatus) (snapshot.Trouble, string) {
	last := ""
	if t := s.LastTerminationState.Terminated; t != nil {
		last = fmt.Sprintf("; last exit code %d (%s)%s", t.ExitCode, t.Reason, wordsOfRuntime(t))
	}
	switch {
	case s.State.Waiting != nil && troubles[s.State.Waiting.Reason] == snapshot.CrashLoop: // its message only names the pod
		return snapshot.CrashLoop, "container " + s.Name + " waits: CrashLoopBackOff" + last
	case s.State.Waiting != nil:
		w := s.State.Waiting
		return troubles[w.Reason], fmt.Sprintf("container %s waits: %s %s%s", s.Name, w.Reason, safetext.Foreign(w.Message), last)
	case s.State.Terminated != nil && s.State.Terminated.ExitCode != 0:
		t := s.State.Terminated
		kind := snapshot.NoTrouble
		if s.RestartCount > 0 && t.FinishedAt.Sub(t.StartedAt.Time) < crashesForgottenAfter {
			kind = snapshot.CrashLoop
		}
		return kind, fmt.Sprintf("container %s ended with exit code %d (%s)%s", s.Name, t.ExitCode, t.Reason, wordsOfRuntime(t))
	case s.State.Running != nil && !s.Ready:
		return snapshot.NoTrouble, fmt.Sprintf("container %s runs and is not ready%s", s.Name, last)
	}
	return snapshot.NoTrouble, ""
}

// wordsOfRuntime says why a container could not be started. The message of any other end can be the container's log,
// which not every reader of the annotations and Events may see.
func wordsOfRuntime(end *corev1.ContainerStateTerminated) string {
	isOfRuntime := end.Reason == "StartError" || end.Reason == "ContainerCannotRun"
	if !isOfRuntime || end.Message == "" {
		return ""
	}
	return ": " + safetext.BothEnds(safetext.Foreign(end.Message), detailLength/2)
}
