package fn

import (
	"context"
	"errors"
	"fmt"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// JobAPI is an API that can also run rehearsals and hooks.
type JobAPI interface {
	observe.JobReader

	CreateJob(ctx context.Context, job *batchv1.Job) error
	// DeleteJob deletes the Job with this UID, and its pods.
	DeleteJob(ctx context.Context, namespace, name, uid string) error
}

var errNoJobAPI = errors.New("this client of the API server cannot create or delete Jobs")

// callForJob creates or deletes the Job. The next event reads what has come of it.
func (a *Actor) callForJob(ctx context.Context, observed *observe.Observation, e roll.Effect) error {
	api, runsJobs := a.API.(JobAPI)
	if !runsJobs {
		return errNoJobAPI
	}
	var err error
	if e.Kind == roll.CreateJob {
		err = api.CreateJob(ctx, observed.NewJob)
	} else {
		err = api.DeleteJob(ctx, observed.Target.Namespace, e.Job, e.JobUID)
	}
	if err == nil || e.Kind == roll.DeleteJob && apierrors.IsNotFound(err) {
		return nil
	}
	return fmt.Errorf("job %s/%s: %w", observed.Target.Namespace, e.Job, err)
}
