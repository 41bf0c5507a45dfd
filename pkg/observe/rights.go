package observe

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// RepairRights is an API that can say more about its permissions. Without it, etcdroll never sets the current revision.
type RepairRights interface {
	MayPatchStatus(ctx context.Context, namespace, name string) (bool, error)
	// TryDeletePod makes a dry run, which admission policies see too.
	TryDeletePod(ctx context.Context, namespace, name string) error
}

// askRights asks for the permissions that an operator may leave out. index is that of the pod to delete, or -1.
func (o *Observer) askRights(ctx context.Context, s *Observation, index int) error {
	namespace := s.Target.Namespace
	rights, knowsMore := o.API.(RepairRights)
	may, err := o.API.MayDeletePods(ctx, namespace)
	if may && knowsMore && s.Pod(index).Ready { // a policy may confine the permission to pods that are down
		err = rights.TryDeletePod(ctx, namespace, s.Set.PodName(index))
		if apierrors.IsForbidden(err) {
			s.DeleteRefusal = safetext.EachCause(err.Error(), detailLength)
		}
	}
	if s.MayDelete, err = allowed(may, err); err != nil {
		return fmt.Errorf("ask for the permission to delete pods in %s: %w", namespace, err)
	}
	s.MaySetRevision = snapshot.No
	if !knowsMore || s.Set.Strategy != snapshot.RollingUpdate {
		return nil
	}
	if s.MaySetRevision, err = allowed(rights.MayPatchStatus(ctx, namespace, s.Target.Name)); err != nil {
		return fmt.Errorf("ask for the permission to patch statefulsets/status in %s: %w", namespace, err)
	}
	return nil
}

func allowed(may bool, err error) (snapshot.Answer, error) {
	switch {
	case err != nil && !apierrors.IsForbidden(err):
		return snapshot.Unknown, err
	case may && err == nil:
		return snapshot.Yes, nil
	}
	return snapshot.No, nil
}
