package trigger

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/events"
)

// shortenGrace must be called before the trigger starts.
func shortenGrace(t *testing.T) {
	t.Helper()
	usual := refusalGrace
	t.Cleanup(func() { refusalGrace = usual })
	refusalGrace = 10 * time.Millisecond
}

// twoTeams is a trigger for the namespaces staging and prod, with a function that only remembers its requests.
type twoTeams struct {
	api     *fakeAPIServer
	options Options
	ended   chan error

	mu       sync.Mutex
	requests []events.Request
	log      strings.Builder
}

func newTwoTeams(t *testing.T, flags ...string) *twoTeams {
	t.Helper()
	shortenGrace(t)
	w := &twoTeams{api: newAPIServer(t), ended: make(chan error, 1)}
	function := httptest.NewServer(w)
	t.Cleanup(function.Close)
	w.options = newOptions(t, w.api.kubeconfig(t), function.URL, append(flags, "--namespaces=staging,prod", "--leader-elect=false")...)
	return w
}

// ServeHTTP fails as the function does in a namespace without its Role. Its permissions go with those of the trigger.
func (w *twoTeams) ServeHTTP(response http.ResponseWriter, r *http.Request) {
	e, err := events.Decode(r.Header, r.Body, 1<<20)
	if err != nil {
		response.WriteHeader(http.StatusBadRequest)
		return
	}
	request, err := events.Parse(*e)
	if err != nil {
		response.WriteHeader(http.StatusBadRequest)
		return
	}
	w.mu.Lock()
	w.requests = append(w.requests, request)
	w.mu.Unlock()
	w.api.mu.Lock()
	defer w.api.mu.Unlock()
	if w.api.forbidden["namespace "+request.Target.Namespace] {
		response.WriteHeader(http.StatusServiceUnavailable)
	}
}

// Write receives the log.
func (w *twoTeams) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.log.Write(line)
}

func (w *twoTeams) start(t *testing.T) {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	t.Cleanup(stop)
	running.Go(func() { w.ended <- Run(ctx, w.options, slog.New(slog.NewTextHandler(w, nil))) })
	waitUntilReady(t, w.options.Listen)
}

// put creates or changes a StatefulSet with three pods. Its rollout is unfinished unless they have the revision "new".
func (w *twoTeams) put(key, wave, revision string) {
	namespace, name, _ := strings.Cut(key, "/")
	for i := range 3 {
		pod := newPod(name, i, revision)
		pod.Namespace = namespace
		w.api.put("pods", pod)
	}
	w.api.put("statefulsets", newStatefulSet(name, func(set *appsv1.StatefulSet) {
		set.Namespace, set.Annotations[keys.AnnotationWave] = namespace, wave
	}))
}

// waitedFor returns for whom the events about a StatefulSet have made it wait. "" is an event that lets it begin.
func (w *twoTeams) waitedFor(key string) (others []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range w.requests {
		if r.Target.String() == key {
			others = append(others, r.Hold.WaitsFor)
		}
	}
	return others
}

func (w *twoTeams) awaitHold(t *testing.T, key, other string) {
	t.Helper()
	eventually(t, key+" gets an event that names '"+other+"'", func() bool { return slices.Contains(w.waitedFor(key), other) })
}

func (w *twoTeams) wantNotBegun(t *testing.T, key string) {
	t.Helper()
	if others := w.waitedFor(key); slices.Contains(others, "") {
		t.Errorf("%s was allowed to begin: %q", key, others)
	}
}

func (w *twoTeams) metrics(t *testing.T) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+w.options.Listen+"/metrics", nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	text, _ := io.ReadAll(response.Body)
	return string(text)
}

func (w *twoTeams) awaitStagingServed(t *testing.T, value string) {
	t.Helper()
	eventually(t, "the metric of staging is "+value+", and that of prod 1", func() bool {
		text := w.metrics(t)
		return strings.Contains(text, `etcdroll_namespace_served{namespace="staging"} `+value) &&
			strings.Contains(text, `etcdroll_namespace_served{namespace="prod"} 1`)
	})
}

