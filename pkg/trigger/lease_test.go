package trigger

import (
	"context"
	"errors"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/typed/coordination/v1/fake"
	clienttesting "k8s.io/client-go/testing"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

// newLease returns the lease for one replica. Its times are short.
func newLease(t *testing.T, api *fakeAPIServer, replica string) Lease {
	t.Helper()
	c, err := connect(Options{Kubeconfig: api.kubeconfig(t)}, NewMetrics())
	if err != nil {
		t.Fatal(err)
	}
	return Lease{
		Client: c.coordination, Namespace: "prod", Name: "etcdroll-trigger", Identity: replica,
		Duration: 1500 * time.Millisecond, Renew: time.Second, Retry: 100 * time.Millisecond,
	}
}

func TestOneReplicaLeadsAndTheOtherTakesOver(t *testing.T) {
	api := newAPIServer(t)
	startReplica := func(name string) (leading chan struct{}, stop func(), ended chan error) {
		ctx, stop := context.WithCancel(t.Context())
		leading, ended = make(chan struct{}), make(chan error, 1)
		go func() {
			ended <- newLease(t, api, name).Lead(ctx, func(ctx context.Context) {
				close(leading)
				<-ctx.Done()
			})
		}()
		return leading, stop, ended
	}
	firstLeads, stopFirst, firstEnded := startReplica("one")
	<-firstLeads
	secondLeads, stopSecond, secondEnded := startReplica("two")
	select {
	case <-secondLeads:
		t.Fatal("both replicas lead")
	case <-time.After(300 * time.Millisecond):
	}
	stopFirst()
	if err := waitForEnd(t, firstEnded); err != nil {
		t.Errorf("the first replica ended with %v", err)
	}
	select {
	case <-secondLeads:
	case <-time.After(30 * time.Second):
		t.Fatal("the second replica does not take over")
	}
	stopSecond()
	if err := waitForEnd(t, secondEnded); err != nil {
		t.Errorf("the second replica ended with %v", err)
	}
}

// Another replica writes its own name into the lease.
// Case CG-09 in test/checks/cases.
func TestLeadEndsWhenTheLeaseIsLost(t *testing.T) {
	api := newAPIServer(t)
	workBegan, workEnded := make(chan struct{}), make(chan struct{})
	ended := make(chan error, 1)
	go func() {
		ended <- newLease(t, api, "one").Lead(t.Context(), func(ctx context.Context) {
			close(workBegan)
			<-ctx.Done()
			close(workEnded)
		})
	}()
	<-workBegan
	api.mu.Lock()
	taken := api.lease.DeepCopy()
	taken.Spec.HolderIdentity, taken.Spec.RenewTime = new("two"), new(metav1.NowMicro())
	taken.Spec.LeaseDurationSeconds, taken.ResourceVersion = new(int32(3600)), "changed"
	api.lease = taken
	api.mu.Unlock()
	if err := waitForEnd(t, ended); !errors.Is(err, ErrLeaseLost) {
		t.Errorf("Lead returned %v", err)
	}
	<-workEnded
}

func TestALeaseThatIsTakenRightAfterItsCreationIsNotHeld(t *testing.T) {
	api := &fake.FakeCoordinationV1{Fake: &clienttesting.Fake{}}
	api.AddReactor("get", "leases", func(clienttesting.Action) (bool, runtime.Object, error) {
		return true, &coordinationv1.Lease{Spec: coordinationv1.LeaseSpec{HolderIdentity: new("two")}}, nil
	})
	lock := &checkedLock{LeaseLock: resourcelock.LeaseLock{Client: api}}
	if err := lock.Create(t.Context(), resourcelock.LeaderElectionRecord{HolderIdentity: "one"}); !errors.Is(err, ErrLeaseLost) || lock.held {
		t.Errorf("error %v, held %v", err, lock.held)
	}
}
