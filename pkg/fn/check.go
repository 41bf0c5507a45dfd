package fn

import (
	"encoding/json"

	"github.com/cloudevents/sdk-go/v2/event"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// toCheck returns the intent of an event that asks for a check of the StatefulSet. The trigger names the
// state of the StatefulSet that it has seen. An event without a UID, as from a script, names none, even if it has a
// sequence number of 0.
func toCheck(e *event.Event, r events.Request) roll.Intent {
	check := roll.Intent{Kind: roll.Check, Hold: new(rollout.Hold(r.Hold))}
	var data struct {
		events.Diverged
		Seq *int64 `json:"seq"` // a missing one is not 0
	}
	if json.Unmarshal(e.Data(), &data) != nil {
		return check
	}
	if data.UID != "" {
		check.Seen = roll.Seen{UID: data.UID, Generation: data.Generation, Revision: data.TargetRevision, Seq: data.Seq}
	}
	check.Dropped = toDropped(data.Dropped)
	return check
}

// seenEarlier says that a is certainly an older state of the same StatefulSet than b.
func seenEarlier(a, b roll.Seen) bool {
	olderSpec := a.Generation != 0 && a.Generation < b.Generation
	olderRecord := a.Seq != nil && b.Seq != nil && *a.Seq < *b.Seq
	return a.UID == b.UID && (olderSpec || olderRecord && a.Generation == b.Generation)
}

// toDropped makes what the trigger tells fit for the record: its texts are short, and its reasons are ones that this
// version can explain.
func toDropped(told rollout.Dropped) rollout.Dropped {
	const longestName = 100
	if len(validation.IsDNS1123Subdomain(told.FailedJob)) > 0 { // it becomes part of a printed command
		told.FailedJob = ""
	}
	for _, text := range []*string{&told.ID, &told.UID, &told.Target, &told.Base, &told.Finding, &told.FailedJob} {
		*text = safetext.OneLine(*text, longestName)
	}
	if told.Doubt != nil && len(validation.IsDNS1123Label(told.Doubt.ID)) > 0 { // so does this
		told.Doubt.ID = "doubt-0"
	}
	known := func(reason, otherwise rollout.Reason) rollout.Reason {
		if reason != "" && roll.Explain(reason).Reason == "" {
			return otherwise
		}
		return reason
	}
	told.Halt, told.Refusal = known(told.Halt, rollout.ReasonRecordLost), known(told.Refusal, rollout.ReasonGatesFailed)
	return told
}
