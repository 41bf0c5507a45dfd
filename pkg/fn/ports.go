package fn

import (
	"context"

	"github.com/cloudevents/sdk-go/v2/event"
	batchv1 "k8s.io/api/batch/v1"
	eventsv1 "k8s.io/api/events/v1"

	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// API is what etcdroll needs from the Kubernetes API server.
type API interface {
	observe.API

	PatchSet(ctx context.Context, namespace, name string, patch patch.Patch) error
	DeletePod(ctx context.Context, namespace, name string, expected PodIdentity) error
	CreateJob(ctx context.Context, job *batchv1.Job) error
	// DeleteJob deletes the Job with this UID, and its pods.
	DeleteJob(ctx context.Context, namespace, name, uid string) error
	RecordEvent(ctx context.Context, e *eventsv1.Event) error
}

// PodIdentity names exactly the pod that was observed. The API server refuses to delete a
// pod that was replaced or changed since then.
type PodIdentity struct {
	UID             string
	ResourceVersion string
}

// Poster posts an event to the sink. events.Sender implements it.
type Poster interface {
	Send(ctx context.Context, e event.Event, wantReply bool) (events.Response, error)
}

// Checkpoint is a function that tests use to end the process at a critical point. It is
// nil in production.
type Checkpoint func(name string)

// The points at which a test can end the process: before and after the write to the StatefulSet, and
// before and after the call that follows it. This call moves the leader or deletes a pod.
const (
	BeforeWrite  = "before-write"
	AfterWrite   = "after-write"
	BeforeEffect = "before-effect"
	AfterEffect  = "after-effect"
)

// reach tells a test that the process has come to this point. Outside tests, c is nil.
func (c Checkpoint) reach(name string) {
	if c != nil {
		c(name)
	}
}
