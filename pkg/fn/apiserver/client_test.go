package apiserver

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/fn"
)

// fakeAPIServer records each request, and answers as the test wants.
type fakeAPIServer struct {
	mu       sync.Mutex
	requests []*http.Request
	bodies   []string
	answer   func(w http.ResponseWriter, r *http.Request)
}

func (s *fakeAPIServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	s.mu.Lock()
	s.requests, s.bodies = append(s.requests, r), append(s.bodies, string(body))
	s.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	s.answer(w, r)
}

// respondWith answers each request with the object, as JSON.
func respondWith(object any) func(http.ResponseWriter, *http.Request) {
	return func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(object) }
}

// failWith answers each request with an error. retryAfter may be empty.
func failWith(code int, reason metav1.StatusReason, retryAfter string) func(http.ResponseWriter, *http.Request) {
	return func(w http.ResponseWriter, _ *http.Request) {
		if retryAfter != "" {
			w.Header().Set("Retry-After", retryAfter)
		}
		w.WriteHeader(code)
		_ = json.NewEncoder(w).Encode(metav1.Status{TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"}, Status: "Failure", Reason: reason, Code: int32(code), Message: "because"})
	}
}

// startFake starts a fake API server, and returns a client that is connected to it.
func startFake(t *testing.T, answer func(http.ResponseWriter, *http.Request)) (*fakeAPIServer, *Client) {
	t.Helper()
	s := &fakeAPIServer{answer: answer}
	listening := httptest.NewServer(s)
	t.Cleanup(listening.Close)
	c, err := New(&rest.Config{Host: listening.URL})
	if err != nil {
		t.Fatal(err)
	}
	return s, c
}

const statefulSetJSON = `{"kind":"StatefulSet","apiVersion":"apps/v1","metadata":{"name":"etcd","namespace":"db","resourceVersion":"9","managedFields":[{"manager":"x","fieldsType":"FieldsV1","fieldsV1":{"f:spec":{}}}]},"spec":{"replicas":3}}`

// Cases CG-01 and CG-11 in test/checks/cases.
func TestObjectsAreReadByNameWithoutACache(t *testing.T) {
	server, client := startFake(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.Contains(r.URL.Path, "/statefulsets/"):
			_, _ = io.WriteString(w, statefulSetJSON)
		case strings.Contains(r.URL.Path, "/pods/"):
			respondWith(corev1.Pod{TypeMeta: metav1.TypeMeta{Kind: "Pod", APIVersion: "v1"}})(w, r)
		case strings.Contains(r.URL.Path, "/secrets/"):
			respondWith(corev1.Secret{TypeMeta: metav1.TypeMeta{Kind: "Secret", APIVersion: "v1"}, Data: map[string][]byte{"a": []byte("b")}})(w, r)
		default:
			respondWith(corev1.ConfigMap{TypeMeta: metav1.TypeMeta{Kind: "ConfigMap", APIVersion: "v1"}})(w, r)
		}
	})
	ctx := t.Context()
	set, _, err := client.GetStatefulSet(ctx, "db", "etcd")
	if err != nil || set.ResourceVersion != "9" || *set.Spec.Replicas != 3 || len(set.ManagedFields) != 1 {
		t.Fatal(set, err)
	}
	_, errPod := client.Pod(ctx, "db", "etcd-0")
	secret, errSecret := client.Secret(ctx, "db", "tls")
	_, errMap := client.ConfigMap(ctx, "db", "roll")
	if errPod != nil || errSecret != nil || errMap != nil || string(secret.Data["a"]) != "b" {
		t.Fatal(errPod, errSecret, errMap)
	}
	want := []string{"/apis/apps/v1/namespaces/db/statefulsets/etcd", "/api/v1/namespaces/db/pods/etcd-0", "/api/v1/namespaces/db/secrets/tls", "/api/v1/namespaces/db/configmaps/roll"}
	for i, r := range server.requests {
		mayUseCache := r.URL.RawQuery != "" // with resourceVersion=0, the API server may answer from its cache
		if r.Method != http.MethodGet || r.URL.Path != want[i] || mayUseCache {
			t.Errorf("%s %s", r.Method, r.URL)
		}
	}
}

