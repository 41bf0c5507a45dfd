package knative

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/knative/ingress"
	"github.com/etcdroll/etcdroll/test/lib/measure"
)

func TestEightSetsChangeTogetherWithoutABroker(t *testing.T) {
	if *servingOnly {
		t.Skip("-serving is set")
	}
	needsServing(t)
	rollEightSets(t, "knative")
}

// Case KN-04 in test/checks/cases.
func TestEightSetsChangeTogetherBehindABroker(t *testing.T) {
	needsEventing(t)
	authenticate(t, true)
	rollEightSets(t, "broker")
}

// rollEightSets uses the default cool-down, in which the requests of all StatefulSets wait at the same time.
func rollEightSets(t *testing.T, mode string) {
	const count, timeout = 8, 10 * time.Minute
	home := newNamespace(t)
	home.installChart(mode, fewProtections)
	var sets []*testbed
	for i := range count {
		s := &testbed{T: t, ctx: home.ctx, namespace: home.namespace}
		var err error
		s.set, err = etcdset.Create(s.ctx, shared.Client,
			etcdset.Options{Namespace: s.namespace, Name: fmt.Sprint("team", i), MoreArgs: []string{etcdset.LongElectionTimeout}})
		must(t, err)
		s.observer, err = observer.StartCheap(s.ctx, shared.Client, s.namespace, s.set.Name)
		must(t, err)
		t.Cleanup(s.observer.Stop)
		sets = append(sets, s)
	}
	for _, s := range sets {
		must(t, s.observer.Until(s.ctx, timeout, s.set.Name+" is not adopted", observer.View.Converged))
	}

	home.since = time.Now()
	for _, s := range sets {
		s.startRollout(etcdset.WithEnv("ROLL", "together"))
	}
	var longestUnlock time.Duration
	for _, s := range sets {
		must(t, s.observer.Until(s.ctx, timeout, s.set.Name+" has not converged", observer.View.Converged))
		r, err := s.observer.Report(s.reportFrom)
		must(t, err)
		for _, problem := range r.Problems() {
			t.Errorf("%s: %s", s.set.Name, problem)
		}
		for i, unlock := range r.Unlocks[:min(len(r.Unlocks), len(r.Replaced))] {
			longestUnlock = max(longestUnlock, unlock.Locked.Sub(r.Replaced[i].Created))
		}
	}
	took := time.Since(home.since)

	var ended []ingress.Request
	home.waitFor("a request has not ended", func() bool {
		ended = home.requests()
		return !slices.ContainsFunc(ended, func(r ingress.Request) bool { return r.Took == 0 })
	})
	var requests []measure.Request
	for _, r := range ended {
		// Under this load, a broker's dispatcher can fail its liveness probe, and then hangs up.
		if r.Status == 0 && mode != "broker" {
			t.Errorf("a request has no answer: %+v", r)
		}
		requests = append(requests, measure.Request{Set: r.Subject, At: r.At, Took: r.Took})
	}
	load := measure.LoadOf(requests)
	t.Logf("%s, %d requests: %+v; at most %s from a new pod to the lock", took.Round(time.Second), len(requests), load, longestUnlock)
	if load.ForOneSet > 3 {
		t.Errorf("%d requests were under way for one StatefulSet", load.ForOneSet)
	}
}
