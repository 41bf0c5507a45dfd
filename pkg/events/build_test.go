package events

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
)

// A broker may drop an event that has the id of an earlier one.
// Case SS-15 in test/checks/cases.
func TestEachRequestOfTheTriggerHasItsOwnID(t *testing.T) {
	first := NewDiverged(etcd, diverged(), noon)
	for name, other := range map[string]event.Event{
		"later":                   NewDiverged(etcd, diverged(), noon.Add(time.Nanosecond)),
		"for another StatefulSet": NewDiverged(Target{Namespace: "prod", Name: "other"}, diverged(), noon),
	} {
		if other.ID() == first.ID() {
			t.Errorf("a request %s has the same id", name)
		}
	}
}

// When an event is delivered twice, the function answers twice. Both answers must have the same id.
func TestARepeatedDeliveryGetsAnswersWithTheSameID(t *testing.T) {
	parent := NewDiverged(etcd, diverged(), noon)
	a, b := NewContinue(etcd, 8, noon, noon, &parent), NewContinue(etcd, 8, noon.Add(time.Minute), noon, &parent)
	if a.ID() != b.ID() {
		t.Error("two answers to one event differ in id")
	}
	next := NewContinue(etcd, 8, noon, noon, &a)
	if next.ID() == a.ID() {
		t.Error("the answer to the answer has the same id again")
	}
}

// A traceparent has the form 00-<trace id>-<span id>-<flags>. The answer has the same trace id, but a span id of its own.
func TestAnAnswerContinuesTheTraceOfItsParent(t *testing.T) {
	parent := NewDiverged(etcd, diverged(), noon)
	parent.SetExtension("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00")
	parent.SetExtension("tracestate", "vendor=1")
	child := NewContinue(etcd, 8, noon, noon, &parent)
	got := TraceOf(&child)
	if !strings.HasPrefix(got.Parent, "00-0af7651916cd43dd8448eb211c80319c-") || !strings.HasSuffix(got.Parent, "-00") {
		t.Errorf("trace id or flags lost: %q", got.Parent)
	}
	if strings.Contains(got.Parent, "b7ad6b7169203331") || got.State != "vendor=1" {
		t.Errorf("the span id is the old one, or the state is lost: %+v", got)
	}
	parent.SetExtension("traceparent", "garbage")
	orphan := NewContinue(etcd, 8, noon, noon, &parent)
	if got := TraceOf(&orphan); got.Parent == "" || got.State != "" {
		t.Errorf("a broken trace should be replaced by a new one: %+v", got)
	}
}

func TestEveryEventCarriesSubjectPartitionKeyAndSequence(t *testing.T) {
	for _, e := range []event.Event{
		NewDiverged(etcd, diverged(), noon), NewContinue(etcd, 7, noon, noon, nil),
		NewReport(etcd, Converged{Seq: 7}, noon, nil),
	} {
		key, _ := Extension(e, ExtPartitionKey)
		seq, _ := Extension(e, ExtSequence)
		if e.Subject() != "prod/etcd" || key != "prod/etcd" || seq != FormatSequence(7) || !e.Time().Equal(noon) {
			t.Errorf("%s: subject %q, partitionkey %q, sequence %q, time %s", e.Type(), e.Subject(), key, seq, e.Time())
		}
	}
}

func TestReportsAreShortenedToTheSizeLimit(t *testing.T) {
	long := strings.Repeat("ü long <story> ", 200) // in JSON, "ü" and "<" take several bytes
	blocked := Blocked{Seq: 1, Reason: "GatesFailed", Message: long}
	for range 30 {
		blocked.Objections = append(blocked.Objections, Objection{Gate: "CaughtUp", Measured: "etcd-1 is 6120 entries behind"})
	}
	converged := Converged{Seq: 1, Overrides: []string{"ReadyLongEnough"}}
	for range 99 {
		converged.Members = append(converged.Members, MemberTime{Pod: "etcd-1", Seconds: 12.5})
	}
	for _, report := range []Report{
		Stepped{Message: long}, blocked, Halted{Message: long, Remedy: long}, converged,
		Blocked{Objections: []Objection{{Gate: "x", Measured: long}}},
	} {
		e := NewReport(etcd, report, noon, nil)
		if n := len(e.Data()); n > MaxData || n < 20 { // less than 20 bytes would be an empty report
			t.Errorf("%s: %d bytes", report.Type(), n)
		}
		if !json.Valid(e.Data()) {
			t.Errorf("%s: not JSON: %s", report.Type(), e.Data())
		}
	}
	var kept Blocked
	e := NewReport(etcd, blocked, noon, nil)
	if err := json.Unmarshal(e.Data(), &kept); err != nil || len(kept.Objections)+kept.Omitted != 30 {
		t.Errorf("%d objections kept, %d omitted (%v), want 30 together", len(kept.Objections), kept.Omitted, err)
	}
}
