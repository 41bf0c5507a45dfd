package fn

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func TestTheEventsTellARolloutInOrder(t *testing.T) {
	c := newJobCluster(t)
	c.StatefulSet.Annotations[keys.AnnotationPaused] = "true"
	c.runUntil(nil)
	delete(c.StatefulSet.Annotations, keys.AnnotationPaused)
	c.ConfigMaps["roll"].Data["config.yaml"] += `windows: [{days: [Sat], from: "01:00", to: "05:00"}]`
	c.runUntil(nil)
	c.Now = c.observed().Record.WaitsUntil
	c.runUntil(nil)

	var story strings.Builder
	for i, e := range c.kubeEvents {
		checkKubeEvent(t, e)
		fmt.Fprintf(&story, "%-7s %-16s %s\n", e.Type, e.Reason, e.Note)
		if earlier := c.kubeEvents[max(0, i-1)]; i > 0 && (earlier.Name >= e.Name || !earlier.EventTime.Before(&e.EventTime)) {
			t.Errorf("%s does not sort before %s", earlier.Name, e.Name)
		}
	}
	if !golden.Matches(t, "", story.String()) {
		t.Error(story.String())
	}
}

func TestAPodThatKeepsCrashingInARolloutIsOneWarning(t *testing.T) {
	c := newFakeCluster(3)
	h := newHandler(c)
	sendEvent(t, h, divergedEvent())
	c.withNewTemplate()
	pod := c.Pods["etcd-2"]
	pod.Status.Conditions[0].Status = corev1.ConditionFalse
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{
		Name: "etcd", RestartCount: 5, State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}},
	}}
	for range 5 {
		sendEvent(t, h, divergedEvent())
	}
	problems := slices.DeleteFunc(c.kubeEvents, func(e *eventsv1.Event) bool { return e.Reason != "PodProblem" })
	if len(problems) != 1 || problems[0].Type != corev1.EventTypeWarning || !strings.HasPrefix(problems[0].Note, "etcd-2 is not Ready, because a container crashes") {
		t.Errorf("got %v", problems)
	}
}

func TestAScaleUpIsNoWarning(t *testing.T) {
	cluster := newFakeCluster(3)
	sendEvent(t, newHandler(cluster), divergedEvent())
	cluster.StatefulSet.Spec.Replicas = new(int32(5))
	sendEvent(t, newHandler(cluster), divergedEvent())
	if eventReasons(cluster) != "Converged Relocked" || cluster.kubeEvents[1].Type != corev1.EventTypeNormal {
		t.Errorf("%+v", cluster.kubeEvents)
	}
}

func TestARevisionThatKubernetesResetsIsReportedOnceAndTheRolloutFinishes(t *testing.T) {
	c := newJobCluster(t)
	api := revisionSetter{c}
	for range 200 {
		c.StatefulSet.Status.CurrentRevision = c.StatefulSet.Status.UpdateRevision
		h := newHandler(c.fakeCluster)
		h.Observer.API, h.Actor.API = api, api
		sendEvent(t, h, divergedEvent())
		c.StatefulSet.Status.CurrentRevision = c.StatefulSet.Status.UpdateRevision
		c.runControllers()
	}
	if reasons := eventReasons(c.fakeCluster); strings.Count(reasons, "WriteUndone") != 1 || !c.observed().Converged() {
		t.Error(reasons)
	}
}

// revisionSetter has the permission to patch the status.
type revisionSetter struct{ *jobCluster }

func (revisionSetter) MayPatchStatus(context.Context, string, string) (bool, error) { return true, nil }
func (revisionSetter) TryDeletePod(context.Context, string, string) error           { return nil }

func TestSilentMembersAreNotReportedRightAfterTheStartOfTheFunction(t *testing.T) {
	for age, want := range map[time.Duration]string{0: "", time.Hour: "Blocked"} {
		cluster := newFakeCluster(3).withNewTemplate()
		for _, m := range cluster.Members {
			*m = unreachable()
		}
		h := newHandler(cluster)
		h.Started = h.Clock().Add(-age)
		sendEvent(t, h, divergedEvent())
		if got := eventReasons(cluster); got != want || partition(cluster.StatefulSet) != mayReplaceNone {
			t.Errorf("after %s: Events %q", age, got)
		}
	}
}

// missingImage gives each Job a pod whose image cannot be pulled.
type missingImage struct{ *jobCluster }

func (missingImage) ListPods(context.Context, string, string) ([]corev1.Pod, error) {
	waiting := &corev1.ContainerStateWaiting{Reason: "ErrImagePull", Message: "backup:v9: not found"}
	containers := []corev1.ContainerStatus{{Name: "backup", State: corev1.ContainerState{Waiting: waiting}}}
	return []corev1.Pod{{Status: corev1.PodStatus{Phase: corev1.PodPending, ContainerStatuses: containers}}}, nil
}

func TestAHookWithoutItsImageIsNamedAtOnceAndGoesOnWhenItComes(t *testing.T) {
	c := newJobCluster(t)
	c.runUntilJob("before")
	h := newHandler(c.fakeCluster)
	h.Observer.API = missingImage{c}
	sendEvent(t, h, divergedEvent())
	sendEvent(t, h, divergedEvent())
	c.wantStatus(rollout.PhaseBlocked, rollout.ReasonHookStuck, "backup:v9: not found", 1)
	c.runUntil(nil)
	c.wantStatus(rollout.PhaseConverged, "", "", 0)
}
