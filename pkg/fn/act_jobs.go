package fn

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// callForJob creates or deletes the Job. The next event reads what has come of it.
func (a *Actor) callForJob(ctx context.Context, observed *observe.Observation, e roll.Effect) error {
	var err error
	if e.Kind == roll.CreateJob {
		err = a.API.CreateJob(ctx, observed.NewJob)
	} else {
		err = a.API.DeleteJob(ctx, observed.Target.Namespace, e.Job, e.JobUID)
	}
	if err == nil || e.Kind == roll.DeleteJob && apierrors.IsNotFound(err) {
		return nil
	}
	return fmt.Errorf("job %s/%s: %w", observed.Target.Namespace, e.Job, err)
}
