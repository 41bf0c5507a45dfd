package fleet

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// ChangeTemplate changes the version of etcd, as the owner of the StatefulSet does. It returns the
// time just before the change.
func (f *Fleet) ChangeTemplate(ctx context.Context, name, version string) (time.Time, error) {
	began := time.Now()
	template := map[string]any{"spec": podSpec(name, version)}
	if err := f.patch(ctx, name, map[string]any{"spec": map[string]any{"template": template}}, owner); err != nil {
		return began, err
	}
	return began, f.UpdateStatus(ctx, name, func(s *appsv1.StatefulSetStatus) { s.UpdateRevision = Revision(name, version) })
}

// Unblock removes the annotations of a halted, paused or blocked StatefulSet, so that its rollout
// begins.
func (f *Fleet) Unblock(ctx context.Context, name string) error {
	return f.patch(ctx, name, map[string]any{"metadata": map[string]any{"annotations": map[string]any{
		keys.AnnotationPaused: nil, keys.AnnotationHaltedRevision: nil, keys.AnnotationHaltID: nil, keys.AnnotationPhase: nil,
	}}}, owner)
}

// UpdateStatus changes the status as the StatefulSet controller does. It tries again if another
// program changes the StatefulSet at the same time.
func (f *Fleet) UpdateStatus(ctx context.Context, name string, change func(*appsv1.StatefulSetStatus)) error {
	return retry.RetryOnConflict(wait.Backoff{Steps: 20, Duration: 5 * time.Millisecond, Factor: 1.3, Jitter: 0.5}, func() error {
		set, err := f.Set(ctx, name)
		if err != nil {
			return err
		}
		set.Status.ObservedGeneration = set.Generation
		change(&set.Status)
		if _, err := f.client.AppsV1().StatefulSets(f.Namespace).UpdateStatus(ctx, set, metav1.UpdateOptions{FieldManager: controller}); err != nil {
			return fmt.Errorf("update the status of a StatefulSet: %w", err)
		}
		return nil
	})
}

// ReplacePod deletes a pod and creates it with the current template.
func (f *Fleet) ReplacePod(ctx context.Context, name string, index int) error {
	set, err := f.Set(ctx, name)
	if err != nil {
		return err
	}
	if err := f.client.CoreV1().Pods(f.Namespace).Delete(ctx, podName(name, index), metav1.DeleteOptions{GracePeriodSeconds: new(int64)}); err != nil {
		return fmt.Errorf("delete pod: %w", err)
	}
	if err := f.UpdateStatus(ctx, name, func(s *appsv1.StatefulSetStatus) {
		s.ReadyReplicas, s.AvailableReplicas = Replicas-1, Replicas-1
	}); err != nil {
		return err
	}
	if err := f.createPod(ctx, set, index, versionOf(set)); err != nil {
		return err
	}
	return f.UpdateStatus(ctx, name, func(s *appsv1.StatefulSetStatus) {
		s.ReadyReplicas, s.AvailableReplicas = Replicas, Replicas
		if index == 0 { // the last pod of a rollout
			s.CurrentRevision = s.UpdateRevision
		}
	})
}

// Set reads a StatefulSet.
func (f *Fleet) Set(ctx context.Context, name string) (*appsv1.StatefulSet, error) {
	set, err := f.client.AppsV1().StatefulSets(f.Namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("read StatefulSet: %w", err)
	}
	return set, nil
}

// PodRevisions returns the revisions of the pods by index, and "" for a pod that does not exist.
func (f *Fleet) PodRevisions(ctx context.Context, name string) (revisions [Replicas]string, err error) {
	for index := range revisions {
		pod, err := f.client.CoreV1().Pods(f.Namespace).Get(ctx, podName(name, index), metav1.GetOptions{})
		switch {
		case err == nil:
			revisions[index] = pod.Labels[keys.PodRevisionLabel]
		case !apierrors.IsNotFound(err):
			return revisions, fmt.Errorf("read pod: %w", err)
		}
	}
	return revisions, nil
}
