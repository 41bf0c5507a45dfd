package fn

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// After most of these responses, a broker drops the event. So they are right only for requests
// that could never succeed. etcdroll must refuse them before it asks the API server.
// Cases KN-10 and KN-15 in test/checks/cases.
func TestBadRequestsAreRefusedWithTheRightStatus(t *testing.T) {
	getRequest := newRequest(t, divergedEvent())
	getRequest.Method = http.MethodGet
	requestWithEvent := func(change func(*event.Event)) *http.Request {
		e := divergedEvent()
		change(&e)
		return newRequest(t, e)
	}
	for name, c := range map[string]struct {
		request *http.Request
		want    int
	}{
		"method GET":               {getRequest, http.StatusMethodNotAllowed},
		"not an event":             {requestWithBody("{}", http.Header{"Content-Type": {"text/plain"}}), http.StatusUnsupportedMediaType},
		"several events":           {requestWithBody("[]", http.Header{"Content-Type": {"application/cloudevents-batch+json"}}), http.StatusUnsupportedMediaType},
		"too large":                {requestWithBody(strings.Repeat("x", maxRequestBody+1), http.Header{}), http.StatusRequestEntityTooLarge},
		"invalid JSON":             {requestWithBody("{", http.Header{"Content-Type": {"application/cloudevents+json"}}), http.StatusBadRequest},
		"no subject":               {requestWithEvent(func(e *event.Event) { e.SetSubject("") }), http.StatusBadRequest},
		"invalid subject":          {requestWithEvent(func(e *event.Event) { e.SetSubject("db/../x") }), http.StatusBadRequest},
		"sequence is not a number": {requestWithEvent(func(e *event.Event) { e.SetExtension(events.ExtSequence, "many") }), http.StatusBadRequest},
		"another namespace":        {requestWithEvent(func(e *event.Event) { e.SetSubject("elsewhere/etcd") }), http.StatusForbidden},
	} {
		cluster := newFakeCluster(3).withNewTemplate()
		if got := sendRequest(t, newHandler(cluster), c.request); got.status != c.want {
			t.Errorf("%s: status %d, %q", name, got.status, got.text)
		}
		if len(cluster.Calls) > 0 {
			t.Errorf("%s: calls to the API server: %v", name, cluster.Calls)
		}
	}
}

// requestWithBody returns an HTTP request that need not contain a valid event.
func requestWithBody(body string, header http.Header) *http.Request {
	r, _ := http.NewRequest(http.MethodPost, "/", strings.NewReader(body))
	r.Header = header
	return r
}

// In structured mode, the body is a JSON document with the whole event.
func TestEventInStructuredModeIsAccepted(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	e := divergedEvent()
	text, err := e.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	r := requestWithBody(string(text), http.Header{"Content-Type": {"application/cloudevents+json; charset=utf-8"}})
	if got := sendRequest(t, newHandler(cluster), r); got.status != http.StatusAccepted || len(cluster.patches) != 1 {
		t.Errorf("status %d, %d patches", got.status, len(cluster.patches))
	}
}

// Case KN-02 in test/checks/cases.
func TestEventsThatRequestNothingAreIgnored(t *testing.T) {
	report := events.NewReport(target, events.Stepped{Seq: 1}, noon, nil)
	unknown := divergedEvent()
	unknown.SetType("com.example.anything")
	for _, e := range []event.Event{report, unknown} {
		cluster := newFakeCluster(3).withNewTemplate()
		if got := sendEvent(t, newHandler(cluster), e, preferReply); got.status != http.StatusOK || got.event != nil || len(cluster.Calls) > 0 {
			t.Errorf("%s: status %d, event %v, calls %v", e.Type(), got.status, got.event, cluster.Calls)
		}
	}
}

// Case KN-15 in test/checks/cases.
func TestStatefulSetWithoutTheLabelIsNotTouched(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	delete(cluster.StatefulSet.Labels, keys.LabelManaged)
	if got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply); got.status != http.StatusForbidden || len(cluster.patches) > 0 {
		t.Errorf("status %d, %d patches", got.status, len(cluster.patches))
	}
	if len(cluster.Calls) != 1 {
		t.Errorf("read more than the StatefulSet: %v", cluster.Calls)
	}
}

