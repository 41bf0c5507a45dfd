package knative

import (
	"net/http"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/fn"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// ServiceAccounts that Knative creates for the Triggers of config/broker.
const (
	divergedTrigger = "etcdroll-diverged-oidc-eventing.knative.dev-trigger"
	resumeTrigger   = "etcdroll-resume-oidc-eventing.knative.dev-trigger"
)

func (s *testbed) functionURL() string {
	return "http://etcdroll-roll-fn." + s.namespace + ".svc.cluster.local"
}

func (s *testbed) brokerURL() string {
	return "http://broker-ingress.knative-eventing.svc.cluster.local/" + s.namespace + "/etcdroll"
}

func (s *testbed) brokerAudience() string {
	return "eventing.knative.dev/broker/" + s.namespace + "/etcdroll"
}

// attempt is an event, and the expected answer.
type attempt struct {
	sender    string
	account   string // ServiceAccount; without one, there is no token
	audience  string
	eventType string
	want      int
}

// checkSenders checks who may send which events. With a broker, only Knative sends events to the function.
// Not even the trigger may do so.
func (s *testbed) checkSenders() {
	for url, attempts := range map[string][]attempt{
		s.brokerURL(): {
			{"the trigger", product.TriggerAccount, s.brokerAudience(), events.TypeDiverged, http.StatusAccepted},
			{"the resumer", product.ResumerAccount, s.brokerAudience(), events.TypeResume, http.StatusAccepted},
			{"the resumer", product.ResumerAccount, s.brokerAudience(), events.TypeDiverged, http.StatusForbidden},
			{"another ServiceAccount of the namespace", "default", s.brokerAudience(), events.TypeDiverged, http.StatusForbidden},
			{"the trigger with its token for the function", product.TriggerAccount, fn.TokenAudience, events.TypeDiverged, http.StatusUnauthorized},
			{"a sender without a token", "", "", events.TypeDiverged, http.StatusUnauthorized},
		},
		s.functionURL(): {
			{"the Trigger etcdroll-diverged", divergedTrigger, fn.TokenAudience, events.TypeDiverged, http.StatusOK},
			{"the Trigger etcdroll-resume", resumeTrigger, fn.TokenAudience, events.TypeResume, http.StatusOK},
			{"the Trigger etcdroll-resume", resumeTrigger, fn.TokenAudience, events.TypeDiverged, http.StatusForbidden},
			{"the trigger", product.TriggerAccount, fn.TokenAudience, events.TypeDiverged, http.StatusForbidden},
			{"the resumer", product.ResumerAccount, fn.TokenAudience, events.TypeResume, http.StatusForbidden},
			{"another ServiceAccount of the namespace", "default", fn.TokenAudience, events.TypeDiverged, http.StatusForbidden},
			{"a sender without a token", "", "", events.TypeDiverged, http.StatusUnauthorized},
		},
	} {
		for _, a := range attempts {
			got := s.send(url, a.account, a.audience, `{"haltId":"0123456789abcdef"}`, s.eventHeader(a.eventType, "from "+a.sender))
			// The function answers 202 if a newer event, such as the one through the broker, checks the StatefulSet instead.
			superseded := a.eventType == events.TypeDiverged && a.want == http.StatusOK && got == http.StatusAccepted
			if got != a.want && !superseded {
				s.Errorf("%s sends %s to %s: answered with %d, want %d", a.sender, a.eventType, url, got, a.want)
			}
		}
	}
}

// send sends a request with a token of the ServiceAccount, if there is one, and returns the status of
// the answer.
func (s *testbed) send(url, account, audience, body string, header map[string]string) int {
	s.Helper()
	r, err := http.NewRequest(http.MethodPost, url, strings.NewReader(body))
	must(s.T, err)
	for name, value := range header {
		if value != "" {
			r.Header.Set(name, value)
		}
	}
	if account != "" {
		token, err := shared.ServiceAccountToken(s.ctx, s.namespace, account, audience)
		must(s.T, err)
		r.Header.Set("Authorization", "Bearer "+token)
	}
	answer, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}).Do(r)
	must(s.T, err)
	must(s.T, answer.Body.Close())
	return answer.StatusCode
}

// sendToBroker sends an event as the trigger does.
func (s *testbed) sendToBroker(body string, header map[string]string) int {
	s.Helper()
	return s.send(s.brokerURL(), product.TriggerAccount, s.brokerAudience(), body, header)
}

func (s *testbed) eventHeader(eventType, id string) map[string]string {
	return map[string]string{"Content-Type": "application/json", "Ce-Specversion": "1.0", "Ce-Type": eventType, "Ce-Id": id, "Ce-Source": "/test",
		"Ce-Subject": s.namespace + "/etcd"}
}

// sendMalformedEvents sends events that the function refuses. The broker does not repeat these, but sends
// them to the trigger as dead letters. It refuses a request that is no event itself.
func (s *testbed) sendMalformedEvents() {
	before := s.observer.Set().ResourceVersion
	if status := s.sendToBroker("no event", map[string]string{"Content-Type": "text/plain"}); status != http.StatusBadRequest {
		s.Errorf("the broker answers a text with %d, want 400", status)
	}
	etcd := s.namespace + "/etcd"
	for id, c := range map[string]struct {
		eventType, subject, sequence, body string
		status                             int
	}{
		"no-subject":      {events.TypeDiverged, "", "", "{}", http.StatusBadRequest},
		"no-halt":         {events.TypeResume, etcd, "", "[]", http.StatusBadRequest},
		"negative-seq":    {events.TypeContinue, etcd, "-1", "{}", http.StatusBadRequest},
		"other-namespace": {events.TypeDiverged, "kube-system/etcd", "", "{}", http.StatusForbidden},
	} {
		header := s.eventHeader(c.eventType, id)
		header["Ce-Subject"], header["Ce-Sequence"] = c.subject, c.sequence
		if status := s.sendToBroker(c.body, header); status != http.StatusAccepted {
			s.Errorf("%s: the broker answers %d", id, status)
		}
		s.waitFor(id+" does not become a dead letter", func() bool {
			for line := range strings.Lines(s.triggerLog()) {
				if strings.Contains(line, deadLetter) && strings.Contains(line, `"id":"`+id+`"`) {
					return true
				}
			}
			return false
		})
		if tries := withID(s.requests(), id); len(tries) != 1 || tries[0].Status != c.status {
			s.Errorf("%s: the broker delivered %+v, want one try with the answer %d", id, tries, c.status)
		}
	}
	if after := s.observer.Set().ResourceVersion; after != before {
		s.Errorf("the StatefulSet has changed: resourceVersion %d, then %d", before, after)
	}
}