// etcdroll measures waiting times by the clock of the API server, because the clocks of the machines may differ.
func TestStatefulSetComesWithTheServersTime(t *testing.T) {
	want := time.Date(2026, 11, 30, 12, 0, 7, 0, time.UTC)
	_, client := startFake(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Date", want.Format(http.TimeFormat))
		_, _ = io.WriteString(w, statefulSetJSON)
	})
	if _, serverTime, err := client.GetStatefulSet(t.Context(), "db", "etcd"); err != nil || !serverTime.Equal(want) {
		t.Errorf("time %v, error %v", serverTime, err)
	}
}

// A proxy can remove the header.
func TestWithoutADateHeaderTheServersTimeIsZero(t *testing.T) {
	_, client := startFake(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header()["Date"] = nil
		_, _ = io.WriteString(w, statefulSetJSON)
	})
	if _, serverTime, err := client.GetStatefulSet(t.Context(), "db", "etcd"); err != nil || !serverTime.IsZero() {
		t.Errorf("time %v, error %v", serverTime, err)
	}
}

func TestPatchHasOurFieldManagerAndDoesNotForce(t *testing.T) {
	server, client := startFake(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, statefulSetJSON) })
	if err := client.PatchSet(t.Context(), "db", "etcd", patch.Patch{Type: types.MergePatchType, Body: []byte(`{"a":1}`)}); err != nil {
		t.Fatal(err)
	}
	r := server.requests[0]
	if r.Method != http.MethodPatch || r.URL.Query().Get("fieldManager") != "etcdroll" || r.URL.Query().Has("force") ||
		r.Header.Get("Content-Type") != "application/merge-patch+json" || server.bodies[0] != `{"a":1}` {
		t.Errorf("%s %s %s: %s", r.Method, r.URL, r.Header.Get("Content-Type"), server.bodies[0])
	}
}

// The API server asks the client to try again after a second. The client may repeat a read, but
// not a change, because the first request may have arrived.
// Case CG-02 in test/checks/cases.
func TestChangesAreNeverRetried(t *testing.T) {
	server, client := startFake(t, failWith(http.StatusServiceUnavailable, metav1.StatusReasonServiceUnavailable, "1"))
	errs := []error{
		client.PatchSet(t.Context(), "db", "etcd", patch.Patch{Type: types.MergePatchType, Body: []byte(`{}`)}),
		client.DeletePod(t.Context(), "db", "etcd-2", fn.PodIdentity{UID: "u", ResourceVersion: "7"}),
		client.RecordEvent(t.Context(), &eventsv1.Event{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "x"}}),
	}
	for _, err := range errs {
		if !apierrors.IsServiceUnavailable(err) {
			t.Errorf("error %v", err)
		}
	}
	if len(server.requests) != 3 {
		t.Errorf("%d requests for three changes", len(server.requests))
	}
}

