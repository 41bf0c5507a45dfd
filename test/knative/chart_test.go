package knative

import (
	"context"
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

// Knative has its default feature flags.
func TestTheChartWithKnativeRollsASetOfAnotherNamespace(t *testing.T) {
	t.Parallel()
	needsServing(t)
	home, s := newRelease(t, "knative", fewProtections)
	home.waitForNoFunction()
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitCleanRollout()
	home.waitForNoFunction()
}

func TestTheDefaultsRehearseAndReviewEvictionsWithKnative(t *testing.T) {
	t.Parallel()
	needsServing(t)
	home, s := newRelease(t, "knative", "")
	home.waitForNoFunction()
	s.checkEvictionIsReviewed()
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitCleanRollout()
	if history := s.observer.Set().Annotations[keys.AnnotationHistory]; !strings.Contains(history, `"rehearsals":3`) {
		t.Errorf("want a rehearsal for each member: %s", history)
	}
	home.waitForNoFunction()
}

func TestTheChartWithABrokerRollsASetOfAnotherNamespace(t *testing.T) {
	needsEventing(t)
	authenticate(t, true)
	home, s := newRelease(t, "broker", fewProtections)
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitCleanRollout()
	if n := len(ofType(toFn.Requests(home.namespace, s.since), events.TypeContinue)); n < 3 {
		t.Errorf("the broker delivered only %d events of the function", n)
	}
}

// Each upgrade also replaces the triggers, which hold ports of their nodes. Knative and the chart want a Service of the
// same name.
func TestAReleaseInTheHostNetworkChangesItsMode(t *testing.T) {
	t.Parallel()
	needsServing(t)
	home, s := newRelease(t, "direct", fewProtections+",evictions=true,webhook.hostNetwork=true,webhook.port=10271,metricsPort=10272")
	s.checkEvictionIsReviewed()

	home.upgrade("mode=knative")
	home.waitReady("knative")

	out, err := home.helm("upgrade", "etcdroll", chartFolder, "--reuse-values", "--set=mode=direct")
	remedy := regexp.MustCompile(`kubectl (delete services\.serving\.knative\.dev .*)`).FindStringSubmatch(out)
	if err == nil || remedy == nil {
		t.Fatalf("Helm must refuse to take the Service of Knative: %v\n%s", err, out)
	}
	home.kubectl(strings.Fields(remedy[1])...)
	home.upgrade("mode=direct")
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitCleanRollout()
}

const chartFolder = "../../deploy/charts/etcdroll"

// fewProtections are values without rehearsals, repairs, policies and the webhook, for tests of the way of the events.
const fewProtections = "recommended=false,jobs=false,repairPods=false"

// newRelease installs the chart in the namespace of home. It manages that namespace and the one of s, which has the
// StatefulSet.
func newRelease(t *testing.T, mode, values string) (home, s *testbed) {
	t.Helper()
	home, s = newNamespace(t), newNamespace(t)
	home.installChart(mode, "namespaces={"+home.namespace+","+s.namespace+"},"+values)
	s.createSet()
	return home, s
}

// installChart installs a release until the end of the test, and waits for it.
func (s *testbed) installChart(mode, values string) {
	s.Helper()
	s.Cleanup(func() { // some objects have no namespace
		if s.Failed() {
			shared.SavePodLogs(s.ctx, s.namespace)
		}
		if out, err := s.helm("uninstall", "etcdroll", "--ignore-not-found"); err != nil {
			s.Errorf("%v\n%s", err, out)
		}
	})
	s.upgrade("mode=" + mode + "," + values)
	if mode != "direct" {
		s.waitReady(mode)
	}
}

// newNamespace returns a testbed without etcdroll and without a StatefulSet.
func newNamespace(t *testing.T) *testbed {
	t.Helper()
	s := &testbed{T: t, ctx: context.Background()} // every wait has its own timeout
	var remove func()
	var err error
	s.namespace, remove, err = shared.Namespace(s.ctx, "kn")
	must(t, err)
	t.Cleanup(remove)
	t.Cleanup(func() {
		if t.Failed() {
			shared.SavePodLogs(s.ctx, s.namespace+",knative-serving,knative-eventing")
		}
	})
	return s
}

// createSet creates the StatefulSet, writes to it, and waits until etcdroll has seen it.
func (s *testbed) createSet() {
	s.Helper()
	// Some tests wait for a halt. Those with faults of the network must not get this timeout: there, a member can need
	// its whole grace period to stop.
	s.startSet(func(o *etcdset.Options) { o.Config["readyTimeoutSeconds"] = 30 })
	s.waitConverged()
}

// startSet creates the StatefulSet, and writes to it.
func (s *testbed) startSet(changes ...func(*etcdset.Options)) {
	s.Helper()
	o := etcdset.Options{Namespace: s.namespace, Config: etcdset.ShortTimeouts(), MoreArgs: []string{etcdset.LongElectionTimeout}}
	for _, change := range changes {
		change(&o)
	}
	var err error
	s.set, err = etcdset.Create(s.ctx, shared.Client, o)
	must(s.T, err)
	s.observer, err = observer.Start(s.ctx, shared.Client, s.namespace, s.set.Name)
	must(s.T, err)
	s.Cleanup(s.observer.Stop)
	must(s.T, s.observer.Until(s.ctx, startTimeout, "not all pods are Ready", observer.View.AllUp))
	endpoints, err := s.set.Endpoints(s.ctx)
	must(s.T, err)
	s.writer, err = writer.Start(slices.Collect(maps.Values(endpoints)), 50)
	must(s.T, err)
	t := s.T // subtests replace s.T
	t.Cleanup(func() {
		if err := s.writer.Stop(s.ctx); err != nil {
			t.Error(err)
		}
	})
}

func (s *testbed) helm(args ...string) (string, error) {
	program, err := cluster.BuildProgram(s.ctx, "helm")
	if err != nil {
		return "", err
	}
	command := exec.CommandContext(s.ctx, program, append(args, "--namespace="+s.namespace)...)
	command.Env = shared.KubectlEnv()
	out, err := command.CombinedOutput()
	return string(out), err
}

// upgrade installs or upgrades the release, and waits for it.
func (s *testbed) upgrade(values string) {
	s.Helper()
	if out, err := s.helm("upgrade", "--install", "etcdroll", chartFolder, "--reuse-values", "--wait", "--timeout=3m", "--set="+values); err != nil {
		s.Fatalf("helm upgrade --set=%s: %v\n%s", values, err, out)
	}
}

// checkEvictionIsReviewed asks the API server, because it also allows an eviction if it cannot reach the webhook.
func (s *testbed) checkEvictionIsReviewed() {
	s.Helper()
	// The answer does not matter: the cooldown may still be running.
	s.Log("the answer to an eviction:", shared.Client.PolicyV1().Evictions(s.namespace).Evict(s.ctx, &policyv1.Eviction{
		ObjectMeta:    metav1.ObjectMeta{Name: s.set.Name + "-0", Namespace: s.namespace},
		DeleteOptions: &metav1.DeleteOptions{DryRun: []string{metav1.DryRunAll}},
	}))
	metrics := s.kubectl("get", "--raw=/metrics")
	if !regexp.MustCompile(`apiserver_admission_webhook_request_total\{code="(200|429)",name="evictions.etcdroll.dev"`).MatchString(metrics) ||
		strings.Contains(metrics, `apiserver_admission_webhook_fail_open_count{name="evictions.etcdroll.dev"`) {
		s.Errorf("the API server did not reach the webhook: %q", regexp.MustCompile(`.*_(total|count)\{.*evictions.etcdroll.dev.*`).FindAllString(metrics, -1))
	}
}
