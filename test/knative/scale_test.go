package knative

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

// functionPods selects the pods of the function.
const functionPods = "serving.knative.dev/service=etcdroll-roll-fn"

// Without requests, Knative stops the function. A change of the template starts it again, and the first
// event already gets its answer. After the rollout, Knative stops the function again.
func TestARolloutStartsAndStopsTheFunction(t *testing.T) {
	t.Parallel()
	needsServing(t)
	s := newTestbed(t, "knative")
	must(t, s.set.MoveLeader(s.ctx, 2))
	s.waitForNoFunction()
	s.startRollout(etcdset.ToVersion("3.7.3"))
	if r := s.waitCleanRollout(); r.Planned != 2 {
		t.Errorf("%d leader moves, want 2", r.Planned)
	}
	first := s.requests()[0]
	if first.Status != http.StatusOK {
		t.Errorf("the function answered the first event with %d", first.Status)
	}
	t.Logf("without a pod, the function needed %s for the answer", first.Took.Round(100*time.Millisecond))
	s.waitForNoFunction()
}

func (s *testbed) functionHasAPod() bool {
	s.Helper()
	return strings.TrimSpace(s.kubectl("get", "pods", "--selector="+functionPods, "--output=name")) != ""
}

// waitForNoFunction waits until there is no pod of the function.
func (s *testbed) waitForNoFunction() {
	s.Helper()
	began := time.Now()
	for ; s.functionHasAPod(); time.Sleep(time.Second) {
		if time.Since(began) > startTimeout {
			s.Fatal("Knative does not stop the function")
		}
	}
	s.Logf("no pod of the function after %s", time.Since(began).Round(time.Second))
}
