package events

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
)

// NewDiverged is the event with which the trigger asks the function to check a StatefulSet. All these events about one
// rollout belong to the same trace.
func NewDiverged(t Target, d Diverged, at time.Time) event.Event {
	return newCheck(TypeDiverged, t, d, at)
}

// NewHeld is NewDiverged for a rollout that d.Hold does not let start.
func NewHeld(t Target, d Diverged, at time.Time) event.Event { return newCheck(TypeHeld, t, d, at) }

func newCheck(eventType string, t Target, d Diverged, at time.Time) event.Event {
	e := newEvent(eventType, SourceTrigger, t, at, d, at.UTC().Format(time.RFC3339Nano))
	setSequence(&e, d.Seq)
	setTrace(&e, rootTrace(fingerprint(t.Subject(), d.UID, d.TargetRevision), e.ID()))
	return e
}

// NewContinue is the event with which the function asks itself for the next step, but not before the time notBefore
// (zero: at once). seq is the sequence number of the last step. parent is the event that the function answers, or nil.
// The new event continues the trace of parent. If parent is delivered twice, both answers have the same id.
func NewContinue(t Target, seq int64, at, notBefore time.Time, parent *event.Event) event.Event {
	e := newEvent(TypeContinue, SourceFunction, t, at, Continue{Seq: seq}, strconv.FormatInt(seq, 10), parentID(parent))
	setSequence(&e, seq)
	if !notBefore.IsZero() {
		e.SetExtension(ExtNotBefore, notBefore.UTC().Format(time.RFC3339Nano))
	}
	setTrace(&e, childTrace(e.ID(), parent))
	return e
}

// NewResume is the event with which a person asks the function to continue a halted rollout. haltID names the halt.
func NewResume(t Target, haltID string, at time.Time) event.Event {
	e := newEvent(TypeResume, SourcePerson, t, at, Resume{HaltID: haltID}, haltID, at.UTC().Format(time.RFC3339Nano))
	setTrace(&e, rootTrace(e.ID(), e.ID())) // a trace of its own
	return e
}

// NewReport is an event that only reports what has happened. parent is the event to which this report is the answer, or
// nil. A payload that is larger than MaxData is shortened.
func NewReport(t Target, report Report, at time.Time, parent *event.Event) event.Event {
	body := marshalShort(report)
	// If parent is delivered twice, both reports get the same id, so that receivers can ignore the second one.
	e := newEvent(report.Type(), SourceFunction, t, at, body, strconv.FormatInt(report.Sequence(), 10), parentID(parent), string(body))
	setSequence(&e, report.Sequence())
	setTrace(&e, childTrace(e.ID(), parent))
	return e
}

// FormatSequence formats the attribute named sequence. The CloudEvents specification requires text that sorts like the
// numbers, so zeros are added in front. [Parse] accepts any decimal number.
func FormatSequence(seq int64) string { return fmt.Sprintf("%019d", seq) }

// newEvent returns an event with the attributes that all events of etcdroll have. The trace is still missing.
// idParts tell the event from others of its type about the same StatefulSet.
func newEvent(eventType, source string, t Target, at time.Time, payload any, idParts ...string) event.Event {
	e := event.New(event.CloudEventsVersionV1)
	e.SetID(fingerprint(append([]string{eventType, t.Subject()}, idParts...)...))
	e.SetType(eventType)
	e.SetSource(source)
	e.SetSubject(t.Subject())
	e.SetTime(at.UTC())
	e.SetExtension(ExtPartitionKey, t.Subject()) // so that a broker keeps the events about one StatefulSet in order
	body, _ := json.Marshal(payload)             // a struct of this package, or its JSON, always marshals
	_ = e.SetData(event.ApplicationJSON, body)
	return e
}

func setSequence(e *event.Event, seq int64) { e.SetExtension(ExtSequence, FormatSequence(seq)) }

// marshalShort returns the report as JSON. It shortens the report until it fits into MaxData.
func marshalShort(report Report) json.RawMessage {
	for {
		body, err := json.Marshal(report)
		if err == nil && len(body) <= MaxData {
			return body
		}
		shorter, wasShortened := report.shortened()
		if !wasShortened { // nothing is left to remove
			return body
		}
		report = shorter
	}
}

// parentID is the id of the event that is answered; "" if there is none.
func parentID(parent *event.Event) string {
	if parent == nil || parent.Context == nil {
		return ""
	}
	return parent.ID()
}

// fingerprint returns a hash of its parts, as 32 hex digits. Each part is written with its length, so that ("a", "bc") and ("ab", "c") differ.
func fingerprint(parts ...string) string {
	h := sha256.New()
	for _, part := range parts {
		fmt.Fprintf(h, "%d:%s,", len(part), part)
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}
