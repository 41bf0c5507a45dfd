// Package fleet creates many StatefulSets on a cluster where only the API server and its etcd run.
// It writes what the owners, the StatefulSet controller and the kubelet would write. So a new pod
// is Ready within milliseconds, and one machine is enough for thousands of pods.
package fleet

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// Fleet is a namespace with many StatefulSets.
type Fleet struct {
	Installation *product.Installation
	Namespace    string
	client       kubernetes.Interface
}

// New freezes the controllers and powers off the nodes, because this package does their work. It
// creates a namespace with the rights of etcdroll, but without StatefulSets.
func New(ctx context.Context, c *cluster.Cluster, programs product.Programs) (*Fleet, error) {
	for _, command := range []string{freeze, "power-off 1", "power-off 2", "power-off 3"} {
		if err := c.NodesCommand(ctx, strings.Fields(command)...); err != nil {
			return nil, err
		}
	}
	namespace, _, err := c.Namespace(ctx, "scale")
	if err != nil {
		return nil, err
	}
	// Pods need this ServiceAccount, which a controller would create.
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "default"}}
	if _, err := c.Client.CoreV1().ServiceAccounts(namespace).Create(ctx, account, metav1.CreateOptions{}); err != nil && !apierrors.IsAlreadyExists(err) {
		return nil, fmt.Errorf("create ServiceAccount: %w", err)
	}
	installation, err := product.Install(ctx, c, programs, namespace, false)
	if err != nil {
		return nil, err
	}
	client, err := newClient(c)
	return &Fleet{Installation: installation, Namespace: namespace, client: client}, err
}

const freeze = "in pkill -STOP kube-controller|kube-scheduler"

func newClient(c *cluster.Cluster) (kubernetes.Interface, error) {
	config := rest.CopyConfig(c.Config)
	config.QPS, config.UserAgent = -1, "etcdroll-fleet" // -1 is no limit
	config.ContentType = "application/vnd.kubernetes.protobuf"
	config.AcceptContentTypes = "application/vnd.kubernetes.protobuf,application/json"
	return kubernetes.NewForConfig(config)
}

// Condition is the state in which a StatefulSet is created.
type Condition int

const (
	Converged Condition = iota
	Outdated            // the template is new, and no pod is updated
	Halted              // these are outdated too, but etcdroll must not roll them out
	Paused
	Blocked
)

// Fill creates StatefulSets with their pods.
func (f *Fleet) Fill(ctx context.Context, count int, condition func(i int) Condition) error {
	return ForEach(ctx, count, 24, func(ctx context.Context, i int) error {
		return f.createSet(ctx, Name(i), condition(i))
	})
}

// ForEach calls do for 0 to count-1, in this many goroutines. It ends after the first error.
func ForEach(ctx context.Context, count, goroutines int, do func(ctx context.Context, i int) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	var group sync.WaitGroup
	for range goroutines {
		group.Go(func() {
			for i := int(next.Add(1) - 1); i < count && ctx.Err() == nil; i = int(next.Add(1) - 1) {
				if err := do(ctx, i); err != nil {
					cancel(err)
				}
			}
		})
	}
	group.Wait()
	return context.Cause(ctx)
}

func (f *Fleet) createSet(ctx context.Context, name string, condition Condition) error {
	version := NewVersion
	if condition == Converged {
		version = OldVersion
	}
	set, err := f.client.AppsV1().StatefulSets(f.Namespace).Create(ctx, newSet(f.Namespace, name, version), metav1.CreateOptions{FieldManager: owner})
	if err != nil {
		return fmt.Errorf("create StatefulSet: %w", err)
	}
	set.Status = appsv1.StatefulSetStatus{
		ObservedGeneration: set.Generation, Replicas: Replicas, ReadyReplicas: Replicas, AvailableReplicas: Replicas,
		CurrentRevision: Revision(name, OldVersion), UpdateRevision: Revision(name, version),
	}
	if set, err = f.client.AppsV1().StatefulSets(f.Namespace).UpdateStatus(ctx, set, metav1.UpdateOptions{FieldManager: controller}); err != nil {
		return fmt.Errorf("update the status of a StatefulSet: %w", err)
	}
	if err := f.annotate(ctx, set, condition); err != nil {
		return err
	}
	for index := range Replicas {
		if err := f.createPod(ctx, set, index, OldVersion); err != nil {
			return err
		}
	}
	// The label comes last, so that an etcdroll that runs already sees no StatefulSet without its pods.
	return f.patch(ctx, name, map[string]any{"metadata": map[string]any{"labels": map[string]string{keys.LabelManaged: "true"}}}, owner)
}

// annotate sets the annotations that etcdroll has in this condition.
func (f *Fleet) annotate(ctx context.Context, set *appsv1.StatefulSet, condition Condition) error {
	target := set.Status.UpdateRevision
	record := NewRecord(set, 9)
	record.Done = condition == Converged
	text, err := json.Marshal(record)
	if err != nil {
		return err
	}
	annotations := map[string]string{
		keys.AnnotationRollout: string(text),
		keys.AnnotationPhase:   string(rollout.PhaseConverged), keys.AnnotationReason: "Converged",
		keys.AnnotationMessage: "every pod is at the target revision, and the set is locked",
	}
	switch condition {
	case Converged:
		annotations[keys.AnnotationConvergedRevision] = target
	case Outdated:
	case Halted:
		annotations[keys.AnnotationPhase], annotations[keys.AnnotationHaltedRevision], annotations[keys.AnnotationHaltID] = string(rollout.PhaseHalted), target, "halt-1"
	case Paused:
		annotations[keys.AnnotationPhase], annotations[keys.AnnotationPaused] = string(rollout.PhasePaused), "true"
	case Blocked:
		annotations[keys.AnnotationPhase] = string(rollout.PhaseBlocked)
	}
	owners, _ := finalOwners(set)
	return f.patch(ctx, set.Name, map[string]any{"metadata": map[string]any{"annotations": annotations, "managedFields": owners}}, keys.FieldManager)
}

// NewRecord returns the record that the function writes during a rollout to the update revision.
func NewRecord(set *appsv1.StatefulSet, seq int64) rollout.Record {
	members := map[int]snapshot.ID{}
	for index := range Replicas {
		members[index] = fixture.MemberID(index)
	}
	return rollout.Record{UID: string(set.UID), Seq: seq, Target: set.Status.UpdateRevision, LeaderMoves: 1, Members: members}
}

func (f *Fleet) patch(ctx context.Context, name string, change any, fieldManager string) error {
	body, err := json.Marshal(change)
	if err != nil {
		return err
	}
	if _, err = f.client.AppsV1().StatefulSets(f.Namespace).Patch(ctx, name, types.MergePatchType, body, metav1.PatchOptions{FieldManager: fieldManager}); err != nil {
		return fmt.Errorf("patch StatefulSet: %w", err)
	}
	return nil
}

func (f *Fleet) createPod(ctx context.Context, set *appsv1.StatefulSet, index int, version string) error {
	pod, err := f.client.CoreV1().Pods(f.Namespace).Create(ctx, newPod(set, index, version), metav1.CreateOptions{FieldManager: controller})
	if err != nil {
		return fmt.Errorf("create pod: %w", err)
	}
	pod.Status = readyStatus()
	if _, err = f.client.CoreV1().Pods(f.Namespace).UpdateStatus(ctx, pod, metav1.UpdateOptions{FieldManager: kubelet}); err != nil {
		return fmt.Errorf("update the status of a pod: %w", err)
	}
	return nil
}
