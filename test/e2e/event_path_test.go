package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/fn"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/scale/rollouts"
)

// The tests of this file disturb the way from the trigger to the function: with a lost namespace, a late event, and
// resumes that people post.

// The Roles of the trigger go with the other namespace, and the next trigger must start without them.
func TestADeletedNamespaceOfTheListLeavesTheOthersGuarded(t *testing.T) {
	t.Parallel()
	if !shared.OnNodes() {
		t.Skip("the API server of this cluster cannot reach a webhook of the test")
	}
	s, other := newTestbed(t, quickOptions()), emptyTestbed(t)
	installation := s.installRights()
	other.kubectl("create", "role", "watch", "--verb=list,watch", "--resource=statefulsets.apps,pods")
	other.kubectl("create", "rolebinding", "watch", "--role=watch", "--serviceaccount="+s.namespace+":"+product.TriggerAccount)
	reviews, err := installation.InstallReviews(s.ctx, s.Cleanup)
	s.must(err)
	function := s.mustStart(installation.StartFunction())
	trigger := s.mustStart(installation.StartTrigger(function.URL, "--leader-elect=false", "--listen-evictions="+reviews,
		"--namespaces="+s.namespace+","+other.namespace))
	other.waitServed(trigger, 1)
	s.waitConverged()

	s.kubectl("delete", "namespace", other.namespace, "--wait=false")
	s.waitUntil(rolloutTimeout, "the other namespace stays", func() bool {
		_, err := shared.Client.CoreV1().Namespaces().Get(s.ctx, other.namespace, metav1.GetOptions{})
		return apierrors.IsNotFound(err)
	})
	trigger.Kill()
	s.must(trigger.Start())
	other.waitServed(trigger, 0)
	s.waitUntil(startTimeout, "the API server does not ask the new trigger", func() bool {
		reviewed, _ := s.tryEviction(1, metav1.DryRunAll)
		return reviewed
	})

	s.moveLeaderTo(0)
	s.drain(0)
	s.waitFor("the evicted pod does not return", observer.View.AllUp)
	checkMoves(t, s.report(), 1)
	s.startRollout(etcdset.WithEnv("RESTART", "1"))
	s.waitCleanRollout()
}

// waitServed waits until the trigger's metric has this value for the namespace.
func (s *testbed) waitServed(trigger *product.Part, value int) {
	s.Helper()
	want := fmt.Sprintf("etcdroll_namespace_served{namespace=%q} %d", s.namespace, value)
	s.waitUntil(startTimeout, "the metrics lack "+want, func() bool {
		_, metrics := s.call(http.MethodGet, trigger.URL+"/metrics", nil, nil)
		return strings.Contains(metrics, want)
	})
}

// Staging is paused in its rollout. An event that has let production begin its previous rollout arrives twice more.
func TestALateEventDoesNotLetALaterWaveBegin(t *testing.T) {
	t.Parallel()
	production := newTestbed(t, optionsWith(func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationWave] = "1" }))
	staging := production.addSmallSet("staging", oneMember())
	installation := production.installRights()
	_, function := production.startPrograms(installation)
	production.waitConverged()
	staging.waitConverged()
	before, err := shared.Client.AppsV1().StatefulSets(production.namespace).Get(t.Context(), production.set.Name, metav1.GetOptions{})
	production.must(err)
	late := events.NewDiverged(events.Target{Namespace: before.Namespace, Name: before.Name}, events.Diverged{
		UID: string(before.UID), Generation: before.Generation, TargetRevision: before.Status.UpdateRevision,
	}, time.Now())
	recorder, err := rollouts.Watch(t.Context(), shared.Client, production.namespace)
	production.must(err)
	defer recorder.Stop()

	staging.plugin("pause", staging.set.Name)
	staging.startRollout(etcdset.WithEnv("RELEASE", "2"))
	production.startRollout(etcdset.WithEnv("RELEASE", "2"))
	production.waitFor("production does not wait for staging", hasReason(rollout.ReasonWaitingForWave))
	sender, err := installation.Sender(t.Context(), function.URL, product.TriggerAccount)
	production.must(err)
	for range 2 {
		if answer, err := sender.Send(t.Context(), late, wantReply); err != nil || !answer.Accepted() || answer.Reply != nil {
			t.Errorf("the late event must be accepted and lead to no other: %+v, %v", answer, err)
		}
	}

	staging.plugin("resume", staging.set.Name)
	production.waitCleanRollout()
	order := finalSummary(t, recorder)
	if ended, found := order.Ended[staging.set.Name]; !found || ended > order.Began[production.set.Name] {
		t.Errorf("production has begun before staging has finished: %+v", order)
	}
}

// The other rollout has taken the only place during the halt, and keeps it while its new pod starts.
func TestAPostedResumeDoesNotExceedTheLimit(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, impatientOptions())
	patient := oneMember()
	patient.Config["readyTimeoutSeconds"] = 600
	other := s.addSmallSet("other", patient)
	installation := s.installRights()
	function := s.mustStart(installation.StartFunction())
	s.mustStart(installation.StartTrigger(function.URL, "--leader-elect=false", "--max-rolling=1"))
	s.waitConverged()
	other.waitConverged()
	s.moveLeaderTo(0)
	s.startRollout(readyAfter(readyTooLate))
	halt := s.waitNextHalt("")
	oldOther, next := other.observer.Pod(0), s.observer.Pod(1)
	other.startRollout(readyAfter(500))
	other.waitSuccessor(oldOther)

	s.wantResumed(s.postResume(function.URL, events.TypeResume, halt, inHeaders))
	isReplaced := func(v observer.View) bool { return v.Pods[1].UID != next.UID }
	s.waitFor("the resumed rollout neither waits nor goes on", func(v observer.View) bool {
		return hasReason(rollout.ReasonWaitingForTurn)(v) || isReplaced(v)
	})
	checkDeletions(t, s.report(), map[int]int{2: 1})

	other.plugin("pause", other.set.Name)
	s.waitFor("the resumed rollout does not take the free place", isReplaced)
	checkSafe(t, s.report())
}

