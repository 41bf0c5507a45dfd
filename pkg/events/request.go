package events

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	"github.com/cloudevents/sdk-go/v2/types"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// RequestKind says what an event asks for.
type RequestKind string

// The kinds, as the logs show them.
const (
	KindDiverged RequestKind = "diverged" // the trigger's request to check a StatefulSet
	KindContinue RequestKind = "continue" // the function's own request for the next step
	KindResume   RequestKind = "resume"   // a person's request to clear one halt
	KindHeld     RequestKind = "held"     // the trigger's request to report why a rollout may not start
	KindHint     RequestKind = "hint"     // Knative's ApiServerSource has seen a change of a StatefulSet
)

// Request is the part of an event that the function uses.
type Request struct {
	Target Target
	Kind   RequestKind
	// Seq is the sequence number of the rollout record when the event was made, or 0. KindContinue always
	// has it: the function ignores the event if another step was taken since.
	Seq int64
	// HaltID is the halt that KindResume clears; empty for every other kind.
	HaltID string
	// Eviction names the pod that a tool, such as kubectl drain, wants to evict; zero if there is none. Only
	// KindDiverged can have it.
	Eviction Eviction
	// Hold restricts the rollout. Only KindDiverged and KindHeld can have it.
	Hold Hold
	// NotBefore is the earliest time at which the sender wanted the event delivered; zero if it named none.
	NotBefore time.Time
}

// ErrUnknownType says that an event asks for nothing: it is a report, or its type belongs to another program. The
// function then does nothing and answers with success, without a reply event.
var ErrUnknownType = errors.New("event type is not handled")

// ErrNoSuchType comes together with ErrUnknownType if the type looks like one of etcdroll, but does not exist. That is a
// slip, unless the sender is a newer version.
var ErrNoSuchType = errors.New("etcdroll has no such type")

// malformed returns an error that begins with the name of the malformed attribute.
func malformed(field, format string, args ...any) error {
	return fmt.Errorf("%s: %s", field, fmt.Sprintf(format, args...))
}

// kinds has the event types that ask the function to do something.
var kinds = map[string]RequestKind{
	TypeDiverged: KindDiverged,
	TypeHeld:     KindHeld,
	TypeContinue: KindContinue,
	TypeResume:   KindResume,
}

// Parse reads the request from an event. It returns ErrUnknownType (wrapped) for an event that asks for nothing. It
// checks the type first, because mistakes in events of other types do not matter.
func Parse(e event.Event) (Request, error) {
	if e.Context == nil {
		return Request{}, malformed("specversion", "is missing")
	}
	if apiServerSourceType.MatchString(e.Type()) {
		return parseHint(e)
	}
	kind, known := kinds[e.Type()]
	if !known {
		return Request{}, unknownType(e.Type())
	}
	if err := checkAttributes(e); err != nil {
		return Request{}, err
	}
	target, err := ParseSubject(e.Subject())
	if err != nil {
		return Request{}, malformed("subject", "%v", err)
	}
	r := Request{Kind: kind, Target: target}
	readEviction(e, &r)
	if err := cmp.Or(readSequence(e, &r), readNotBefore(e, &r), readHaltID(e, &r), readHold(e, &r)); err != nil {
		return Request{}, err
	}
	return r, nil
}

// unknownType returns the error for a type that asks for nothing. After a slip, it names the type that was meant.
func unknownType(sent string) error {
	requests := []string{TypeResume, TypeDiverged, TypeHeld, TypeContinue}
	all := slices.Concat(requests, []string{TypeStepped, TypeBlocked, TypeHalted, TypeConverged})
	rest, isOurs := strings.CutPrefix(strings.ToLower(sent), "dev.etcdroll.")
	if !isOurs || slices.Contains(all, sent) {
		return fmt.Errorf("%s: %w", quote(sent), ErrUnknownType)
	}
	meant := "one of " + strings.Join(requests, ", ")
	for _, known := range all {
		verb := strings.Split(known, ".")[3]
		if strings.Contains(rest, verb[:4]) { // four letters tell the verbs apart, and match "resumed" or "resuming" too
			meant = known
			break
		}
	}
	return fmt.Errorf("%s: %w, because %w. Send %s", quote(sent), ErrUnknownType, ErrNoSuchType, meant)
}