// An event only says which StatefulSet to check. etcdroll reads everything else from
// the cluster.
// Case KN-15 in test/checks/cases.
func TestPayloadOfAnEventCannotChangeTheStep(t *testing.T) {
	plain, forged := newFakeCluster(3).withNewTemplate(), newFakeCluster(3).withNewTemplate()
	sendEvent(t, newHandler(plain), divergedEvent())
	e := divergedEvent()
	if err := e.SetData(event.ApplicationJSON, []byte(`{"force":true,"endpoints":["http://evil:1"],"partition":0,"victim":0,"targetRevision":"etcd-a"}`)); err != nil {
		t.Fatal(err)
	}
	e.SetExtension("partition", "0")
	sendEvent(t, newHandler(forged), e)
	if partition(plain.StatefulSet) != mayReplaceEtcd2 || partition(forged.StatefulSet) != mayReplaceEtcd2 || len(forged.patches) != 1 || string(forged.patches[0].Body) != string(plain.patches[0].Body) {
		t.Errorf("the payload changed the step: %s", forged.patches[0].Body)
	}
}

// An event may be late or repeated, when the rollout has long finished. Then etcdroll must read only the
// StatefulSet and its three pods, and ask no member.
// Case CG-11 in test/checks/cases.
func TestConvergedStatefulSetIsReadButNotWritten(t *testing.T) {
	cluster := newFakeCluster(3)
	sendEvent(t, newHandler(cluster), divergedEvent()) // the first event writes the annotation converged-revision
	cluster.Calls, cluster.Probes = nil, 0
	for range 3 {
		if got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply); got.status != http.StatusOK || got.event != nil {
			t.Fatalf("status %d, event %q", got.status, got.eventType())
		}
	}
	if cluster.Probes != 0 || cluster.Count("get statefulset") != 3 || cluster.Count("get pod etcd-0") != 3 || len(cluster.Calls) != 12 {
		t.Errorf("probes %d, calls %v", cluster.Probes, cluster.Calls)
	}
}

// The other pods are read a second time right before etcd-2 is replaced, because one may have failed
// since. More reads would only be load for the API server.
func TestNumberOfReadsForOneStep(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	sendEvent(t, newHandler(cluster), divergedEvent())
	for request, want := range map[string]int{
		"get statefulset": 1, "get pod etcd-0": 2, "get pod etcd-1": 2, "get pod etcd-2": 1, "list budgets": 1,
	} {
		if got := cluster.Count(request); got != want {
			t.Errorf("%s: %d requests, want %d", request, got, want)
		}
	}
	if cluster.Probes != 1 {
		t.Errorf("the members were probed %d times, want once", cluster.Probes)
	}
}

func TestNextEventIsInTheResponseOnlyIfTheSenderWantsIt(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
	if got.eventType() != events.TypeContinue || got.seq(t) != 1 {
		t.Fatalf("status %d, event %q", got.status, got.eventType())
	}
	if _, has := got.event.Extensions()[events.ExtNotBefore]; !has || got.event.Subject() != "db/etcd" {
		t.Errorf("the event lacks its subject or the time for the next step: %v", got.event)
	}
	cluster = newFakeCluster(3).withNewTemplate()
	if got := sendEvent(t, newHandler(cluster), divergedEvent()); got.status != http.StatusAccepted || got.event != nil || len(cluster.patches) != 1 {
		t.Errorf("without the header Prefer: status %d, event %q, %d patches", got.status, got.eventType(), len(cluster.patches))
	}
}

func TestFailedReadOrWriteGives503(t *testing.T) {
	refused := errors.New("connection refused")
	for call, err := range map[string]error{
		"get statefulset":   refused,
		"get pod etcd-1":    refused,
		"list budgets":      apierrors.NewTooManyRequests("slow down", 1),
		"patch statefulset": forbidden("statefulsets"),
	} {
		cluster := newFakeCluster(3).withNewTemplate()
		cluster.Fails[call] = []error{err}
		got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
		if got.status != http.StatusServiceUnavailable || len(cluster.patches) > 0 || len(cluster.Moves) > 0 {
			t.Errorf("%s: status %d, %q", call, got.status, got.text)
		}
	}
}

