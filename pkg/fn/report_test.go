package fn

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// eventReasons lists the reasons of the Kubernetes Events in the cluster, separated by spaces.
func eventReasons(cluster *fakeCluster) string {
	var list []string
	for _, e := range cluster.kubeEvents {
		list = append(list, e.Reason)
	}
	return strings.Join(list, " ")
}

func TestEachChangeGivesOneKubernetesEvent(t *testing.T) {
	brokenPodThatMayBeDeleted := withBrokenPod(newFakeCluster(3).withNewTemplate())
	brokenPodThatMayBeDeleted.MayDelete = true
	silentMember := newFakeCluster(3).withNewTemplate()
	*silentMember.Members[0] = unreachable()
	for name, c := range map[string]struct {
		cluster *fakeCluster
		want    string
	}{
		"replaced":  {newFakeCluster(3).withNewTemplate(), "Replacing"},
		"deleted":   {withOnDelete(newFakeCluster(3).withNewTemplate()), "Replacing"},
		"converged": {newFakeCluster(3), "Converged"},
		"relocked":  {unlockedCluster(), "Relocked"},
		"recovered": {brokenPodThatMayBeDeleted, "Recovered"},
		"halted":    {withBrokenPod(newFakeCluster(3).withNewTemplate()), "Halted"},
		"blocked":   {silentMember, "Blocked"},
	} {
		sendEvent(t, newHandler(c.cluster), divergedEvent())
		if got := eventReasons(c.cluster); got != c.want {
			t.Errorf("%s: Events %q, want %q", name, got, c.want)
		}
		for _, e := range c.cluster.kubeEvents {
			checkKubeEvent(t, e)
		}
	}
}

// checkKubeEvent checks that the Kubernetes Event is about the StatefulSet and that the API server would accept it.
func checkKubeEvent(t *testing.T, e *eventsv1.Event) {
	t.Helper()
	if e.Namespace != "db" || e.Regarding.Name != "etcd" || e.Regarding.UID != fixture.SetUID {
		t.Errorf("the Event %s is not about the StatefulSet: %+v", e.Reason, e)
	}
	if e.EventTime.IsZero() || e.Action == "" || e.ReportingController == "" || e.ReportingInstance == "" ||
		e.Note == "" || len(e.Note) > 1024 || len(validation.IsDNS1123Subdomain(e.Name)) > 0 {
		t.Errorf("the API server would refuse the Event %s: %+v", e.Reason, e)
	}
	if strings.HasPrefix(e.Note, e.Reason+":") {
		t.Errorf("the note repeats the reason of the Event: %s", e.Note)
	}
}

// slowKubeEvents is an API server that writes no Kubernetes Event before the test closes mayWrite.
type slowKubeEvents struct {
	*fakeCluster
	mayWrite chan struct{}
}

func (s slowKubeEvents) RecordEvent(ctx context.Context, e *eventsv1.Event) error {
	<-s.mayWrite
	return s.fakeCluster.RecordEvent(ctx, e)
}

// The sender gets the whole response before the Kubernetes Events are written. But the
// handler returns only afterwards, so that a shutdown waits for them.
func TestResponseDoesNotWaitForKubernetesEvents(t *testing.T) {
	for kind, cluster := range map[string]*fakeCluster{events.TypeContinue: newFakeCluster(3).withNewTemplate(), events.TypeHalted: withBrokenPod(newFakeCluster(3).withNewTemplate())} {
		api := slowKubeEvents{cluster, make(chan struct{})}
		h := newHandler(cluster)
		h.Observer.API, h.Actor.API = api, api
		handlerReturned := make(chan struct{})
		server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			h.ServeHTTP(rw, r)
			close(handlerReturned)
		}))
		r := newRequest(t, divergedEvent(), withToken(triggerToken), preferReply)
		r.RequestURI = "" // a client must not set it
		r.URL, _ = url.Parse(server.URL)
		response, err := server.Client().Do(r)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		if err != nil || response.ContentLength != int64(len(body)) || response.Header.Get("Ce-Type") != kind {
			t.Errorf("want %q: %d of %d bytes, event %q: %v", kind, len(body), response.ContentLength, response.Header.Get("Ce-Type"), err)
		}
		select {
		case <-handlerReturned:
			t.Error("the handler returned before the Kubernetes Event was written")
		default:
		}
		close(api.mayWrite)
		<-handlerReturned
		if eventReasons(cluster) == "" {
			t.Error("no Kubernetes Event was written")
		}
		server.Close()
	}
}

