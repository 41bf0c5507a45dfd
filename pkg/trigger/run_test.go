package trigger

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// fakeSink accepts all events, and remembers about which StatefulSets they are.
type fakeSink struct {
	*httptest.Server
	mu       sync.Mutex
	subjects []string
}

func newFakeSink(t *testing.T) *fakeSink {
	t.Helper()
	s := &fakeSink{}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.subjects = append(s.subjects, r.Header.Get("Ce-Subject"))
		w.WriteHeader(http.StatusAccepted)
	}))
	t.Cleanup(s.Close)
	return s
}

func (s *fakeSink) receivedSubjects() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.subjects)
}

// waitForEventAbout waits for an event about this StatefulSet.
func (s *fakeSink) waitForEventAbout(t *testing.T, key string) {
	t.Helper()
	eventually(t, "an event about "+key, func() bool { return slices.Contains(s.receivedSubjects(), key) })
}

// freeAddress returns a local address on which nothing listens.
func freeAddress(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	return l.Addr().String()
}

// newOptions returns options for a trigger that watches the namespace prod.
func newOptions(t *testing.T, kubeconfig, sink string, moreFlags ...string) Options {
	t.Helper()
	args := append([]string{"--kubeconfig", kubeconfig, "--sink", sink, "--listen", freeAddress(t), "--namespaces", "prod"}, moreFlags...)
	options, err := ParseOptions(args, func(string) string { return "" }, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	return options
}

// discardLog returns a log without output.
func discardLog() *slog.Logger { return slog.New(slog.NewTextHandler(io.Discard, nil)) }

// startProcess calls Run. ended receives its result.
func startProcess(t *testing.T, options Options) (stop func(), ended <-chan error) {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	t.Cleanup(stop)
	result := make(chan error, 1)
	running.Go(func() { result <- Run(ctx, options, discardLog()) })
	return stop, result
}

// waitForEnd returns the error with which the trigger ends.
func waitForEnd(t *testing.T, ended <-chan error) error {
	t.Helper()
	select {
	case err := <-ended:
		return err
	case <-time.After(30 * time.Second):
		t.Fatal("the trigger does not end")
		return nil
	}
}

// waitUntilReady waits until /readyz reports success.
func waitUntilReady(t *testing.T, address string) {
	t.Helper()
	eventually(t, "the trigger is ready", func() bool { code, _ := getReadyz(address); return code == http.StatusOK })
}

// getReadyz returns the status and the body of /readyz; status 0 if nothing listens.
func getReadyz(address string) (int, string) {
	resp, err := http.Get("http://" + address + "/readyz")
	if err != nil {
		return 0, err.Error()
	}
	defer func() { _ = resp.Body.Close() }()
	body, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(body)
}

// The trigger sends no event as long as there is nothing to do. It notices a pod with an outdated template and a new
// StatefulSet. At the end, it gives the lease back.
func TestEventsAreSentOnlyWhenThereIsSomethingToDo(t *testing.T) {
	api, sink := newAPIServer(t), newFakeSink(t)
	api.put("statefulsets", newStatefulSet("etcd"))
	api.put("statefulsets", newStatefulSet("unmanaged", func(s *appsv1.StatefulSet) { s.Labels = nil; s.Status.UpdateRevision = "newer" }))
	for i := range 3 {
		api.put("pods", newPod("etcd", i, "new"))
	}
	options := newOptions(t, api.kubeconfig(t), sink.URL)
	stop, ended := startProcess(t, options)
	waitUntilReady(t, options.Listen)
	eventually(t, "the trigger holds the lease", api.hasLease)
	if got := sink.receivedSubjects(); len(got) != 0 {
		t.Errorf("events about %v, but there is nothing to do", got)
	}
	api.put("pods", newPod("etcd", 1, "old"))
	sink.waitForEventAbout(t, "prod/etcd")
	api.put("pods", newPod("etcd", 1, "new"))
	api.put("statefulsets", newStatefulSet("new", func(s *appsv1.StatefulSet) { s.Annotations = nil }))
	sink.waitForEventAbout(t, "prod/new")
	if slices.Contains(sink.receivedSubjects(), "prod/unmanaged") {
		t.Error("an event about a StatefulSet without the label")
	}
	stop()
	if err := waitForEnd(t, ended); err != nil {
		t.Errorf("the trigger ended with %v", err)
	}
	api.mu.Lock()
	defer api.mu.Unlock()
	if holder := *api.lease.Spec.HolderIdentity; holder != "" {
		t.Errorf("%q still holds the lease", holder)
	}
	checkPermissions(t, api.requests)
}

// checkPermissions checks that the trigger makes only requests that its Role allows.
func checkPermissions(t *testing.T, requests []string) {
	t.Helper()
	granted := []string{
		"list statefulsets", "watch statefulsets", "list pods", "watch pods", "get leases", "create leases", "update leases",
	}
	for _, request := range requests {
		if !slices.Contains(granted, request) {
			t.Errorf("the Role does not allow the request %q", request)
		}
	}
}

// Case CG-07 in test/checks/cases.
func TestNoChangeIsMissedWhenAWatchExpires(t *testing.T) {
	api, sink := newAPIServer(t), newFakeSink(t)
	api.put("statefulsets", newStatefulSet("etcd"))
	api.put("pods", newPod("etcd", 0, "new"))
	options := newOptions(t, api.kubeconfig(t), sink.URL, "--leader-elect=false")
	_, _ = startProcess(t, options)
	waitUntilReady(t, options.Listen)
	api.expireWatches()
	api.put("pods", newPod("etcd", 0, "old"))
	eventually(t, "the expired watches are refused, so the informers list all objects again", api.watchesRefused)
	sink.waitForEventAbout(t, "prod/etcd")
}

// Case CG-10 in test/checks/cases.
func TestAMissingPermissionEndsTheProcess(t *testing.T) {
	for _, request := range []string{"list statefulsets", "list pods", "watch statefulsets", "watch pods", "get leases", "create leases"} {
		t.Run(request, func(t *testing.T) {
			api, sink := newAPIServer(t), newFakeSink(t)
			api.forbid(request)
			_, ended := startProcess(t, newOptions(t, api.kubeconfig(t), sink.URL))
			err := waitForEnd(t, ended)
			if err == nil || !golden.Matches(t, "", err.Error()) {
				t.Errorf("the trigger ended with %v", err)
			}
		})
	}
}

// An API server that has just started refuses all requests until it has read its RBAC rules.
func TestTheTriggerSurvivesAnAPIServerThatRefusesEverythingForAMoment(t *testing.T) {
	api, sink := newAPIServer(t), newFakeSink(t)
	api.put("statefulsets", newStatefulSet("etcd"))
	api.put("pods", newPod("etcd", 0, "new"))
	options := newOptions(t, api.kubeconfig(t), sink.URL)
	_, ended := startProcess(t, options)
	waitUntilReady(t, options.Listen)
	eventually(t, "the trigger knows that it holds the lease", func() bool { return api.count("update leases") > 0 })
	everything := []string{"watch pods", "list pods", "watch statefulsets", "list statefulsets", "get leases", "update leases"}
	api.forbid(everything...)
	requestsBefore := api.count("watch pods") + api.count("list pods")
	api.CloseClientConnections()
	eventually(t, "a request for pods was refused", func() bool { return api.count("watch pods")+api.count("list pods") > requestsBefore })
	api.allow(everything...)
	api.put("pods", newPod("etcd", 0, "old"))
	sink.waitForEventAbout(t, "prod/etcd")
	select {
	case err := <-ended:
		t.Errorf("the trigger ended with %v", err)
	default:
	}
}

func TestAPermissionThatIsRemovedLaterEndsTheProcess(t *testing.T) {
	api, sink := newAPIServer(t), newFakeSink(t)
	options := newOptions(t, api.kubeconfig(t), sink.URL, "--leader-elect=false")
	shortenGrace(t)
	_, ended := startProcess(t, options)
	waitUntilReady(t, options.Listen)
	api.forbid("watch pods", "list pods")
	api.CloseClientConnections()
	eitherVerb := strings.NewReplacer("watch", "VERB", "list", "VERB") // either request can be the one that ends it
	if err := waitForEnd(t, ended); err == nil || !golden.Matches(t, "", eitherVerb.Replace(err.Error())) {
		t.Errorf("the trigger ended with %v", err)
	}
}

// A proxy in front of the API server can delay the new kind of watch. So the error names the variable that turns it off.
// Case CG-05 in test/checks/cases.
func TestTheProcessEndsIfTheCachesAreNotFilledInTime(t *testing.T) {
	api, sink := newAPIServer(t), newFakeSink(t)
	api.neverSynced = true
	_, ended := startProcess(t, newOptions(t, api.kubeconfig(t), sink.URL, "--sync-timeout", "400ms"))
	err := waitForEnd(t, ended)
	if err == nil || !strings.Contains(err.Error(), "KUBE_FEATURE_WatchListClient=false") || !strings.Contains(err.Error(), "400ms") {
		t.Errorf("the trigger ended with %v", err)
	}
}

func TestUnreachableAPIServerGivesOneLine(t *testing.T) {
	address := freeAddress(t)
	_, ended := startProcess(t, newOptions(t, writeKubeconfig(t, "http://"+address), "http://127.0.0.1:1"))
	err := waitForEnd(t, ended)
	if err == nil || !golden.Matches(t, "", strings.ReplaceAll(err.Error(), address, "ADDRESS")) || strings.Contains(err.Error(), "\n") {
		t.Errorf("the trigger ended with %v", err)
	}
}

// Knative sets K_SINK only after the first start of the pod, and then restarts it. Until then, the trigger only waits.
// Case KN-14 in test/checks/cases.
func TestWithoutASinkTheTriggerIsNotReadyAndReadsNothing(t *testing.T) {
	api := newAPIServer(t)
	options := newOptions(t, api.kubeconfig(t), "")
	stop, ended := startProcess(t, options)
	eventually(t, "the trigger listens", func() bool { code, _ := getReadyz(options.Listen); return code != 0 })
	if code, text := getReadyz(options.Listen); code != http.StatusServiceUnavailable || !strings.Contains(text, "K_SINK") {
		t.Errorf("/readyz: status %d, %q", code, text)
	}
	stop()
	if err := waitForEnd(t, ended); err != nil {
		t.Errorf("the trigger ended with %v", err)
	}
	if len(api.requests) != 0 {
		t.Errorf("requests to the API server: %v", api.requests)
	}
}

func TestAddressInUseIsAnError(t *testing.T) {
	sink := newFakeSink(t)
	options := newOptions(t, "unused", sink.URL)
	options.Listen = strings.TrimPrefix(sink.URL, "http://")
	if err := Run(t.Context(), options, discardLog()); err == nil || !strings.Contains(err.Error(), "--listen") {
		t.Errorf("the trigger ended with %v", err)
	}
}

func TestMissingKubeconfigIsAnError(t *testing.T) {
	if err := Run(t.Context(), newOptions(t, "/nowhere/kubeconfig", "http://127.0.0.1:1"), discardLog()); err == nil || !strings.Contains(err.Error(), "--kubeconfig") {
		t.Errorf("the trigger ended with %v", err)
	}
	if err := Run(t.Context(), newOptions(t, "", "http://127.0.0.1:1"), discardLog()); err == nil || !strings.Contains(err.Error(), "KUBECONFIG") {
		t.Errorf("the trigger ended with %v", err)
	}
}

// The API server still sends reviews to a trigger that has just begun to end. This trigger must see the permission that roll-fn
// writes now. Otherwise it would refuse the eviction.
func TestATriggerReviewsEvictionsUntilItEnds(t *testing.T) {
	api := newAPIServer(t)
	api.put("statefulsets", newStatefulSet("etcd"))
	for i := range 3 {
		api.put("pods", newPod("etcd", i, "new"))
	}
	function := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		time.Sleep(time.Second) // the leadership moves first
		api.put("statefulsets", newStatefulSet("etcd", func(set *appsv1.StatefulSet) {
			set.Annotations[keys.AnnotationRollout] = recordWithPermission("uid-etcd", "etcd-2-new", "review-1")
		}))
		w.WriteHeader(http.StatusAccepted)
	}))
	t.Cleanup(function.Close)
	options := newOptions(t, api.kubeconfig(t), function.URL, "--listen-evictions", freeAddress(t))
	stop, ended := startProcess(t, options)
	waitUntilReady(t, options.Listen)
	stop()
	if got := postReview(t, options.ListenEvictions, evictionOf("etcd-2")); !got.Allowed {
		t.Errorf("refused: %+v", got.Result)
	}
	if err := waitForEnd(t, ended); err != nil {
		t.Errorf("the trigger ended with %v", err)
	}
}

// postReview sends a request to the webhook, as the API server does.
func postReview(t *testing.T, address string, r *admissionv1.AdmissionRequest) *admissionv1.AdmissionResponse {
	t.Helper()
	body, err := json.Marshal(admissionv1.AdmissionReview{Request: r})
	if err != nil {
		t.Fatal(err)
	}
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	resp, err := client.Post("https://"+address, "application/json", bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	var review admissionv1.AdmissionReview
	if err := json.NewDecoder(resp.Body).Decode(&review); err != nil {
		t.Fatal(err)
	}
	return review.Response
}
