package e2e

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/checks/abuse/unfinished"
	"github.com/etcdroll/etcdroll/test/e2e/audit"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/e2e/relay"
	"github.com/etcdroll/etcdroll/test/lib/measure"
)

// The first event of the rollout arrives a thousand times at once at etcdroll's function. The
// function must not read the StatefulSet much more often than in a normal rollout.
// Case KN-04 in test/checks/cases.
func TestAFloodOfEventsCausesFewReconciliations(t *testing.T) {
	t.Parallel()
	if shared.AuditLog == "" {
		t.Skip("the audit log of this cluster cannot be read")
	}
	s := newTestbed(t, quickOptions())
	installation := s.installRights()
	function := s.mustStart(installation.StartFunction())
	var flood atomic.Bool // whether to repeat the next event
	relayed, err := relay.Start(function.URL, func(int) relay.Delivery {
		if flood.CompareAndSwap(true, false) {
			return relay.Delivery{Copies: 1000}
		}
		return relay.Delivery{}
	})
	s.must(err)
	t.Cleanup(relayed.Stop)
	s.mustStart(installation.StartTrigger(relayed.URL, "--leader-elect=false"))
	s.waitConverged()
	waitEventsEnded(t, relayed)
	s.moveLeaderTo(2)
	flood.Store(true)
	begin := time.Now()
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.checkFewestMoves(s.waitCleanRollout())

	requests, err := audit.FinishedBetween(shared.AuditLog, begin, time.Now(), installation.FunctionUser())
	s.must(err)
	reconciliations := 0 // each begins by reading the StatefulSet
	for _, r := range requests {
		if r.Verb == "get" && r.Object.Resource == "statefulsets" {
			reconciliations++
		}
	}
	t.Logf("%d reconciliations", reconciliations)
	if flood.Load() {
		t.Error("no event was repeated, so this test proves nothing")
	}
	if reconciliations > 100 {
		t.Errorf("%d reconciliations", reconciliations)
	}
}

// Clients send 1,500 requests to each of etcdroll's two programs and never finish them. Both programs
// must still answer the kubelet and Prometheus, and process events. Their memory must stay far
// below the limit of their containers.
// Case KN-15 in test/checks/cases.
func TestUnfinishedRequestsDoNotBlockOthers(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	installation := s.installRights()
	installation.Env = append(installation.Env, unfinished.Env)
	function := s.mustStart(installation.StartFunction())
	trigger := s.mustStart(installation.StartTrigger(function.URL, "--leader-elect=false"))
	s.waitConverged()
	parts := map[string]*product.Part{"function": function, "trigger": trigger}
	for _, part := range parts {
		hangUp, err := unfinished.Requests(strings.TrimPrefix(part.URL, "http://"), 1500)
		s.must(err)
		t.Cleanup(hangUp)
		s.checkAnswers(part.URL + "/healthz")
	}
	s.checkAnswers(trigger.URL + "/metrics")
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitCleanRollout()
	for name, part := range parts {
		memory, err := measure.MemoryOf(part.PID())
		s.must(err)
		t.Logf("%s: peak %d MiB", name, memory.Peak/measure.MiB)
		if memory.Peak > unfinished.MemoryLimit*3/4 {
			t.Errorf("the %s used %d MiB", name, memory.Peak/measure.MiB)
		}
	}
}

// checkAnswers checks that the URL answers with status 200. Like the probe of a kubelet, it waits one
// second for the answer, and fails only after three tries, one every ten seconds.
func (s *testbed) checkAnswers(url string) {
	s.Helper()
	for try := 1; ; try++ {
		answer, err := (&http.Client{Timeout: time.Second}).Get(url)
		if err == nil {
			_ = answer.Body.Close()
			if answer.StatusCode != http.StatusOK {
				s.Errorf("%s: %s", url, answer.Status)
			}
			return
		}
		if try == 3 {
			s.Fatal(err)
		}
		time.Sleep(10 * time.Second)
	}
}