// A new StatefulSet is not locked if its manifest does not set the partition. That is normal.
// A warning is needed only if the StatefulSet was unlocked after a rollout.
func TestRelockingIsAWarningOnlyIfTheStatefulSetWasLockedBefore(t *testing.T) {
	rolledBefore := unlockedCluster()
	rolledBefore.StatefulSet.Annotations[keys.AnnotationRollout] = `{"uid":"` + string(fixture.SetUID) + `","seq":4,"cluster":"7","done":true}` // a finished rollout
	for eventType, cluster := range map[string]*fakeCluster{"Normal": unlockedCluster(), "Warning": rolledBefore} {
		sendEvent(t, newHandler(cluster), divergedEvent())
		if len(cluster.kubeEvents) != 1 || cluster.kubeEvents[0].Reason != "Relocked" || cluster.kubeEvents[0].Type != eventType {
			t.Errorf("want one Event of type %s: %+v", eventType, cluster.kubeEvents)
		}
	}
}

// unlockedCluster returns a StatefulSet that needs no rollout but is not locked.
func unlockedCluster() *fakeCluster {
	cluster := newFakeCluster(3)
	cluster.StatefulSet.Spec.UpdateStrategy.RollingUpdate.Partition = new(int32(0))
	return cluster
}

func TestLeaderMoveIsReportedAfterTheMembersConfirmIt(t *testing.T) {
	cluster := clusterWithLeaderMove()
	sendEvent(t, newHandler(cluster), divergedEvent())
	if got := eventReasons(cluster); got != "" {
		t.Errorf("the step that moves the leader already gives the Events %q", got)
	}
	cluster.Now = noon.Add(10 * time.Second)
	sendEvent(t, newHandler(cluster), divergedEvent())
	if got := eventReasons(cluster); got != "LeaderMoved Replacing" {
		t.Errorf("the next step gives the Events %q", got)
	}
	names := map[string]bool{}
	for _, e := range cluster.kubeEvents {
		names[e.Name] = true
	}
	if len(names) != len(cluster.kubeEvents) {
		t.Error("two Events share a name")
	}
}

func TestStepSucceedsEvenIfItsKubernetesEventIsForbidden(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.Fails["record event"] = []error{forbidden("events")}
	if got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply); got.eventType() != events.TypeContinue || partition(cluster.StatefulSet) != mayReplaceEtcd2 {
		t.Errorf("status %d, event %q", got.status, got.eventType())
	}
}

// logOf sends a diverged event and returns the log of etcdroll.
func logOf(t *testing.T, cluster *fakeCluster, level slog.Level) string {
	t.Helper()
	var log bytes.Buffer
	h := newHandler(cluster)
	h.Log = slog.New(slog.NewJSONHandler(&log, &slog.HandlerOptions{Level: level}))
	sendEvent(t, h, divergedEvent())
	return log.String()
}

// The function does not know whether the API server has made the change. So a Kubernetes Event about it could be wrong.
func TestUncertainWriteIsLoggedButNotReported(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.Fails["patch statefulset"] = []error{apierrors.NewInternalError(errors.New("failed calling webhook"))}
	log := logOf(t, cluster, slog.LevelInfo)
	if len(cluster.kubeEvents) > 0 || !strings.Contains(log, "failed calling webhook") || !strings.Contains(log, `"lost"`) {
		t.Errorf("Events %q, log %s", eventReasons(cluster), log)
	}
}

// recordingSink accepts or refuses events, and remembers them.
type recordingSink struct {
	sent   []event.Event
	status int
	err    error
}

func (s *recordingSink) Send(_ context.Context, e event.Event, _ bool) (events.Response, error) {
	s.sent = append(s.sent, e)
	return events.Response{Status: s.status}, s.err
}

func TestWithASinkAllEventsGoThere(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	h, s := newHandler(cluster), &recordingSink{status: http.StatusAccepted}
	h.Sink = s
	got := sendEvent(t, h, divergedEvent(), preferReply)
	if got.status != http.StatusAccepted || got.event != nil {
		t.Errorf("status %d, event %q", got.status, got.eventType())
	}
	if len(s.sent) != 2 || s.sent[0].Type() != events.TypeStepped || s.sent[1].Type() != events.TypeContinue {
		t.Errorf("sent %v", s.sent)
	}
}

func TestStepSucceedsEvenIfTheSinkFails(t *testing.T) {
	for _, s := range []*recordingSink{{err: errors.New("no route")}, {status: http.StatusBadGateway}} {
		cluster := newFakeCluster(3).withNewTemplate()
		h := newHandler(cluster)
		h.Sink = s
		if got := sendEvent(t, h, divergedEvent()); got.status != http.StatusAccepted || partition(cluster.StatefulSet) != mayReplaceEtcd2 {
			t.Errorf("status %d, partition %d", got.status, partition(cluster.StatefulSet))
		}
	}
}

