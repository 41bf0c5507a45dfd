package events

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
)

var (
	etcd = Target{Namespace: "prod", Name: "etcd"}
	noon = time.Date(2026, 11, 30, 12, 0, 0, 123456789, time.UTC)
)

// diverged is the payload of the trigger's request in these tests.
func diverged() Diverged {
	return Diverged{UID: "u-1", Generation: 3, TargetRevision: "etcd-b", Reason: "because", Seq: 7}
}

func TestParseReadsWhatTheConstructorsBuild(t *testing.T) {
	later := noon.Add(1500 * time.Millisecond)
	first := NewDiverged(etcd, diverged(), noon)
	next := NewContinue(etcd, 8, noon, later, &first)
	withEviction := diverged()
	withEviction.Eviction = &Eviction{PodUID: "pod-2", Request: "review-1"}
	for name, c := range map[string]struct {
		event event.Event
		want  Request
	}{
		"diverged": {first, Request{Target: etcd, Kind: KindDiverged, Seq: 7}},
		"eviction": {NewDiverged(etcd, withEviction, noon), Request{Target: etcd, Kind: KindDiverged, Seq: 7, Eviction: Eviction{PodUID: "pod-2", Request: "review-1"}}},
		"continue": {next, Request{Target: etcd, Kind: KindContinue, Seq: 8, NotBefore: later}},
		"resume":   {NewResume(etcd, "etcd-b-7", noon), Request{Target: etcd, Kind: KindResume, HaltID: "etcd-b-7"}},
	} {
		t.Run(name, func(t *testing.T) {
			if err := c.event.Validate(); err != nil {
				t.Fatalf("the constructor made an invalid event: %v", err)
			}
			got, err := Parse(c.event)
			if err != nil {
				t.Fatal(err)
			}
			if got != c.want {
				t.Errorf("got  %+v\nwant %+v", got, c.want)
			}
			if TraceOf(&c.event).Parent == "" {
				t.Error("no trace context")
			}
		})
	}
}

// Case KN-02 in test/checks/cases.
func TestEventsOfUnknownTypesAndReportsAreNoRequests(t *testing.T) {
	foreign := event.New()
	foreign.SetType("dev.knative.sources.ping")
	if _, err := Parse(foreign); !errors.Is(err, ErrUnknownType) {
		t.Errorf("foreign type: %v", err)
	}
	for _, report := range []Report{Stepped{}, Blocked{}, Halted{}, Converged{}} {
		e := NewReport(etcd, report, noon, nil)
		if err := e.Validate(); err != nil {
			t.Errorf("%s: %v", report.Type(), err)
		}
		if _, err := Parse(e); !errors.Is(err, ErrUnknownType) {
			t.Errorf("%s: %v", report.Type(), err)
		}
	}
}

// Case KN-15 in test/checks/cases.
func TestTheErrorNamesTheFieldThatMakesAnEventInvalid(t *testing.T) {
	continueWith := func(change func(*event.Event)) event.Event {
		e := NewContinue(etcd, 8, noon, noon, nil)
		change(&e)
		return e
	}
	resume := func(contentType, data string) event.Event {
		e := NewResume(etcd, "x", noon)
		_ = e.SetData(contentType, []byte(data))
		return e
	}
	for name, c := range map[string]struct {
		event event.Event
		field string
	}{
		"no subject":         {continueWith(func(e *event.Event) { e.SetSubject("") }), "subject"},
		"foreign subject":    {continueWith(func(e *event.Event) { e.SetSubject("kube-system/../x") }), "subject"},
		"no sequence":        {continueWith(func(e *event.Event) { e.SetExtension(ExtSequence, nil) }), "sequence"},
		"negative sequence":  {continueWith(func(e *event.Event) { e.SetExtension(ExtSequence, "-1") }), "sequence"},
		"signed sequence":    {continueWith(func(e *event.Event) { e.SetExtension(ExtSequence, "+1") }), "sequence"},
		"huge sequence":      {continueWith(func(e *event.Event) { e.SetExtension(ExtSequence, "9999999999999999999") }), "sequence"},
		"words as sequence":  {continueWith(func(e *event.Event) { e.SetExtension(ExtSequence, "seven") }), "sequence"},
		"bad notbefore":      {continueWith(func(e *event.Event) { e.SetExtension(ExtNotBefore, "soon") }), "notbefore"},
		"no id":              {continueWith(func(e *event.Event) { e.Context.(*event.EventContextV1).ID = "" }), "id"},
		"no source":          {continueWith(func(e *event.Event) { _ = e.Context.(*event.EventContextV1).SetSource("") }), "source"},
		"old spec":           {continueWith(func(e *event.Event) { e.SetSpecVersion(event.CloudEventsVersionV03) }), "specversion"},
		"large data":         {continueWith(func(e *event.Event) { _ = e.SetData("text/plain", make([]byte, MaxRequestData+1)) }), "data"},
		"resume, no json":    {resume(event.ApplicationJSON, "halt-1"), "data"},
		"resume, other type": {resume("text/plain", `{"haltId":"x"}`), "datacontenttype"},
		"resume, no id":      {resume(event.ApplicationJSON, `{}`), "data.haltId"},
		"resume, odd id":     {resume(event.ApplicationJSON, `{"haltId":"a b"}`), "data.haltId"},
		"resume, long id":    {resume(event.ApplicationJSON, `{"haltId":"`+strings.Repeat("a", 129)+`"}`), "data.haltId"},
		"no context":         {event.Event{}, "specversion"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := Parse(c.event)
			if err == nil || !strings.HasPrefix(err.Error(), c.field+": ") {
				t.Fatalf("got %+v, %v; want an error about %q", got, err, c.field)
			}
			if got != (Request{}) {
				t.Errorf("a refused event still gives %+v", got)
			}
		})
	}
}