// Case CG-10 in test/checks/cases.
func TestErrorNamesTheForbiddenRequest(t *testing.T) {
	for _, call := range []string{
		"get statefulset",
		"get pod etcd-0",
		"patch statefulset",
	} {
		cluster := newFakeCluster(3).withNewTemplate()
		cluster.Fails[call] = []error{forbidden("x")}
		if got := sendEvent(t, newHandler(cluster), divergedEvent()); got.status != http.StatusServiceUnavailable || !golden.Matches(t, call, got.text) || !strings.Contains(got.text, "forbidden") {
			t.Errorf("%s: status %d, %q", call, got.status, got.text)
		}
	}
}

func TestMissingStatefulSetNeedsNoStep(t *testing.T) {
	cluster := newFakeCluster(3)
	cluster.StatefulSet = nil
	if got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply); got.status != http.StatusOK || got.event != nil {
		t.Errorf("status %d, event %q", got.status, got.eventType())
	}
}

// The response to the first event reports that the rollout is blocked. The second event
// finds no change, so its response reports nothing.
func TestEachChangeIsReportedOnce(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	*cluster.Members[1] = unreachable()
	got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
	if got.eventType() != events.TypeBlocked || cluster.Annotation(t, keys.AnnotationPhase) != string(rollout.PhaseBlocked) {
		t.Fatalf("status %d, event %q", got.status, got.eventType())
	}
	if got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply); got.status != http.StatusAccepted || got.event != nil || len(cluster.patches) != 1 {
		t.Errorf("second event: status %d, event %q, %d patches", got.status, got.eventType(), len(cluster.patches))
	}
}

// At the end of a rollout, etcdroll gives up the ownership of the partition field. Then the owner
// of the StatefulSet can change this field.
func TestOneRequestMarksConvergedAndGivesUpThePartitionField(t *testing.T) {
	cluster := newFakeCluster(3)
	cluster.StatefulSet.ManagedFields = append(cluster.StatefulSet.ManagedFields, fixture.PartitionSetBy("kubectl"), fixture.PartitionSetBy(keys.FieldManager))
	got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
	if got.eventType() != events.TypeConverged {
		t.Fatalf("status %d, event %q", got.status, got.eventType())
	}
	if observed := observe.Read(cluster.StatefulSet, nil, noon); observed.OwnsPartitionField || len(observed.OtherManagers) != 1 || len(cluster.patches) != 1 {
		t.Errorf("etcdroll still owns the partition field: %t; other owners: %v; %d patches", observed.OwnsPartitionField, observed.OtherManagers, len(cluster.patches))
	}
	if cluster.Annotation(t, keys.AnnotationConvergedRevision) != cluster.StatefulSet.Status.UpdateRevision || cluster.Annotation(t, keys.AnnotationPhase) != string(rollout.PhaseConverged) {
		t.Errorf("annotations %v", cluster.StatefulSet.Annotations)
	}
}

// The HTTP server drops a response that is much later than ten seconds.
func TestEachStepEndsWithinTenSeconds(t *testing.T) {
	if stepTime >= 10*time.Second {
		t.Errorf("a step may take %s", stepTime)
	}
}

// A broker would deliver a continue event itself, and so begin a rollout that waits for its wave or its approval.
func TestLockingAStatefulSetBeginsNoRollout(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.StatefulSet.Spec.UpdateStrategy.RollingUpdate.Partition = new(int32(0))
	got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
	if partition(cluster.StatefulSet) != 3 || got.eventType() != events.TypeStepped {
		t.Errorf("partition %d, event %q; want a lock and only its report", partition(cluster.StatefulSet), got.eventType())
	}
}

// A person has repaired the pods, so the step that follows the event finishes the rollout.
func TestAResumeThatFinishesTheRolloutSucceeds(t *testing.T) {
	cluster := newFakeCluster(3)
	annotations := cluster.StatefulSet.Annotations
	annotations[keys.AnnotationPhase], annotations[keys.AnnotationHaltID] = string(rollout.PhaseHalted), "halt-7"
	annotations[keys.AnnotationHaltedRevision] = cluster.StatefulSet.Status.UpdateRevision
	got := sendEvent(t, newHandler(cluster), events.NewResume(target, "halt-7", noon), preferReply)
	if got.eventType() != events.TypeConverged {
		t.Errorf("status %d, event %q, %q", got.status, got.eventType(), got.text)
	}
}