func TestHaltedEventHasHaltIDAndRemedy(t *testing.T) {
	cluster := withBrokenPod(newFakeCluster(3).withNewTemplate())
	cluster.Pods["etcd-2"].Spec.NodeName = "node-7"
	got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
	var h events.Halted
	if err := json.Unmarshal(got.event.Data(), &h); err != nil {
		t.Fatal(err)
	}
	if h.HaltID == "" || h.HaltID != cluster.Annotation(t, keys.AnnotationHaltID) || h.Remedy == "" || h.Pod != "etcd-2" || h.Node != "node-7" || h.Seq != 1 {
		t.Errorf("%+v", h)
	}
}

// One member does not answer, so several checks (gates) fail.
func TestBlockedEventListsTheFailedGates(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	*cluster.Members[0] = unreachable()
	got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
	var b events.Blocked
	if err := json.Unmarshal(got.event.Data(), &b); err != nil {
		t.Fatal(err)
	}
	failed := map[string]bool{}
	for _, objection := range b.Objections {
		failed[objection.Gate] = true
	}
	if b.Reason == "" || !failed["MembersReachable"] || !failed["LinearizableRead"] {
		t.Errorf("%+v", b)
	}
}

// The worst lag is so large that JavaScript would round it. So the event must have it as text.
func TestConvergedEventSumsUpTheRollout(t *testing.T) {
	observed, decision, err := newObserver(newFakeCluster(3)).Decide(t.Context(), target, roll.Intent{})
	if err != nil {
		t.Fatal(err)
	}
	decision.Write.Record.History = []rollout.Summary{{
		Started: noon, Ended: noon.Add(time.Minute), Steps: 8, LeaderMoves: 1, UnplannedElections: 2, WorstLag: 1 << 63, Attempts: map[int]int{0: 1, 2: 2},
		Pods: map[int]rollout.PodRecord{2: {Began: noon, Finished: noon.Add(9 * time.Second)}, 0: {Began: noon, Finished: noon.Add(4 * time.Second)}},
	}}
	v := &Reconciliation{Observation: observed, Decision: decision, Execution: Execution{Result: Written}}
	c := v.converged()
	if c.Steps != 8 || c.LeaderMoves != 1 || c.UnplannedElections != 2 || c.WorstLag != "9223372036854775808" || c.Attempts != 3 || len(c.Members) != 2 ||
		c.Members[0] != (events.MemberTime{Pod: "etcd-0", Seconds: 4}) || c.Members[1].Seconds != 9 || c.FinishedAt != "2026-11-30T12:01:00Z" {
		t.Errorf("%+v", c)
	}
}

// An annotation with a line break must not make a second line.
func TestEachRequestGivesOneLogLine(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.StatefulSet.Annotations[keys.AnnotationConfig] = "roll\n{\"evil\":1}"
	log := logOf(t, cluster, slog.LevelInfo)
	if n := strings.Count(log, "\n"); n != 1 {
		t.Fatalf("%d lines: %s", n, log)
	}
	var got map[string]any
	if err := json.Unmarshal([]byte(log), &got); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"set", "target", "step", "reason", "partition", "leader", "term", "seq", "outcome", "rule", "durationMs", "status", "event"} {
		if _, has := got[key]; !has {
			t.Errorf("%s is missing: %s", key, log)
		}
	}
	if got["set"] != "db/etcd" || got["reason"] != "ConfigInvalid" || got["level"] != "WARN" {
		t.Errorf("log %v", got)
	}
}

// All checks pass although etcdroll has no permission to list PodDisruptionBudgets. Only the log
// says so.
func TestNotesOfPassedGatesAreLogged(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.Fails["list budgets"] = []error{forbidden("poddisruptionbudgets")}
	log := logOf(t, cluster, slog.LevelInfo)
	var got struct{ Notes string }
	if err := json.Unmarshal([]byte(log), &got); err != nil || !golden.Matches(t, "", got.Notes) {
		t.Errorf("%v: %s", err, log)
	}
}

func TestErrorsAreLoggedWithLevelError(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.Fails["get statefulset"] = []error{errors.New("connection\nrefused")}
	if log := logOf(t, cluster, slog.LevelInfo); !strings.Contains(log, `"ERROR"`) || !strings.Contains(log, "connection refused") {
		t.Errorf("log %s", log)
	}
}

func TestPasswordsAreNotLogged(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.Secrets["user"] = fixture.OwnSecret(map[string][]byte{"username": []byte("root"), "password": []byte("s3cr3t-value")})
	cluster.StatefulSet.Annotations[keys.AnnotationConfig] = "roll"
	cluster.ConfigMaps["roll"] = &corev1.ConfigMap{Data: map[string]string{settings.ConfigKey: "auth: {secretName: user}"}}
	if log := logOf(t, cluster, slog.LevelDebug); log == "" || strings.Contains(log, "s3cr3t-value") {
		t.Errorf("log %s", log)
	}
}