// etcdroll writes sequence numbers as text, with zeros in front. Other programs that pass on the event may change this.
func TestAnyDecimalSequenceIsAccepted(t *testing.T) {
	for _, sequence := range []any{"0000000000000000008", "8", int32(8)} {
		e := NewContinue(etcd, 1, noon, noon, nil)
		e.SetExtension(ExtSequence, sequence)
		got, err := Parse(e)
		if err != nil || got.Seq != 8 {
			t.Errorf("%v: %+v, %v", sequence, got, err)
		}
	}
}

// The CloudEvents specification compares sequence numbers as text.
func TestSequencesSortAsText(t *testing.T) {
	if a, b := FormatSequence(9), FormatSequence(10); a >= b {
		t.Errorf("%s does not sort before %s", a, b)
	}
}

// FuzzParse checks that Parse never panics, whatever arrives over HTTP. An accepted event has a valid name and no
// negative sequence number, and only a resume has a halt id.
func FuzzParse(f *testing.F) {
	for _, e := range []event.Event{
		NewDiverged(etcd, diverged(), noon), NewContinue(etcd, 3, noon, noon, nil), NewResume(etcd, "h-1", noon),
		NewReport(etcd, Stepped{Seq: 1}, noon, nil),
	} {
		raw, err := json.Marshal(e)
		if err != nil {
			f.Fatal(err)
		}
		f.Add("application/cloudevents+json", e.Type(), e.Subject(), "3", raw)
		f.Add(event.ApplicationJSON, e.Type(), e.Subject(), "0000000000000000003", e.Data())
	}
	f.Add("application/cloudevents-batch+json", TypeDiverged, "a/b", "1", []byte("[]"))
	f.Add("text/plain", TypeResume, "a/b/c", "-1", []byte(`{"haltId":1}`))
	f.Fuzz(func(t *testing.T, contentType, eventType, subject, sequence string, body []byte) {
		header := http.Header{}
		for name, value := range map[string]string{
			"Content-Type": contentType, "Ce-Specversion": "1.0", "Ce-Id": "1", "Ce-Source": "/x",
			"Ce-Type": eventType, "Ce-Subject": subject, "Ce-Sequence": sequence,
		} {
			header.Set(name, value)
		}
		e, err := Decode(header, strings.NewReader(string(body)), 64<<10)
		if err != nil {
			return
		}
		r, err := Parse(*e)
		if err != nil {
			if r != (Request{}) {
				t.Fatalf("refused (%v), but the request is %+v", err, r)
			}
			return
		}
		if r.Target.Validate() != nil || r.Kind == "" || r.Seq < 0 {
			t.Fatalf("accepted a malformed request: %+v", r)
		}
		_, hasSeq := Extension(*e, ExtSequence)
		if (r.HaltID != "") != (r.Kind == KindResume) || (r.Kind == KindContinue && !hasSeq) {
			t.Fatalf("accepted a malformed request: %+v", r)
		}
	})
}
