package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/lib/measure"
)

func TestTheDocumentHasTheManyEvictions(t *testing.T) {
	saved, err := readBurst("../../docs")
	if err != nil {
		t.Fatal(err)
	}
	if err := measure.CheckFigures("../../docs/evidence.md", burstPlace, saved.table(), *update); err != nil {
		t.Error(err)
	}
}

func TestEachTargetOfManyEvictionsCanBeMissed(t *testing.T) {
	good := func() burst {
		return burst{
			Rounds:      []round{{Requests: 600, Refused: 600, Slowest: 8.99}, {Requests: 600, Refused: 599, Permitted: 1, MembersEvicted: 1}},
			Parts:       []part{{Name: "function", PeakMiB: 128, LimitMiB: 128}},
			MembersGone: 1,
		}
	}
	checkContains(t, good().table(), "| 2 | 600 | 600 | 0 | 0 | 0.00 | 1 |")
	checkContains(t, good().table(), "It meets each target.")
	for _, c := range []struct {
		spoil func(*burst)
		want  string
	}{
		{func(b *burst) { b.Rounds[0].Unanswered = 2 }, "in round 1, 2 of 600 evictions passed without the webhook's answer"},
		{func(b *burst) { b.Rounds[1].FailedOpen = 3 }, "in round 2, 3 of 600 evictions passed without the webhook's answer"},
		{func(b *burst) { b.Rounds[0].Failed = 1 }, "in round 1, 1 of 600 requests failed with another error"},
		{func(b *burst) { b.Rounds[0].Slowest = 9 }, "in round 1, the slowest answer took 9.00 s"},
		{func(b *burst) { b.Rounds[1].MembersEvicted = 0 }, "the real etcd got no eviction within 2 rounds"},
		{func(b *burst) { b.Rounds = slices.Insert(b.Rounds, 0, round{}) }, "the real etcd got no eviction within 2 rounds"},
		{func(b *burst) { b.Rounds[0].MembersEvicted = 1 }, "2 members of the real etcd were gone at the same time"},
		{func(b *burst) { b.MembersGone = 3 }, "3 members of the real etcd were gone at the same time"},
		{func(b *burst) { b.Parts[0].Restarts = 1 }, "the function has restarted"},
		{func(b *burst) { b.Parts[0].PeakMiB = 128.5 }, "the function used 128.5 MiB, with a limit of 128"},
	} {
		b := good()
		c.spoil(&b)
		if got := fmt.Sprint(b.missedTargets()); got != "missed target: "+c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
		checkContains(t, b.table(), c.want)
	}
}

func TestEachEvictionIsRequestedOnceAndCountedByWhoAnswered(t *testing.T) {
	const (
		denied = `"message":"admission webhook \"evictions.etcdroll.dev\" denied the request: not yet"`
		budget = `"message":"Cannot evict pod","details":{"causes":[{"reason":"DisruptionBudget"}]}`
	)
	type response struct {
		code    int
		failure string
		warns   bool
	}
	special := map[string]response{
		"timed-1":      {code: http.StatusCreated, warns: true},
		"etcd-00000-0": {code: http.StatusCreated},
		"etcd-00001-0": {code: http.StatusTooManyRequests, failure: budget, warns: true},
		"etcd-00002-0": {code: http.StatusTooManyRequests, failure: budget},
		"etcd-00003-0": {code: http.StatusTooManyRequests, failure: `"message":"too many requests"`},
		"etcd-00004-0": {code: http.StatusNotFound, failure: denied},
	}
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if isEviction, _ := path.Match("/api/v1/namespaces/bench/pods/*/eviction", r.URL.Path); !isEviction {
			_, _ = fmt.Fprint(w, "{}")
			return
		}
		requests.Add(1)
		answer, isSpecial := special[path.Base(path.Dir(r.URL.Path))]
		if !isSpecial {
			answer = response{code: http.StatusTooManyRequests, failure: denied}
		}
		if answer.warns {
			w.Header().Set("Warning", fmt.Sprintf("299 - %q", keys.EvictionReviewed))
		}
		status := `"status":"Success"`
		if answer.failure != "" {
			status = `"status":"Failure",` + answer.failure
			w.Header().Set("Retry-After", "1")
		}
		w.WriteHeader(answer.code)
		_, _ = fmt.Fprintf(w, `{"kind":"Status","apiVersion":"v1","code":%d,%s}`, answer.code, status)
	}))
	defer server.Close()

	replies, err := evictAtOnce(t.Context(), &rest.Config{Host: server.URL}, podsToEvict())
	if err != nil {
		t.Fatal(err)
	}
	got, again := roundOf(replies)
	want := round{Requests: 600, Refused: 595, Permitted: 2, Unanswered: 2, Failed: 1, MembersEvicted: 1, Slowest: got.Slowest}
	if got != want || len(again) != 597 || requests.Load() != 600 {
		t.Errorf("%+v after %d requests, and %d pods are left", got, requests.Load(), len(again))
	}
}

func TestOnlyOurWebhookCountsAsFailedOpen(t *testing.T) {
	const metrics = `# TYPE apiserver_admission_webhook_fail_open_count counter
apiserver_admission_webhook_fail_open_count{name="evictions.etcdroll.dev",type="validating"} 161
apiserver_admission_webhook_fail_open_count{name="other.example.com",type="validating"} 5
apiserver_admission_webhook_rejection_count{name="evictions.etcdroll.dev",type="validating"} 51
`
	if got, err := failedOpenIn(metrics); got != 161 || err != nil {
		t.Error(got, err)
	}
}
