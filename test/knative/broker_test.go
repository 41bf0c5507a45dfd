package knative

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/knative/ingress"
)

// All steps use the same installation of config/broker. Each one ends with a converged StatefulSet.
func TestTheBroker(t *testing.T) {
	needsEventing(t)
	authenticate(t, true)
	s := newTestbed(t, "broker")
	for _, step := range []struct {
		name string
		does func(*testbed)
	}{
		{"Knative does not change the settings of the manifests", (*testbed).checkSettings},
		{"Knative refuses the settings that the manifests avoid", (*testbed).makeMistakes},
		{"only documented senders are accepted", (*testbed).checkSenders},
		{"the function gets each step's event through the broker", (*testbed).rollOut},
		{"events without a meaning become dead letters", (*testbed).sendMalformedEvents},
		{"the runbook shows the dead letters", (*testbed).followRunbook},
		{"the broker repeats failed events", (*testbed).disturbEvents},
		{"the trigger continues if all answers are lost", (*testbed).loseAnswers},
		{"a halted rollout continues after the documented command", (*testbed).resume},
		{"the channel may be synchronous", (*testbed).useSynchronousChannel},
		{"authentication can be turned off", (*testbed).turnAuthenticationOff},
	} {
		t.Run(step.name, func(t *testing.T) {
			s.T = t
			s.waitConverged()
			s.reportFrom, s.since = s.observer.Mark(), time.Now()
			step.does(s)
		})
	}
	s.T = t
}

// authenticate turns Knative's feature authentication-oidc on or off, for the whole cluster.
func authenticate(t *testing.T, on bool) {
	t.Helper()
	value := map[bool]string{true: "enabled", false: "disabled"}[on]
	_, err := shared.Kubectl(t.Context(), nil, "--namespace=knative-eventing", "patch", "configmap", "config-features", "--type=merge",
		`--patch={"data": {"authentication-oidc": "`+value+`"}}`)
	must(t, err)
}

// rollOut checks a rollout without faults. Some events only report what happened, and the broker does
// not deliver these to the function.
func (s *testbed) rollOut() {
	must(s.T, s.set.MoveLeader(s.ctx, 2))
	s.startRollout(etcdset.ToVersion("3.7.3"))
	r := s.waitCleanRollout()
	if r.Planned != 2 {
		s.Errorf("%d leader moves, want 2", r.Planned)
	}
	if n := len(ofType(s.requests(), events.TypeContinue)); n < r.Final.Set.Replicas {
		s.Errorf("the broker delivered %d events of the function for %d steps", n, r.Steps)
	}
	for _, request := range s.requests() {
		if !slices.Contains([]string{events.TypeDiverged, events.TypeContinue, events.TypeResume}, request.Type) {
			s.Errorf("the function received %q", request.Type)
		}
	}
	if log := s.triggerLog(); strings.Contains(log, deadLetter) {
		s.Errorf("there are dead letters:\n%s", log)
	}
}

// deadLetter is an attribute that the trigger logs only for an event that was not delivered.
const deadLetter = `"destination":`

// triggerLog is the log of the trigger since this step began.
func (s *testbed) triggerLog() string {
	s.Helper()
	return s.kubectl("logs", "deployment/etcdroll-trigger", "--since-time="+s.since.Format(time.RFC3339))
}

func (s *testbed) followRunbook() {
	if out := s.runBlock("dead-letters"); !strings.Contains(out, `"code":"403"`) {
		s.Error("the runbook's command does not show the status of a dead letter")
	}
	if out := s.runBlock("describe-function"); !strings.Contains(out, "Conditions:") {
		s.Error("the runbook's command does not show the conditions of the function")
	}
}

// resume ends a halt with the documented command.
func (s *testbed) resume() {
	s.haltForLateImage("registry.local/etcd:v3.7.98")
	s.runBlock("resume-through-broker")
	s.waitConverged()
	s.checkReport()
	if n := len(ofType(s.requests(), events.TypeResume)); n != 1 {
		s.Errorf("the function received %d resume events, want one", n)
	}
}

// haltForLateImage rolls out an image that does not exist, which halts the rollout. After the image is loaded,
// the rollout stays halted. The nodes keep the image, so each test needs another one.
func (s *testbed) haltForLateImage(lateImage string) {
	must(s.T, s.set.MoveLeader(s.ctx, 0))
	s.startRollout(etcdset.ToImage(lateImage))
	must(s.T, s.observer.Until(s.ctx, rolloutTimeout, "not halted", func(v observer.View) bool {
		return v.Set.Annotations[keys.AnnotationPhase] == string(rollout.PhaseHalted) && v.Set.Annotations[keys.AnnotationHaltedRevision] == v.Set.UpdateRevision
	}))
	if !s.observer.Set().Locked() {
		s.Error("halted, but not locked")
	}
	program, err := cluster.BuildProgram(s.ctx, "etcd-v3.7.3")
	must(s.T, err)
	must(s.T, shared.NodesCommand(s.ctx, "load", lateImage+"=etcd:"+program))
	must(s.T, s.observer.Until(s.ctx, startTimeout, "the pod does not start with the loaded image", observer.View.AllUp))
	if got := s.observer.Set().Annotations[keys.AnnotationPhase]; got != string(rollout.PhaseHalted) {
		s.Errorf("the rollout continued without a resume: phase %s", got)
	}
}

// turnAuthenticationOff does what docs/reference/broker.md says about an existing installation. In between, the
// broker accepts every event, but the function refuses it.
func (s *testbed) turnAuthenticationOff() {
	authenticate(s.T, false)
	s.kubectl("wait", "--timeout=30s", "--for=condition=EventPoliciesReady=false", "broker/etcdroll")
	s.runBlock("knative-without-authentication")
	s.restartDispatcher()
	s.waitFor("the function does not refuse events", func() bool {
		s.send(s.brokerURL(), "", "", "{}", s.eventHeader(events.TypeDiverged, "no-token"))
		return slices.ContainsFunc(s.requests(), func(r ingress.Request) bool { return r.Status == http.StatusUnauthorized })
	})
	// Without the component, Knative refuses the EventPolicies.
	if err := overlay.Apply(s.ctx, shared, overlay.Overlay{Namespace: s.namespace, Resources: []string{"broker"}}); err == nil ||
		!strings.Contains(err.Error(), "oidc-authentication feature not enabled") {
		s.Errorf("config/broker without authentication: %v", err)
	}
	s.install("broker", "no-authentication")
	if status := s.send(s.functionURL(), "", "", "{}", s.eventHeader(events.TypeDiverged, "no-token")); status != http.StatusOK {
		s.Errorf("the function answers an event without a token with %d", status)
	}
	s.startRollout(etcdset.WithEnv("ROLL", "unauthenticated"))
	s.waitCleanRollout()
}

// runBlock runs a block of the manual in the namespace of the testbed.
func (s *testbed) runBlock(name string, variables ...string) string {
	s.Helper()
	commands := blocks.Text(s, name)
	const inNamespace = `kubectl() { command kubectl --namespace="$NS" "$@"; }`
	out, err := shared.Shell(s.ctx, "NS="+s.namespace+" SET=etcd "+strings.Join(variables, " ")+"\n"+inNamespace+"\n"+commands)
	s.Logf("%s\n%s", commands, out)
	must(s.T, err)
	return out
}
