package e2e

import (
	"io"
	"net/http"
	"os/exec"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// wantReply is for events.Sender.Send: etcdroll's function puts the next event into its answer.
const wantReply = true

// etcdroll's function handles events only if they come from the right ServiceAccounts. The real API
// server issues the tokens, and the function checks them with only the rights of config/rbac.
func TestEventsNeedTheRightServiceAccount(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, optionsWithQuickHalt())
	installation := s.installRights()
	function := s.mustStart(installation.StartFunction())
	s.must(s.set.Apply(s.ctx, etcdset.Template(etcdset.ToImage("registry.local/etcd:v3.6.99"))))
	start := events.NewDiverged(events.Target{Namespace: s.namespace, Name: s.set.Name}, events.Diverged{Reason: "test"}, time.Now())
	s.checkOthersCannotStartRollout(installation, function.URL, start)

	// etcdroll's trigger can start a rollout. It halts because of the missing image.
	sender, err := installation.Sender(s.ctx, function.URL, product.TriggerAccount)
	s.must(err)
	answer, err := sender.Send(s.ctx, start, !wantReply)
	s.must(err)
	if answer.Status != http.StatusAccepted {
		t.Errorf("the trigger's event is answered %d", answer.Status)
	}
	s.mustStart(installation.StartTrigger(function.URL, "--leader-elect=false"))
	s.must(s.observer.Until(s.ctx, rolloutTimeout, "the rollout is not halted", isHalted))

	// A person can resume it with the documented command.
	halt := s.observer.Set().Annotations[keys.AnnotationHaltID]
	s.runBlock("resume-by-event", "FUNCTION="+function.URL, "HOME_NS="+s.namespace)
	s.must(s.observer.Until(s.ctx, rolloutTimeout, "the halt was not resumed", func(v observer.View) bool {
		return v.Set.Annotations[keys.AnnotationHaltID] != halt
	}))
}

// checkOthersCannotStartRollout sends the event that starts a rollout, but not as etcdroll's trigger.
func (s *testbed) checkOthersCannotStartRollout(installation *product.Installation, function string, start event.Event) {
	s.Helper()
	before := s.observer.Set()
	withoutToken, err := events.NewSender(events.SinkConfig{URL: function})
	s.must(err)
	answer, err := withoutToken.Send(s.ctx, start, wantReply)
	if err != nil || answer.Status != http.StatusUnauthorized || answer.Reply != nil {
		s.Errorf("without a token: %+v, %v", answer, err)
	}
	for _, account := range []string{"default", product.FunctionAccount, product.ResumerAccount} {
		sender, err := installation.Sender(s.ctx, function, account)
		s.must(err)
		answer, err := sender.Send(s.ctx, start, !wantReply)
		s.must(err)
		if answer.Status != http.StatusForbidden {
			s.Errorf("ServiceAccount %s starts a rollout: %d", account, answer.Status)
		}
	}

	// The resumer may send an event, but only to resume a halted rollout.
	resumer, err := installation.Sender(s.ctx, function, product.ResumerAccount)
	s.must(err)
	resume := events.NewResume(events.Target{Namespace: s.namespace, Name: s.set.Name}, "no-such-halt", time.Now())
	answer, err = resumer.Send(s.ctx, resume, wantReply)
	if err != nil || answer.Reply != nil {
		s.Errorf("a resume without a halt: %+v, %v", answer, err)
	}

	// The trigger also has a token for the API server. If a thief gets that one, it is useless here.
	tokenForAPIServer, err := installation.TokenFile(s.ctx, product.TriggerAccount, "https://kubernetes.default.svc")
	s.must(err)
	thief, err := events.NewSender(events.SinkConfig{URL: function, TokenPath: tokenForAPIServer})
	s.must(err)
	answer, err = thief.Send(s.ctx, start, !wantReply)
	if err != nil || answer.Status != http.StatusUnauthorized {
		s.Errorf("the trigger's token for the API server starts a rollout: %+v, %v", answer, err)
	}

	after := s.observer.Set()
	if after.Annotations[keys.AnnotationRollout] != before.Annotations[keys.AnnotationRollout] || !after.Locked() {
		s.Errorf("refused events changed the StatefulSet: %v", after.Annotations)
	}
}

// runBlock runs a block of the manual, as a person does in a shell.
func (s *testbed) runBlock(name string, env ...string) {
	s.Helper()
	code := blocks.Text(s, name)
	c := exec.CommandContext(s.ctx, "bash", "-euo", "pipefail", "-c", code)
	c.Env = append(append(shared.KubectlEnv(), "NS="+s.namespace, "SET="+s.set.Name), env...)
	if out, err := c.CombinedOutput(); err != nil {
		s.Fatalf("%v\n%s\n%s", err, code, out)
	}
}

// A person has turned authentication off, so etcdroll handles events without a token. An annotation,
// `kubectl etcdroll status` and the metrics show this.
func TestNoAuthenticationIsShown(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	installation := s.installRights()
	installation.Env = []string{"ETCDROLL_AUTHENTICATION=" + keys.AuthenticationNone}
	function := s.mustStart(installation.StartFunction())
	trigger := s.mustStart(installation.StartTrigger(function.URL, "--leader-elect=false"))
	s.must(s.observer.Until(s.ctx, rolloutTimeout, "the annotation does not show that authentication is off", func(v observer.View) bool {
		return v.Set.Annotations[keys.AnnotationAuthentication] == keys.AuthenticationNone
	}))
	if shown := s.shownStatus(); !shown.Unauthenticated {
		t.Errorf("the status does not show that authentication is off: %+v", shown)
	}
	s.checkContains(s.plugin("status", s.set.Name), "--authentication="+keys.AuthenticationNone)
	scraped, err := http.Get(trigger.URL + "/metrics")
	s.must(err)
	defer func() { _ = scraped.Body.Close() }()
	metrics, err := io.ReadAll(scraped.Body)
	s.must(err)
	s.checkContains(string(metrics), `etcdroll_set_unauthenticated{name="`+s.set.Name+`",namespace="`+s.namespace+`"} 1`)

	withoutToken, err := events.NewSender(events.SinkConfig{URL: function.URL})
	s.must(err)
	target := events.Target{Namespace: s.namespace, Name: s.set.Name}
	answer, err := withoutToken.Send(s.ctx, events.NewDiverged(target, events.Diverged{Reason: "test"}, time.Now()), !wantReply)
	if err != nil || !answer.Accepted() {
		t.Errorf("without a token: %+v, %v", answer, err)
	}
}
