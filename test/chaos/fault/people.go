package fault

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/chaos/testbed"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

// patchTimeout is how long a write is repeated while the API server does not answer.
const patchTimeout = 30 * time.Second

func patchSet(ctx context.Context, s *testbed.Testbed, fieldManager string, change map[string]any) error {
	body, err := json.Marshal(change)
	if err != nil {
		return err
	}
	_, err = s.Cluster.Client.AppsV1().StatefulSets(s.Namespace).Patch(ctx, s.Set.Name, types.MergePatchType, body, metav1.PatchOptions{FieldManager: fieldManager})
	return err
}

// Annotate sets annotations of the StatefulSet. The value nil removes an annotation.
func Annotate(ctx context.Context, s *testbed.Testbed, values map[string]any) error {
	return retry(ctx, patchTimeout, func() error {
		return patchSet(ctx, s, "another-person", map[string]any{"metadata": map[string]any{"annotations": values}})
	})
}

// changeTemplate changes the template again during the rollout.
func (i *injection) changeTemplate(ctx context.Context) error {
	return retry(ctx, patchTimeout, func() error {
		return i.Set.Edit(ctx, etcdset.WithEnv("CHANGED", time.Now().Format(time.RFC3339Nano)))
	})
}

func (i *injection) pause(ctx context.Context) (undo, error) {
	resume := func(ctx context.Context) error {
		return Annotate(ctx, i.Testbed, map[string]any{keys.AnnotationPaused: nil})
	}
	return resume, Annotate(ctx, i.Testbed, map[string]any{keys.AnnotationPaused: "true"})
}

// pauseAndDrain drains a node while the rollout is paused. It resumes only when the drain has ended.
func (i *injection) pauseAndDrain(ctx context.Context) (undo, error) {
	resume, err := i.pause(ctx)
	if err != nil {
		return nil, err
	}
	uncordon, err := i.drainNode(ctx)
	if err != nil {
		i.Note, uncordon = "no drain: "+err.Error(), nothing
	}
	return func(ctx context.Context) error { return errors.Join(uncordon(ctx), resume(ctx)) }, nil
}

// resetPartition acts like a GitOps tool: it sets the partition back to the value in its
// repository, which is "locked".
func (i *injection) resetPartition(ctx context.Context) undo {
	locked := map[string]any{"spec": map[string]any{"updateStrategy": map[string]any{"rollingUpdate": map[string]any{"partition": i.Shape.Members}}}}
	return i.repeat(ctx, "resets", func(ctx context.Context) bool {
		// A GitOps tool writes only if there is a difference.
		return i.Observer.Set().Unlocked() && patchSet(ctx, i.Testbed, "gitops-loop", locked) == nil
	})
}

// applyAgainAndAgain acts like a GitOps tool that applies client-side.
func (i *injection) applyAgainAndAgain(ctx context.Context) undo {
	return i.repeat(ctx, "applies", func(ctx context.Context) bool { return i.apply(ctx) == nil })
}

// apply applies a manifest that says RollingUpdate. Each one has another commit in an annotation, so that kubectl
// writes also if the spec has not drifted.
func (i *injection) apply(ctx context.Context) error {
	live, err := i.Cluster.Client.AppsV1().StatefulSets(i.Namespace).Get(ctx, i.Set.Name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	strategy := appsv1.StatefulSetUpdateStrategy{Type: appsv1.RollingUpdateStatefulSetStrategyType}
	if i.Fault.Variant == plan.WithPartition {
		strategy.RollingUpdate = &appsv1.RollingUpdateStatefulSetStrategy{Partition: live.Spec.Replicas}
	}
	live.Spec.UpdateStrategy = strategy
	manifest, err := json.Marshal(map[string]any{"apiVersion": "apps/v1", "kind": "StatefulSet", "spec": live.Spec,
		"metadata": metav1.ObjectMeta{Namespace: live.Namespace, Name: live.Name, Labels: live.Labels,
			Annotations: map[string]string{"example.com/commit": rand.Text()}}})
	if err != nil {
		return err
	}
	_, err = i.Cluster.Kubectl(ctx, manifest, "apply", "--validate=false", "--openapi-patch=false", "-f", "-")
	return err
}

// repeat writes in the interval of the fault until it is undone. The note says how often it has written.
func (i *injection) repeat(ctx context.Context, what string, write func(context.Context) bool) undo {
	ctx, stop := context.WithCancel(ctx)
	writes, stopped := 0, make(chan struct{})
	go func() {
		defer close(stopped)
		for ctx.Err() == nil {
			if write(ctx) {
				writes++
			}
			select {
			case <-ctx.Done():
			case <-time.After(i.Fault.Every):
			}
		}
	}()
	return func(context.Context) error {
		stop()
		<-stopped
		i.Note = fmt.Sprintf("%d %s", writes, what)
		return nil
	}
}