func TestDeleteHasUIDAndResourceVersionAsPreconditions(t *testing.T) {
	server, client := startFake(t, respondWith(metav1.Status{TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"}, Status: "Success"}))
	if err := client.DeletePod(t.Context(), "db", "etcd-2", fn.PodIdentity{UID: "u-1", ResourceVersion: "7"}); err != nil {
		t.Fatal(err)
	}
	var options metav1.DeleteOptions
	if err := json.Unmarshal([]byte(server.bodies[0]), &options); err != nil {
		t.Fatal(err)
	}
	p := options.Preconditions
	if server.requests[0].Method != http.MethodDelete || p == nil || *p.UID != "u-1" || *p.ResourceVersion != "7" || options.GracePeriodSeconds != nil {
		t.Errorf("%s: %s", server.requests[0].Method, server.bodies[0])
	}
}

func TestPermissionToDeletePodsIsCheckedInOneNamespace(t *testing.T) {
	server, client := startFake(t, func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusCreated)
		_, _ = io.WriteString(w, `{"kind":"SelfSubjectAccessReview","apiVersion":"authorization.k8s.io/v1","spec":{},"status":{"allowed":true}}`)
	})
	if may, err := client.MayDeletePods(t.Context(), "db"); err != nil || !may {
		t.Fatalf("may delete pods: %t, error %v", may, err)
	}
	if b := server.bodies[0]; !strings.Contains(b, `"namespace":"db"`) || !strings.Contains(b, `"verb":"delete"`) || !strings.Contains(b, `"resource":"pods"`) {
		t.Errorf("the request was %s", b)
	}
	_, client = startFake(t, failWith(http.StatusForbidden, metav1.StatusReasonForbidden, ""))
	if may, err := client.MayDeletePods(t.Context(), "db"); may || !apierrors.IsForbidden(err) {
		t.Errorf("if the check is forbidden: may delete pods: %t, error %v", may, err)
	}
}

func TestBudgetsAreListedInOneNamespace(t *testing.T) {
	server, client := startFake(t, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"kind":"PodDisruptionBudgetList","apiVersion":"policy/v1","items":[{"metadata":{"name":"a"}}]}`)
	})
	list, err := client.Budgets(t.Context(), "db")
	if err != nil || len(list) != 1 || list[0].Name != "a" || server.requests[0].URL.Path != "/apis/policy/v1/namespaces/db/poddisruptionbudgets" {
		t.Errorf("budgets %v, error %v", list, err)
	}
}

func TestPingSucceedsEvenIfTheAPIServerForbidsIt(t *testing.T) {
	for name, c := range map[string]struct {
		answer   func(http.ResponseWriter, *http.Request)
		succeeds bool
	}{
		"version":      {respondWith(map[string]string{"major": "1"}), true},
		"forbidden":    {failWith(http.StatusForbidden, metav1.StatusReasonForbidden, ""), true},
		"unauthorized": {failWith(http.StatusUnauthorized, metav1.StatusReasonUnauthorized, ""), false},
		"unavailable":  {failWith(http.StatusServiceUnavailable, metav1.StatusReasonServiceUnavailable, "1"), false},
	} {
		_, client := startFake(t, c.answer)
		if err := client.Ping(t.Context()); (err == nil) != c.succeeds {
			t.Errorf("%s: error %v", name, err)
		}
	}
	unreachable, err := New(&rest.Config{Host: "http://127.0.0.1:1"})
	if err != nil {
		t.Fatal(err)
	}
	if err := unreachable.Ping(t.Context()); err == nil {
		t.Error("no error although no API server listens")
	}
}

func TestDeadlineOfTheCallerIsKept(t *testing.T) {
	_, client := startFake(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := client.PatchSet(ctx, "db", "etcd", patch.Patch{Type: types.MergePatchType, Body: []byte(`{}`)}); err == nil {
		t.Error("no error although the API server did not answer in time")
	}
}

func TestInvalidJSONIsAnError(t *testing.T) {
	_, client := startFake(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"kind":`) })
	if set, _, err := client.GetStatefulSet(t.Context(), "db", "etcd"); err == nil {
		t.Errorf("no error, but %v", set)
	}
}

func TestAnEventGoesToTheCoreGroup(t *testing.T) {
	s, client := startFake(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/namespaces/db/events" {
			failWith(http.StatusForbidden, metav1.StatusReasonForbidden, "")(w, r)
		}
	})
	err := client.RecordEvent(t.Context(), &eventsv1.Event{ObjectMeta: metav1.ObjectMeta{Namespace: "db"}, Note: "halted"})
	if err != nil || len(s.bodies) != 1 || !strings.Contains(s.bodies[0], `"message":"halted"`) {
		t.Errorf("%v: %q", err, s.bodies)
	}
}
