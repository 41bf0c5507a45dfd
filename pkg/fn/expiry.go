package fn

import (
	"time"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// isSurplus says that a check is not worth a slot, because the function has fallen behind and the trigger asks again
// anyway. If the function made each of these checks, the queue in front of it would grow without end.
//
// With a free slot, an expired event is handled like any other. So a wrong clock cannot stall a rollout.
func (h *Handler) isSurplus(e *event.Event, intent roll.Intent) bool {
	text, _ := events.Extension(*e, events.ExtExpiryTime)
	expiry, err := time.Parse(time.RFC3339Nano, text)
	expired := err == nil && h.Clock().After(expiry)
	return intent.Kind == roll.Check && expired && h.turns.working() >= crowded
}
