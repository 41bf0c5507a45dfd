package trigger

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/typed/coordination/v1/fake"
	clienttesting "k8s.io/client-go/testing"
)

func TestALostLeaseNamesARefusalThatStillHolds(t *testing.T) {
	leases := coordinationv1.Resource("leases")
	refused := apierrors.NewForbidden(leases, "trigger", errors.New(`cannot update resource "leases"`))
	conflict := apierrors.NewConflict(leases, "trigger", errors.New("modified"))
	for name, c := range map[string]struct {
		updates []error // the first one takes the lease, and the last one repeats
		named   bool
	}{
		"each renewal is refused":         {[]error{nil, refused}, true},
		"the last try runs out of time":   {[]error{nil, refused, context.DeadlineExceeded}, true},
		"a later renewal succeeds":        {[]error{nil, refused, nil, context.DeadlineExceeded}, false},
		"another replica writes later on": {[]error{nil, refused, conflict}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				api := &fake.FakeCoordinationV1{Fake: &clienttesting.Fake{}}
				api.AddReactor("update", "leases", func(clienttesting.Action) (bool, runtime.Object, error) {
					err := c.updates[0]
					if len(c.updates) > 1 {
						c.updates = c.updates[1:]
					}
					return true, &coordinationv1.Lease{}, err
				})
				lease := Lease{Client: api, Name: "trigger", Identity: "one", Duration: 15 * time.Second, Renew: 10 * time.Second, Retry: 2 * time.Second}
				err := lease.Lead(t.Context(), func(ctx context.Context) { <-ctx.Done() })
				if !errors.Is(err, ErrLeaseLost) || errors.Is(err, refused) != c.named {
					t.Errorf("Lead returned %v", err)
				}
			})
		})
	}
}
