package trigger

import (
	"context"
	"errors"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/pkg/trigger/webhook"
)

// This file joins the webhook for evictions to the rest of the trigger.

// permitsTimeout limits the read of the webhook's Lease before an event.
const permitsTimeout = 2 * time.Second

func newPermits(options Options, clients apiClients) *webhook.Permits {
	namespace := options.leaseNamespace()
	return &webhook.Permits{
		Client: clients.permits.Leases(namespace),
		Lease:  metav1.ObjectMeta{Namespace: namespace, Name: options.LeaseName + keys.PermitsLeaseSuffix, OwnerReferences: clients.leaseOwner},
	}
}

// review gives the trigger its webhook, which shares its cache and sink. It must be called before Changed.
func (t *Trigger) review(api webhook.API, permits *webhook.Permits) {
	t.reviewer = &webhook.Reviewer{Store: t.Store, API: api, Dropped: t.dropped, Permits: permits, Sink: t.Sink, Metrics: t.Metrics, Log: t.Log}
}

// dropped is what the function has still to be told about lost annotations of the StatefulSet.
func (t *Trigger) dropped(key string) rollout.Dropped {
	t.mu.Lock()
	defer t.mu.Unlock()
	if state := t.states[key]; state != nil && state.memory.dropped != nil {
		return *state.memory.dropped
	}
	return rollout.Dropped{}
}

// waitsForEviction says that an event could restart a member, while a trigger may just have let another one go. The function
// cannot know that until the pod terminates. The lock of a StatefulSet never waits.
func (t *Trigger) waitsForEviction(ctx context.Context, key string, o roll.Observed) bool {
	if t.reviewer == nil || len(o.Outdated()) == 0 || o.Set.Unlocked() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, permitsTimeout)
	defer cancel()
	const exceptNoPod = ""
	err := t.reviewer.Permits.Check(ctx, key, exceptNoPod)
	switch {
	case err == nil, apierrors.IsForbidden(err): // without this permission, no trigger can note a pod either
		return false
	case !errors.Is(err, webhook.ErrPermitted):
		t.Log.Warn("the rollout waits", "set", key, "error", err)
	}
	return true
}

// sendLater takes back an event that was due.
func (t *Trigger) sendLater(key string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if state := t.states[key]; state != nil {
		state.changed, state.unseen = true, true
	}
	t.queue.AddAfter(key, firstDelay)
}
