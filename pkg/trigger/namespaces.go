package trigger

import (
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// The Roles of the trigger are deleted together with their namespace. So whoever may delete one namespace of the list
// could stop etcdroll for all others, if the trigger needed every one of them.

// followNamespace leaves a namespace out while the trigger may not read it, and takes it up when it returns. It returns
// nil when ctx ends, and the missing permission if the trigger has no namespace left.
func (t *Trigger) followNamespace(ctx context.Context, c *Cache, n *watchedNamespace, syncTimeout time.Duration) error {
	for refusal := n.refusal; ; {
		if refusal != nil {
			t.Metrics.setServed(n.name, false)
			t.Log.Warn("namespace not served: its StatefulSets are not guarded, and no rollout begins in a wave above 0. "+
				"Restore it and its Roles, or remove it from --namespaces", "namespace", n.name, "error", refusal.Error())
			if !t.awaitReturn(ctx, c, n, syncTimeout) {
				return nil
			}
			t.Log.Info("namespace served again", "namespace", n.name)
		}
		t.Metrics.setServed(n.name, true)
		if refusal = c.awaitLostPermission(ctx, n); refusal == nil {
			return nil
		}
		n.served.Store(false) // before its StatefulSets are forgotten, or a later wave could begin in between
		if c.servesNone() {
			return refusal
		}
		t.leaveOut(n)
	}
}

// leaveOut forgets the StatefulSets of a namespace, because the cache would only grow stale.
func (t *Trigger) leaveOut(n *watchedNamespace) {
	n.informers.Swap(nil).stop()
	t.mu.Lock()
	keys := slices.Collect(maps.Keys(t.states))
	t.queueStartable()
	t.mu.Unlock()
	for _, key := range keys {
		if strings.HasPrefix(key, n.name+"/") {
			t.Changed(key, byOthers)
		}
	}
}

// awaitReturn returns true when the trigger serves the namespace again, and false when ctx ends.
func (t *Trigger) awaitReturn(ctx context.Context, c *Cache, n *watchedNamespace, syncTimeout time.Duration) bool {
	for sleep(ctx, refusalGrace) {
		err := t.takeUp(ctx, c, n, syncTimeout)
		if err == nil {
			return true
		}
		if !isRefusal(err) && ctx.Err() == nil {
			t.Log.Warn("namespace still not served; the trigger tries again", "namespace", n.name, "error", err.Error())
		}
	}
	return false
}

// takeUp adds a namespace while events are being sent.
func (t *Trigger) takeUp(ctx context.Context, c *Cache, n *watchedNamespace, syncTimeout time.Duration) error {
	if err := c.fill(ctx, n, syncTimeout); err != nil {
		return err
	}
	// The trigger must know all rollouts of the namespace before it queues the first. Otherwise that one could begin
	// beside a running one, over the limit.
	for _, key := range n.informers.Load().sets.GetStore().ListKeys() {
		t.mu.Lock()
		t.refresh(key)
		t.mu.Unlock()
	}
	if err := c.serve(ctx, n, t.Changed); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.queueStartable()
	return nil
}

// unseenRollouts returns a rollout for each namespace that is not served. The trigger cannot tell a deleted namespace
// from a forbidden one with an unfinished rollout, so it assumes one in the default wave. That one is stuck and comes
// last, so it takes no place of the limit, and the holds of later waves name it.
func (t *Trigger) unseenRollouts() (rollouts []*trackedRollout) {
	for _, namespace := range t.unserved() {
		rollouts = append(rollouts, &trackedRollout{key: roll.UnseenSetsIn(namespace), unfinished: true, stuck: true, priority: math.MinInt})
	}
	return rollouts
}

// unserved is empty for a Store that is no Cache, because only that can leave a namespace out.
func (t *Trigger) unserved() []string {
	if c, isCache := t.Store.(*Cache); isCache {
		return c.unserved()
	}
	return nil
}
