package fn

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

const (
	triggerToken   = "token of the trigger"
	resumerToken   = "token of the resumer"
	strangerToken  = "token of a ServiceAccount that etcdroll does not know"
	uncheckedToken = "token that the API server cannot check now"
)

// fakeTokens maps the valid tokens to their ServiceAccounts.
type fakeTokens map[string]string

func (t fakeTokens) UserOf(_ context.Context, token string) (string, error) {
	if token == uncheckedToken {
		return "", errors.New("connection refused")
	}
	if user := t[token]; user != "" {
		return user, nil
	}
	return "", ErrBadToken
}

// knownSenders are the senders that the manifests allow.
var knownSenders = AllowedSenders{
	MayRollOut: []string{UserName("etcd", "etcdroll-trigger")}, MayResume: []string{UserName("etcd", "etcdroll-resumer")},
	Tokens: fakeTokens{
		triggerToken: UserName("etcd", "etcdroll-trigger"), resumerToken: UserName("etcd", "etcdroll-resumer"), strangerToken: UserName("etcd", "default"),
	},
}

// unauthenticatedHandler returns a handler that accepts events without a token.
func unauthenticatedHandler(cluster *fakeCluster) *Handler {
	h := newHandler(cluster)
	h.Senders, h.Observer.Unauthenticated = AllowedSenders{Anyone: true}, true
	return h
}

// withToken sends the request with this token instead of the trigger's.
func withToken(token string) func(*http.Request) {
	return func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+token) }
}

func TestOnlyTheTriggerStartsAndContinuesRollouts(t *testing.T) {
	for name, c := range map[string]struct {
		token string
		want  int
	}{
		"no token":                    {"", http.StatusUnauthorized},
		"a forged token":              {"forged", http.StatusUnauthorized},
		"a stranger's token":          {strangerToken, http.StatusForbidden},
		"the resumer's token":         {resumerToken, http.StatusForbidden},
		"the API server is not there": {uncheckedToken, http.StatusServiceUnavailable},
		"the trigger's token":         {triggerToken, http.StatusAccepted},
	} {
		for kind, e := range map[string]event.Event{"start": divergedEvent(), "continue": continueEvent(1)} {
			cluster := newFakeCluster(3).withNewTemplate()
			if kind == "continue" {
				sendEvent(t, newHandler(cluster), divergedEvent())
				cluster.Calls = nil
			}
			got := sendEvent(t, newHandler(cluster), e, withToken(c.token))
			if got.status != c.want || !golden.Matches(t, name+": "+kind, got.text) {
				t.Errorf("%s with %s: status %d, %q", kind, name, got.status, got.text)
			}
			if refused := c.want != http.StatusAccepted; refused != (len(cluster.Calls) == 0) {
				t.Errorf("%s with %s: %d calls to the API server", kind, name, len(cluster.Calls))
			}
		}
	}
}

// The resumer is an account that may send resume events, and no others. Here a resumed rollout halts again
// at once, with a new ID.
func TestOnlyTheTriggerAndTheResumerResumeAHalt(t *testing.T) {
	for token, resumes := range map[string]bool{"": false, strangerToken: false, resumerToken: true, triggerToken: true} {
		cluster := withBrokenPod(newFakeCluster(3).withNewTemplate())
		sendEvent(t, newHandler(cluster), divergedEvent()) // halts because of the broken pod
		haltID := cluster.Annotation(t, keys.AnnotationHaltID)
		sendEvent(t, newHandler(cluster), events.NewResume(target, haltID, noon.Add(time.Second)), withToken(token))
		if got := cluster.Annotation(t, keys.AnnotationHaltID) != haltID; got != resumes {
			t.Errorf("%q: resumed is %t, want %t", token, got, resumes)
		}
	}
}

// A resumer may end a halt but not start a rollout. So an event without the ID of the
// current halt must do nothing.
func TestAResumerStartsNoRollout(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	got := sendEvent(t, newHandler(cluster), events.NewResume(target, "no-such-halt", noon), withToken(resumerToken), preferReply)
	if got.status != http.StatusOK || got.event != nil || len(cluster.patches) > 0 {
		t.Errorf("answered %d with %v after %d writes", got.status, got.event, len(cluster.patches))
	}
}

// A pod is broken, so the first event that etcdroll handles halts the rollout.
func TestEventOfAnUnknownSenderIsNotHandled(t *testing.T) {
	cluster := withBrokenPod(newFakeCluster(3).withNewTemplate())
	if got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply, withToken(strangerToken)); got.event != nil || cluster.Annotation(t, keys.AnnotationHaltID) != "" {
		t.Errorf("the stranger received %v", got.event)
	}
	if got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply); got.eventType() != events.TypeHalted {
		t.Errorf("the trigger received %v, want the event halted", got.event)
	}
}

func TestAuthenticationMustBeTurnedOffExplicitly(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	withoutSettings := newHandler(cluster)
	withoutSettings.Senders = AllowedSenders{}
	if got := sendEvent(t, withoutSettings, divergedEvent(), withToken("")); got.status != http.StatusUnauthorized {
		t.Errorf("without settings: status %d for an event without a token", got.status)
	}
	if got := sendEvent(t, unauthenticatedHandler(cluster), divergedEvent(), withToken("")); got.status != http.StatusAccepted {
		t.Errorf("authentication is off: status %d for an event without a token", got.status)
	}
}

// Without authentication, anybody who reaches the function may start rollouts. People must see this on the
// StatefulSet.
func TestAnnotationShowsThatAuthenticationIsOff(t *testing.T) {
	cluster := newFakeCluster(3)
	for _, step := range []string{"first event, which marks the StatefulSet as converged", "later event, with nothing else to do"} {
		sendEvent(t, unauthenticatedHandler(cluster), divergedEvent())
		if got := cluster.Annotation(t, keys.AnnotationAuthentication); got != keys.AuthenticationNone {
			t.Errorf("%s: without authentication the annotation is %q", step, got)
		}
		sendEvent(t, newHandler(cluster), divergedEvent())
		if _, has := cluster.StatefulSet.Annotations[keys.AnnotationAuthentication]; has {
			t.Errorf("%s: with authentication the annotation must be removed", step)
		}
	}
}
