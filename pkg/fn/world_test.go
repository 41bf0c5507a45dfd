package fn

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/observe/observetest"
)

var (
	newStatefulSet, newPod           = fixture.StatefulSet, fixture.Pod
	notFound, forbidden, unreachable = fixture.NotFound, fixture.Forbidden, fixture.Unreachable
	noon                             = fixture.Noon
)

// fakeCluster is a fake API server with a fake etcd cluster. In addition to observetest.Cluster,
// it accepts writes: it checks their preconditions, and changes its objects.
type fakeCluster struct {
	*observetest.Cluster
	patches    []patch.Patch          // accepted patches of the StatefulSet
	deletes    map[string]PodIdentity // accepted deletions, by name of the pod
	kubeEvents []*eventsv1.Event
}

// newFakeCluster returns a healthy, locked StatefulSet db/etcd. All its pods run the same revision.
func newFakeCluster(replicas int) *fakeCluster {
	return &fakeCluster{Cluster: observetest.New(replicas), deletes: map[string]PodIdentity{}}
}

// withNewTemplate gives the StatefulSet a new template that no pod runs yet.
func (c *fakeCluster) withNewTemplate() *fakeCluster {
	c.Outdated()
	return c
}

// changeBefore makes a change right before each request of this name, as another client could.
func (c *fakeCluster) changeBefore(request string, change func()) {
	c.Before[request] = func() {
		c.Mu.Lock()
		defer c.Mu.Unlock()
		change()
	}
}

// PatchSet changes the StatefulSet, or returns a conflict like the API server.
func (c *fakeCluster) PatchSet(ctx context.Context, _, name string, patch patch.Patch) error {
	if err := c.StartCall(ctx, "patch statefulset"); err != nil {
		return err
	}
	c.Mu.Lock()
	defer c.Mu.Unlock()
	next, err := c.applyPatch(patch)
	if err != nil {
		return err
	}
	if next.ResourceVersion != c.StatefulSet.ResourceVersion || next.UID != c.StatefulSet.UID {
		return apierrors.NewConflict(schema.GroupResource{Group: "apps", Resource: "statefulsets"}, name, fmt.Errorf("the object has been modified"))
	}
	c.patches = append(c.patches, patch)
	if !equality.Semantic.DeepEqual(next.Spec, c.StatefulSet.Spec) {
		next.Generation++
	}
	c.StatefulSet = next
	c.Touch()
	return nil
}

// applyPatch returns the StatefulSet with the patch, and does not store it.
func (c *fakeCluster) applyPatch(patch patch.Patch) (*appsv1.StatefulSet, error) {
	current, err := json.Marshal(c.StatefulSet)
	if err != nil {
		return nil, err
	}
	var patched []byte
	switch patch.Type {
	case types.MergePatchType:
		patched, err = jsonpatch.MergePatch(current, patch.Body)
	case types.JSONPatchType:
		var operations jsonpatch.Patch
		operations, err = jsonpatch.DecodePatch(patch.Body)
		if err == nil {
			patched, err = operations.Apply(current)
		}
	}
	if err != nil {
		return nil, err
	}
	next := &appsv1.StatefulSet{}
	return next, json.Unmarshal(patched, next)
}

// DeletePod deletes the pod, or returns a conflict like the API server.
func (c *fakeCluster) DeletePod(ctx context.Context, _, name string, expected PodIdentity) error {
	if err := c.StartCall(ctx, "delete pod "+name); err != nil {
		return err
	}
	c.Mu.Lock()
	defer c.Mu.Unlock()
	p := c.Pods[name]
	if p == nil {
		return notFound("pods", name)
	}
	if string(p.UID) != expected.UID || p.ResourceVersion != expected.ResourceVersion {
		return apierrors.NewConflict(schema.GroupResource{Resource: "pods"}, name, fmt.Errorf("precondition failed"))
	}
	c.deletes[name] = expected
	delete(c.Pods, name)
	return nil
}

// RecordEvent remembers the Kubernetes Event.
func (c *fakeCluster) RecordEvent(ctx context.Context, e *eventsv1.Event) error {
	if err := c.StartCall(ctx, "record event"); err != nil {
		return err
	}
	c.Mu.Lock()
	defer c.Mu.Unlock()
	c.kubeEvents = append(c.kubeEvents, e)
	return nil
}

// newObserver returns an observer of the fake cluster. Its clock stands still.
func newObserver(cluster *fakeCluster) *observe.Observer {
	now := time.Now()
	return &observe.Observer{API: cluster, NewEtcdAPI: func(snapshot.Limits) members.API { return cluster }, Clock: func() time.Time { return now }, Log: slog.New(slog.DiscardHandler)}
}

// The partitions of a StatefulSet with three replicas.
const (
	mayReplaceNone  = 3 // Kubernetes replaces no pod
	mayReplaceEtcd2 = 2 // Kubernetes may replace the pod etcd-2
)

// partition returns the partition of the update strategy.
func partition(set *appsv1.StatefulSet) int { return observe.Read(set, nil, noon).Set.Partition }

func (*fakeCluster) CreateJob(context.Context, *batchv1.Job) error {
	return errors.New("this cluster runs no Jobs")
}

func (*fakeCluster) DeleteJob(context.Context, string, string, string) error {
	return errors.New("this cluster runs no Jobs")
}
