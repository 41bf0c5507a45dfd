package fn

import (
	"net/http"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

const presentHalt = "halt-7"

func haltedCluster(c *fakeCluster) *fakeCluster {
	annotations := c.StatefulSet.Annotations
	annotations[keys.AnnotationPhase], annotations[keys.AnnotationHaltID] = string(rollout.PhaseHalted), presentHalt
	annotations[keys.AnnotationHaltedRevision] = c.StatefulSet.Status.UpdateRevision
	return c
}

type resumeCase struct {
	prepare   func(*testing.T, *fakeCluster)
	target    events.Target
	haltID    string
	status    int
	begins    string
	kubeEvent string // the reasons of the Kubernetes Events behind a broker
}

func resumeCases() map[string]resumeCase {
	pause := func(_ *testing.T, c *fakeCluster) { c.StatefulSet.Annotations[keys.AnnotationPaused] = "true" }
	resume := func(t *testing.T, c *fakeCluster) {
		sendEvent(t, newHandler(c), events.NewResume(target, presentHalt, noon))
		c.patches, c.kubeEvents = nil, nil
	}
	return map[string]resumeCase{
		"the right ID":      {nil, target, presentHalt, http.StatusAccepted, resumed, "Resumed"},
		"halted and paused": {pause, target, presentHalt, http.StatusAccepted, resumed, "Resumed"},
		"repaired by hand": {func(_ *testing.T, c *fakeCluster) { *c = *haltedCluster(newFakeCluster(3)) },
			target, presentHalt, http.StatusOK, resumed, "Converged"},
		"a duplicate": {resume, target, presentHalt, http.StatusOK, nothingToResume, "ResumeIgnored"},
		"never halted": {func(_ *testing.T, c *fakeCluster) { *c = *newFakeCluster(3) },
			target, "halt-6", http.StatusOK, nothingToResume, "ResumeIgnored"},
		"only paused": {func(t *testing.T, c *fakeCluster) { resume(t, c); pause(t, c) },
			target, presentHalt, http.StatusOK, notResumed, "ResumeIgnored"},
		"a wrong ID":  {nil, target, "halt-6", http.StatusOK, notResumed, "ResumeIgnored"},
		"an empty ID": {nil, target, "", http.StatusBadRequest, notResumed, ""},
		"a misspelt name": {func(_ *testing.T, c *fakeCluster) { c.StatefulSet = nil },
			events.Target{Namespace: "db", Name: "ectd"}, presentHalt, http.StatusOK, notResumed, "ResumeIgnored"},
		"a misspelt namespace": {nil, events.Target{Namespace: "bd", Name: "etcd"}, presentHalt, http.StatusForbidden, notResumed, ""},
		"not managed": {func(_ *testing.T, c *fakeCluster) { c.StatefulSet.Labels = nil },
			target, presentHalt, http.StatusForbidden, notResumed, ""},
		"being deleted": {func(_ *testing.T, c *fakeCluster) { c.StatefulSet.DeletionTimestamp = new(metav1.NewTime(noon)) },
			target, presentHalt, http.StatusOK, notResumed, "ResumeIgnored"},
	}
}

func (c resumeCase) send(t *testing.T, options ...func(*http.Request)) (*fakeCluster, checkedResponse) {
	t.Helper()
	cluster := haltedCluster(newFakeCluster(3).withNewTemplate())
	if c.prepare != nil {
		c.prepare(t, cluster)
	}
	options = append(options, withToken(resumerToken))
	return cluster, sendEvent(t, newHandler(cluster), events.NewResume(c.target, c.haltID, noon), options...)
}

func TestAPersonReadsWhatCameOfAResume(t *testing.T) {
	for name, c := range resumeCases() {
		t.Run(name, func(t *testing.T) {
			cluster, got := c.send(t)
			if got.status != c.status || !strings.HasPrefix(got.text, c.begins) || !golden.Matches(t, "", got.text) {
				t.Errorf("status %d, %q", got.status, got.text)
			}
			if wrote := len(cluster.patches)+len(cluster.kubeEvents) > 0; wrote != (c.begins == resumed) {
				t.Errorf("%d patches, Events %q", len(cluster.patches), eventReasons(cluster))
			}
		})
	}
}

// sendRequest fails if such a sender gets a text with a 2xx status.
func TestBehindABrokerAResumeIsAnsweredByAKubernetesEvent(t *testing.T) {
	for name, c := range resumeCases() {
		t.Run(name, func(t *testing.T) {
			cluster, got := c.send(t, preferReply)
			want := c.status
			if c.begins == resumed {
				want = http.StatusOK
			}
			if got.status != want || (got.event != nil) != (c.begins == resumed) || eventReasons(cluster) != c.kubeEvent {
				t.Fatalf("status %d, reply %q, Events %q", got.status, got.eventType(), eventReasons(cluster))
			}
			if c.kubeEvent == "ResumeIgnored" {
				_, direct := c.send(t)
				if e := cluster.kubeEvents[0]; e.Note+"\n" != direct.text || e.Regarding.Name != c.target.Name || e.Namespace != "db" {
					t.Errorf("%+v", e)
				}
			}
		})
	}
}

// A function with a sink puts no event into its response, but its sender may still be a broker.
func TestABrokerGetsNoTextFromAFunctionWithASink(t *testing.T) {
	h := newHandler(haltedCluster(newFakeCluster(3).withNewTemplate()))
	h.Sink = &events.Sender{} // a wrong ID leads to no event
	if got := sendEvent(t, h, events.NewResume(target, "halt-6", noon), preferReply); got.status != http.StatusOK || got.text != "" {
		t.Errorf("status %d, %q", got.status, got.text)
	}
}

func TestTheAnswerToAResumeDoesNotGiveAwayTheHalt(t *testing.T) {
	cluster := haltedCluster(newFakeCluster(3).withNewTemplate())
	cluster.StatefulSet.Annotations[keys.AnnotationMessage] = "the cause in detail"
	got := sendEvent(t, newHandler(cluster), events.NewResume(target, "halt-6", noon), withToken(resumerToken))
	if strings.Contains(got.text, presentHalt) || strings.Contains(got.text, "in detail") {
		t.Error(got.text)
	}
	got = sendEvent(t, newHandler(cluster), events.NewResume(target, "halt-6", noon), withToken(strangerToken))
	if got.status != http.StatusForbidden || strings.Contains(got.text, "halted") {
		t.Errorf("a stranger gets status %d, %q", got.status, got.text)
	}
}

func TestIgnoredResumesCannotFloodANamespaceWithEvents(t *testing.T) {
	cluster := newFakeCluster(3)
	cluster.StatefulSet = nil
	h, now := newHandler(cluster), time.Now()
	h.Clock = func() time.Time { return now }
	for _, name := range []string{"a", "b", "c"} {
		if name == "c" {
			now = now.Add(ignoredResumeEvery)
		}
		sendEvent(t, h, events.NewResume(events.Target{Namespace: "db", Name: name}, name, noon), preferReply)
	}
	if e := cluster.kubeEvents; len(e) != 3 || e[0].Name != e[1].Name || e[1].Name == e[2].Name {
		t.Errorf("%v", e)
	}
}
