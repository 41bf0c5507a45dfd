package trigger

import (
	"context"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/stored/ownership"
	"github.com/etcdroll/etcdroll/pkg/events"
)

// A StatefulSet that loses its label leaves the cache just like a deleted one. So the trigger looks once whether it is
// still there.

// lostLabelLasts is how long the metric shows a lost label, unless the label returns.
const lostLabelLasts = 24 * time.Hour

// vanished is a StatefulSet that has left the cache.
type vanished struct {
	goneAt   time.Time
	lostAt   time.Time // zero until the trigger has found it without its label
	reported bool      // to the function, which writes the Event
}

func (c *Cache) lostLabel(ctx context.Context, target events.Target) (bool, error) {
	if c.informersOf(target.Namespace) == nil { // the StatefulSet has left the cache together with its namespace
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, preflightTimeout)
	defer cancel()
	list, err := c.clients.metadata.Resource(setsResource).Namespace(target.Namespace).List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + target.Name})
	if isRefusal(err) {
		c.doubt(target.Namespace)
	}
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(list.Items, func(set metav1.PartialObjectMetadata) bool {
		return set.Name == target.Name && ownership.LostLabel(&set)
	}), nil
}

// reportIfLabelLost queues the StatefulSet again until it knows, and until the function has accepted the event.
func (t *Trigger) reportIfLabelLost(ctx context.Context, key string) {
	t.mu.Lock()
	set, hasVanished := t.vanished[key]
	t.mu.Unlock()
	if !hasVanished || set.reported {
		return
	}
	var target events.Target
	target.Namespace, target.Name, _ = strings.Cut(key, "/")
	lost, err := t.Store.(*Cache).lostLabel(ctx, target)
	if lost {
		if set.lostAt.IsZero() {
			set.lostAt = time.Now()
			t.Log.Warn("label lost: etcdroll no longer guards this StatefulSet", "set", key, "label", keys.LabelManaged)
		}
		const wantReply = true
		set.reported = events.ResultOf(t.Sink.Send(ctx, events.NewDiverged(target, events.Diverged{Reason: "the label is lost"}, time.Now()), wantReply)) != events.ResultFailed
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.states[key] != nil || !lost && err == nil {
		delete(t.vanished, key)
	} else if t.vanished[key] = set; !set.reported {
		t.queue.AddAfter(key, t.delay.When(key))
	}
}