// Older functions show this name, and newer ones recognize it, so it must stay as it is.
const lostStaging = "staging/unreadable-namespace-restore-it-or-remove-it-from-the-list"

func TestATriggerStartsWithoutADeletedNamespaceAndGuardsTheOthers(t *testing.T) {
	w := newTwoTeams(t, "--listen-evictions", freeAddress(t), "--max-rolling=1")
	w.api.forbid("namespace staging")
	w.put("prod/etcd", "0", "old")
	w.start(t)
	w.awaitHold(t, "prod/etcd", "")
	w.awaitStagingServed(t, "0")
	eventually(t, "the log names the namespace", func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return strings.Contains(w.log.String(), "namespace=staging")
	})
	eviction := restartOf("etcd-0")
	eviction.DryRun = new(true)
	if got := postReview(t, w.options.ListenEvictions, eviction); !slices.Contains(got.Warnings, keys.EvictionReviewed) {
		t.Errorf("the eviction was not reviewed: %+v", got)
	}
}

func TestANamespaceThatIsLostLaterIsLeftOutUntilItReturns(t *testing.T) {
	for name, sign := range map[string]func(*twoTeams){
		"its watches end":            func(w *twoTeams) { w.api.CloseClientConnections() },
		"its StatefulSet is deleted": func(w *twoTeams) { w.api.remove("statefulsets", "staging/etcd") },
		"the function fails in it":   func(w *twoTeams) { w.put("staging/etcd", "0", "old") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newTwoTeams(t)
			w.put("staging/etcd", "0", "new")
			w.start(t)
			w.awaitStagingServed(t, "1")
			w.api.forbid("namespace staging")
			sign(w)
			w.awaitStagingServed(t, "0")
			eventually(t, "its StatefulSet is forgotten", func() bool { return !strings.Contains(w.metrics(t), `name="etcd"`) })
			w.put("prod/etcd", "0", "old")
			w.awaitHold(t, "prod/etcd", "")

			w.put("staging/restored", "0", "old")
			w.api.allow("namespace staging")
			w.awaitHold(t, "staging/restored", "")
			w.awaitStagingServed(t, "1")
		})
	}
}

// Case SS-29 in test/checks/cases.
func TestALaterWaveWaitsForALostNamespaceAndThenForItsRollouts(t *testing.T) {
	w := newTwoTeams(t)
	w.api.forbid("namespace staging")
	w.put("staging/etcd", "0", "old")
	w.put("prod/etcd", "1", "old")
	w.start(t)
	w.awaitHold(t, "prod/etcd", lostStaging)
	w.api.allow("namespace staging")
	w.awaitHold(t, "prod/etcd", "staging/etcd")
	w.wantNotBegun(t, "prod/etcd")
	w.put("staging/etcd", "0", "new")
	w.awaitHold(t, "prod/etcd", "")
}

func TestLosingTheNamespaceOfAnUnfinishedWaveLiftsNoHold(t *testing.T) {
	w := newTwoTeams(t)
	w.put("staging/etcd", "0", "old")
	w.put("prod/etcd", "1", "old")
	w.start(t)
	w.awaitHold(t, "prod/etcd", "staging/etcd")
	w.api.forbid("namespace staging")
	w.awaitHold(t, "prod/etcd", lostStaging)
	w.wantNotBegun(t, "prod/etcd")

	w.api.remove("statefulsets", "staging/etcd")
	w.api.allow("namespace staging") // it returns empty, so no StatefulSet reports a change
	w.awaitHold(t, "prod/etcd", "")
}

func TestTheTriggerEndsWithItsLastNamespace(t *testing.T) {
	w := newTwoTeams(t)
	w.api.forbid("namespace staging")
	w.start(t)
	w.api.forbid("namespace prod")
	w.api.CloseClientConnections()
	if err := waitForEnd(t, w.ended); !isRefusal(err) {
		t.Errorf("the running trigger ended with %v", err)
	}
	if err := Run(t.Context(), w.options, discardLog()); !isRefusal(err) {
		t.Errorf("the next trigger ended with %v", err)
	}
}
