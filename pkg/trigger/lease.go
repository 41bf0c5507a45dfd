package trigger

import (
	"context"
	"errors"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

// ErrLeaseLost says that another replica leads now, or that the API server could not be reached for too long.
var ErrLeaseLost = errors.New("lost the lease; another replica may lead now")

// Lease lets only one of several replicas send events. roll-fn takes each step once, however many events ask for it.
// But two replicas could give the same free place to different rollouts.
type Lease struct {
	Client          coordination.LeasesGetter
	Namespace, Name string
	Identity        string
	Owner           []metav1.OwnerReference // with its owner, Kubernetes deletes the lease
	// Duration is how long the lease is valid without renewal. Renew is how long the replica tries to renew it. Retry
	// is the pause between two tries.
	Duration, Renew, Retry time.Duration
}

// Lead waits for the lease and then runs work. When ctx ends and work has returned, it gives the lease back and returns
// nil. It returns ErrLeaseLost if it could not renew the lease, or an error that names the permission that it needs.
func (l Lease) Lead(ctx context.Context, work func(ctx context.Context)) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	lost := false
	working := make(chan struct{}, 1) // full while work runs
	lock := &checkedLock{onRefusal: stop, LeaseLock: resourcelock.LeaseLock{
		LeaseMeta:  metav1.ObjectMeta{Namespace: l.Namespace, Name: l.Name, OwnerReferences: l.Owner},
		Client:     l.Client,
		LockConfig: resourcelock.ResourceLockConfig{Identity: l.Identity},
	}}
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: lock, LeaseDuration: l.Duration, RenewDeadline: l.Renew, RetryPeriod: l.Retry,
		Name: l.Name, // no ReleaseOnCancel, which gives the lease back while work still runs
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(ctx context.Context) {
				working <- struct{}{}
				defer func() { <-working }()
				work(ctx)
			},
			OnStoppedLeading: func() { lost = ctx.Err() == nil }, // otherwise the trigger itself has stopped the election
		},
	})
	if err != nil {
		return fmt.Errorf("prepare leader election: %w", err)
	}
	elector.Run(ctx)
	working <- struct{}{} // wait until work has returned
	defer func() { <-working }()
	switch {
	case !lock.held && lock.refusal != nil:
		return lock.refusal
	case lost && lock.refusal != nil: // it held the lease, and the API server refused to renew it
		return fmt.Errorf("%w: %w", ErrLeaseLost, lock.refusal)
	case lost:
		return ErrLeaseLost
	case lock.held:
		l.giveBack(context.WithoutCancel(ctx), &lock.LeaseLock)
	}
	return nil
}

// giveBack lets another replica take over at once. If this fails, it does so when the lease has expired.
func (l Lease) giveBack(ctx context.Context, lock resourcelock.Interface) {
	ctx, cancel := context.WithTimeout(ctx, l.Renew)
	defer cancel()
	record, _, err := lock.Get(ctx)
	if err != nil || record.HolderIdentity != l.Identity {
		return
	}
	record.HolderIdentity, record.LeaseDurationSeconds = "", 1
	_ = lock.Update(ctx, *record)
}

// checkedLock ends Lead at once if the API server refuses the lease, for example because an RBAC permission is missing. The
// elector alone would try again for ever.
//
// Once this replica has held the lease, a refusal does not end Lead at once, because an API server that has just started
// refuses everything for a moment. Lead then ends only if the lease cannot be renewed in time.
type checkedLock struct {
	resourcelock.LeaseLock
	onRefusal func() // ends Lead

	// The elector makes all its requests in the goroutine of Lead, so these need no mutex.
	held    bool  // this replica has held the lease
	refusal error // the latest refusal, until the API server authorizes a write
}

// Get reads the lease.
func (l *checkedLock) Get(ctx context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	record, raw, err := l.LeaseLock.Get(ctx)
	return record, raw, l.endIfRefused(err)
}

// Create creates the lease with an owner, so that Kubernetes deletes both together. The elector alone would set no owner.
func (l *checkedLock) Create(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	lease := &coordinationv1.Lease{ObjectMeta: l.LeaseMeta, Spec: resourcelock.LeaderElectionRecordToLeaseSpec(&record)}
	if _, err := l.Client.Leases(lease.Namespace).Create(ctx, lease, metav1.CreateOptions{}); err != nil {
		return l.afterWrite(err)
	}
	read, _, err := l.LeaseLock.Get(ctx) // the elector can only update a lease that it has read
	if err == nil && read.HolderIdentity != record.HolderIdentity {
		err = ErrLeaseLost // the next renewal would overwrite the other holder
	}
	return l.afterWrite(err)
}

// Update takes, renews or gives back the lease.
func (l *checkedLock) Update(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	return l.afterWrite(l.LeaseLock.Update(ctx, record))
}

// afterWrite handles the result of a write to the lease, and returns it. A successful write shows that this replica has held the
// lease, and so has all permissions.
func (l *checkedLock) afterWrite(err error) error {
	if err == nil {
		l.held = true
	}
	if err == nil || apierrors.IsConflict(err) { // a try that runs out of time says nothing about permissions
		l.refusal = nil
	}
	return l.endIfRefused(err)
}

// endIfRefused ends Lead if err says that this replica lacks a permission. It returns err in any case.
func (l *checkedLock) endIfRefused(err error) error {
	if refusal := permissionError(err); refusal != nil {
		l.refusal = refusal
		if !l.held {
			l.onRefusal()
		}
	}
	return err
}