// Each member is Ready too late, so the rollout halts three times. pkg/fn has the tests with the SDKs themselves.
func TestEachFormOfAPostedResumeEndsItsHaltAtOnce(t *testing.T) {
	t.Parallel()
	options := impatientOptions()
	s := newTestbed(t, options)
	_, function := s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	setCooldown := func(seconds int) {
		options.Config["cooldownSeconds"] = seconds
		config, err := json.Marshal(options.Config)
		s.must(err)
		s.writeConfig("%s", config)
	}
	last := s.observer.Pod(0)
	s.startRollout(readyAfter(readyTooLate))

	first := s.waitNextHalt("")
	status, answer := s.postResume(function.URL, strings.TrimSuffix(events.TypeResume, ".v1"), first, inHeaders)
	if status != http.StatusBadRequest || !strings.Contains(answer, events.TypeResume) {
		t.Errorf("a type without its version: %d, %s", status, answer)
	}
	s.wantResumed(s.postResume(function.URL, events.TypeResume, first, inHeaders))

	second := s.waitNextHalt(first)
	if _, answer := s.postResume(function.URL, events.TypeResume, first, inHeaders); !strings.HasPrefix(answer, "not resumed:") {
		t.Errorf("the first resume, at the second halt: %s", answer)
	}
	s.wantResumed(s.postResume(function.URL, events.TypeResume, second, inBody))

	// The last halt ends by itself after the cool-down, and the resume must come before that.
	s.waitSuccessor(last)
	setCooldown(600)
	s.wantResumed(s.postResume(function.URL, events.TypeResume, s.waitNextHalt(second), inHeaders))
	setCooldown(1)
	checkEachPodReplacedOnce(t, s.waitSafeEnd())
}

// addSmallSet creates another StatefulSet without a writer, for a test in which only its phase matters.
func (s *testbed) addSmallSet(name string, o etcdset.Options) *testbed {
	s.Helper()
	o.Name = name
	other := &testbed{T: s.T, ctx: s.ctx, namespace: s.namespace}
	other.create(o)
	other.waitReady()
	return other
}

// readyTooLate is a time in seconds after which a rollout with impatientOptions has halted.
const readyTooLate = 20

func impatientOptions() etcdset.Options {
	o := quickOptions()
	o.Config["readyTimeoutSeconds"] = 8
	return o
}

func readyAfter(seconds int32) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) { t.Spec.Containers[0].ReadinessProbe.InitialDelaySeconds = seconds }
}

func hasReason(reason rollout.Reason) func(observer.View) bool {
	return func(v observer.View) bool { return v.Set.Annotations[keys.AnnotationReason] == string(reason) }
}

// waitNextHalt returns the ID of the halt after this one, once all pods are Ready again.
func (s *testbed) waitNextHalt(previous string) (id string) {
	s.Helper()
	s.waitFor("no new halt with Ready pods", func(v observer.View) bool {
		id = v.Set.Annotations[keys.AnnotationHaltID]
		return isHalted(v) && id != previous && v.AllUp()
	})
	return id
}

// The two modes of a CloudEvent: its attributes are headers, or the body is the whole event.
const inHeaders, inBody = "binary", "structured"

// postResume posts as the resumer. The event does not say that its data is JSON, and always has the same ID.
func (s *testbed) postResume(url, eventType, haltID, mode string) (status int, answer string) {
	s.Helper()
	token, err := shared.ServiceAccountToken(s.ctx, s.namespace, product.ResumerAccount, fn.TokenAudience)
	s.must(err)
	header := http.Header{"Authorization": {"Bearer " + token}}
	attributes := map[string]any{"specversion": "1.0", "id": "1", "source": "/chat", "type": eventType, "subject": s.namespace + "/" + s.set.Name}
	var body any = map[string]string{"haltId": haltID}
	if mode == inBody {
		header.Set("Content-Type", "application/cloudevents+json")
		attributes["data"] = body
		body = attributes
	} else {
		for name, value := range attributes {
			header.Set("Ce-"+name, fmt.Sprint(value))
		}
	}
	text, err := json.Marshal(body)
	s.must(err)
	return s.call(http.MethodPost, url, header, text)
}

func (s *testbed) wantResumed(status int, answer string) {
	s.Helper()
	if status != http.StatusAccepted || !strings.HasPrefix(answer, "resumed:") {
		s.Fatalf("the answer to the resume: %d, %s", status, answer)
	}
}

func (s *testbed) call(method, url string, header http.Header, body []byte) (status int, answer string) {
	s.Helper()
	request, err := http.NewRequestWithContext(s.ctx, method, url, bytes.NewReader(body))
	s.must(err)
	maps.Copy(request.Header, header)
	response, err := http.DefaultClient.Do(request)
	s.must(err)
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	s.must(err)
	return response.StatusCode, string(text)
}