// checkAttributes checks what every event must have, and the size of its data.
func checkAttributes(e event.Event) error {
	if v := e.SpecVersion(); v != event.CloudEventsVersionV1 {
		return malformed("specversion", "is %s, only %s is understood", quote(v), event.CloudEventsVersionV1)
	}
	if e.ID() == "" {
		return malformed("id", "is missing")
	}
	if e.Source() == "" {
		return malformed("source", "is missing")
	}
	if size := len(e.Data()); size > MaxRequestData {
		return malformed("data", "has %d bytes, at most %d are allowed", size, MaxRequestData)
	}
	return nil
}

var decimal = regexp.MustCompile(`^[0-9]{1,19}$`)

// readSequence reads the sequence number of the rollout record. Only the function's own requests must have one.
func readSequence(e event.Event, r *Request) error {
	text, given := Extension(e, ExtSequence)
	if !given {
		if r.Kind == KindContinue {
			return malformed(ExtSequence, "is missing; a continuation must carry it")
		}
		return nil
	}
	seq, err := strconv.ParseInt(text, 10, 64)
	if err != nil || !decimal.MatchString(text) {
		return malformed(ExtSequence, "%s is not a decimal number from 0 to 2^63-1", quote(text))
	}
	r.Seq = seq
	return nil
}

// readNotBefore reads the time until which the trigger must wait before it sends the event to the function.
func readNotBefore(e event.Event, r *Request) error {
	text, given := Extension(e, ExtNotBefore)
	if !given {
		return nil
	}
	at, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return malformed(ExtNotBefore, "%s is not an RFC 3339 time", quote(text))
	}
	r.NotBefore = at.UTC()
	return nil
}

// haltIDPattern does not check the length. A limit in the expression would slow down every start of the process by
// milliseconds.
var haltIDPattern = regexp.MustCompile(`^[A-Za-z0-9][-A-Za-z0-9._]*$`)

const maxHaltID = 128

// readHaltID reads which halt a person wants to clear.
func readHaltID(e event.Event, r *Request) error {
	if r.Kind != KindResume {
		return nil
	}
	if !isJSON(e.DataContentType()) {
		return malformed("datacontenttype", `%s is not JSON. Send %[2]s; in binary mode, that is the header "Content-Type: %[2]s"`,
			quote(e.DataContentType()), event.ApplicationJSON)
	}
	var data Resume
	if err := json.Unmarshal(e.Data(), &data); err != nil {
		return malformed("data", "is not the JSON of a resume request: %v", err)
	}
	if data.HaltID == "" { // what a script sends that has found no annotation
		return malformed("data.haltId", "is empty. Send the annotation %s of %s. If there is none, the name is wrong or the rollout is not halted",
			keys.AnnotationHaltID, r.Target)
	}
	if len(data.HaltID) > maxHaltID || !haltIDPattern.MatchString(data.HaltID) {
		return malformed("data.haltId", "%s is not the id of a halt", quote(data.HaltID))
	}
	r.HaltID = data.HaltID
	return nil
}

// readEviction reads which pod a tool wants to evict, if any. Everything else in the data of a KindDiverged is only for
// people, so unreadable data is no error.
func readEviction(e event.Event, r *Request) {
	var data Diverged
	if r.Kind == KindDiverged && json.Unmarshal(e.Data(), &data) == nil && data.Eviction != nil {
		r.Eviction = *data.Eviction
	}
}

// readHold reads what restricts the rollout. A hold that cannot be read is an error, because it would count as none.
func readHold(e event.Event, r *Request) error {
	if r.Kind != KindDiverged && r.Kind != KindHeld {
		return nil
	}
	var data struct{ Hold json.RawMessage }
	if json.Unmarshal(e.Data(), &data) == nil && data.Hold != nil {
		if err := json.Unmarshal(data.Hold, &r.Hold); err != nil {
			return malformed("data.hold", "%v", err)
		}
	}
	if _, err := ParseSubject(r.Hold.WaitsFor); err != nil && r.Hold.WaitsFor != "" {
		return malformed("data.hold.waitsFor", "%v", err)
	}
	if r.Kind == KindHeld && r.Hold.WaitsFor == "" && !r.Hold.RequireApproval {
		return malformed("data.hold", "must have waitsFor or requireApproval")
	}
	return nil
}

// Extension returns an extension attribute as text, and whether the event has it. In structured events it may be a JSON
// number.
func Extension(e event.Event, name string) (string, bool) {
	value, ok := e.Extensions()[name]
	if !ok || value == nil {
		return "", false
	}
	text, _ := types.Format(value) // "" for a value of an invalid type
	return text, true
}
