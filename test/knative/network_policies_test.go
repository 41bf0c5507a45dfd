package knative

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// In these tests, the namespaces of etcd and of etcdroll deny everything by default. Policies only add to each other, so
// what works here also works in open namespaces. The tests drain nodes, and therefore run one after the other.

const (
	defaultDeny   = "examples/network-policies/default-deny.yaml"
	memberTraffic = "examples/network-policies/members.yaml"
)

// The user forgets the manual's policy at first.
func TestNetworkPoliciesInDirectMode(t *testing.T) {
	needsFirewall(t)
	home, s := newClosedNamespace(t), newClosedNamespace(t)
	s.installBehindPolicies(home, "direct", "")
	s.checkStrangerIsKeptOut(home)
	if !s.doctorFinds("NetworkPolicyForbids", "the function", "2379") {
		s.Error("doctor must name the missing policy before any rollout")
	}

	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.checkMissingPolicyIsNamed()
	s.admitFunctionOf(home)
	s.waitRehearsedRollout()
	s.drainLeader()
}

func TestNetworkPoliciesInOneNamespaceWithTheHostNetwork(t *testing.T) {
	needsFirewall(t)
	s := newClosedNamespace(t)
	s.rollAndDrain(s, "direct", "webhook.hostNetwork=true,webhook.port=10273,metricsPort=10274")
}

func TestNetworkPoliciesWithKnative(t *testing.T) {
	needsFirewall(t)
	needsServing(t)
	home, s := newClosedNamespace(t), newClosedNamespace(t)
	s.rollAndDrain(home, "knative", "")
}

func TestNetworkPoliciesWithABroker(t *testing.T) {
	needsFirewall(t)
	needsEventing(t)
	authenticate(t, true)
	home, s := newClosedNamespace(t), newClosedNamespace(t)
	s.rollAndDrain(home, "broker", "")
	if n := len(ofType(toFn.Requests(home.namespace, s.since), events.TypeContinue)); n < 3 {
		t.Errorf("the broker delivered only %d events of the function", n)
	}
}

func (s *testbed) rollAndDrain(home *testbed, mode, values string) {
	s.admitFunctionOf(home)
	s.installBehindPolicies(home, mode, values)
	s.waitConverged()
	// A new pod of the function gets its first event at once, when the firewalls may not know it yet.
	letFunctionStop := func() {
		if mode != "direct" {
			home.waitForNoFunction()
		}
	}
	letFunctionStop()
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitRehearsedRollout()
	letFunctionStop()
	s.drainLeader()
}

func newClosedNamespace(t *testing.T) *testbed {
	t.Helper()
	s := newNamespace(t)
	s.kubectl("apply", "--filename="+defaultDeny)
	return s
}

// installBehindPolicies installs the chart in the namespace of home, and starts etcd in that of s.
func (s *testbed) installBehindPolicies(home *testbed, mode, values string) {
	must(s.T, productImages())
	s.kubectl("apply", "--filename="+memberTraffic)
	s.admitTestAsClient()
	home.installChart(mode, "namespaces={"+s.namespace+"},"+values)
	s.Cleanup(func() {
		if s.Failed() {
			s.saveFirewalls()
			_, _ = s.plugin("status etcd")
			_, _ = s.plugin("doctor")
		}
	})
	s.startSet()
}

// admitFunctionOf applies the policy of the manual.
func (s *testbed) admitFunctionOf(home *testbed) {
	s.Helper()
	manual, err := os.ReadFile("../../docs/security.md")
	must(s.T, err)
	block := regexp.MustCompile("```yaml\n([^`]*name: etcd-from-etcdroll[^`]*)```").FindSubmatch(manual)
	if block == nil {
		s.Fatal("the manual lacks the policy etcd-from-etcdroll")
	}
	s.apply(strings.NewReplacer("namespace: db", "namespace: "+s.namespace,
		"metadata.name: etcdroll", "metadata.name: "+home.namespace).Replace(string(block[1])))
}

// admitTestAsClient lets this process write to etcd and watch it. It has the API server's address, which no pod has.
func (s *testbed) admitTestAsClient() {
	s.Helper()
	server, err := url.Parse(shared.Config.Host)
	must(s.T, err)
	s.apply(fmt.Sprintf(`
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: etcd-from-test}
spec:
  podSelector: {matchLabels: {app: etcd}}
  policyTypes: [Ingress]
  ingress: [{from: [{ipBlock: {cidr: %s/32}}]}]
`, server.Hostname()))
}

// checkStrangerIsKeptOut dials from a namespace without policies. Only the trigger's metrics are open to it.
func (s *testbed) checkStrangerIsKeptOut(home *testbed) {
	outside := newNamespace(s.T)
	outside.startDialer("stranger", "node-1")
	outside.waitForDials("stranger", "open", home.podIP("app.kubernetes.io/name=etcdroll-trigger")+":8080")
	outside.waitForDials("stranger", "closed", home.podIP("app.kubernetes.io/name=etcdroll-roll-fn")+":8080")
	for _, pod := range s.observer.View().Pods {
		outside.waitForDials("stranger", "closed", pod.IP+":2379")
	}
}

// checkMissingPolicyIsNamed asks the plugin, which does reach the members.
func (s *testbed) checkMissingPolicyIsNamed() {
	must(s.T, s.observer.Until(s.ctx, startTimeout, "the rollout is not blocked", func(v observer.View) bool {
		return v.Set.Annotations[keys.AnnotationReason] == "NoMemberAnswers"
	}))
	if out, _ := s.plugin("status etcd"); !strings.Contains(out, "NetworkPolicies") {
		s.Error("status does not point to the NetworkPolicies")
	}
	if out, err := s.plugin("doctor"); err == nil || !strings.Contains(out, "default-deny") {
		s.Error("doctor must fail, and name the policies")
	}
}

// doctorFinds says whether one finding of doctor has this code, and names all of the evidence.
func (s *testbed) doctorFinds(code string, evidence ...string) bool {
	s.Helper()
	out, _ := s.plugin("doctor -o json")
	// Standard error can come before and after the JSON.
	_, afterBrace, _ := strings.Cut(out, "{")
	var report struct{ Checks []struct{ Code, What string } }
	must(s.T, json.NewDecoder(strings.NewReader("{"+afterBrace)).Decode(&report))
	for _, found := range report.Checks {
		isMissing := func(part string) bool { return !strings.Contains(found.What, part) }
		if found.Code == code && !slices.ContainsFunc(evidence, isMissing) {
			return true
		}
	}
	return false
}

func (s *testbed) waitRehearsedRollout() {
	s.waitCleanRollout()
	history := s.observer.Set().Annotations[keys.AnnotationHistory]
	if !strings.Contains(history, `"rehearsals":3`) {
		s.Errorf("want a rehearsal for each member: %s", history)
	}
	// A trial that a policy breaks would fail with the old template too, and the rollout would go on without it.
	if !strings.Contains(history, `"stage":"served"`) {
		s.Errorf("etcd has not served in the rehearsal: %s", history)
	}
	if out, err := s.plugin("doctor"); err != nil || strings.Contains(out, "NetworkPolic") {
		s.Errorf("doctor gives a false alarm: %v", err)
	}
}

// drainLeader drains the leader's node. An eviction also passes if the webhook is out of reach. But the leadership moves
// first only if the API server reaches the trigger, the trigger the function, and the function the members.
func (s *testbed) drainLeader() {
	must(s.T, s.set.MoveLeader(s.ctx, 0))
	old := s.observer.View().Pods[0]
	from := s.observer.Mark()
	defer s.kubectl("uncordon", old.Node)
	// Knative runs with single pods here, which its PodDisruptionBudgets would not let go.
	out, err := shared.Shell(s.ctx, "kubectl drain "+old.Node+" --pod-selector=app=etcd --timeout=3m")
	s.Log(out)
	must(s.T, err)
	must(s.T, s.observer.Until(s.ctx, startTimeout, "the member has not moved", func(v observer.View) bool {
		return v.AllUp() && v.Pods[0].Node != old.Node
	}))
	report, err := s.observer.Report(from)
	must(s.T, err)
	for _, problem := range report.Problems() {
		s.Error(problem)
	}
	if report.Planned == 0 || !strings.Contains(out, keys.EvictionReviewed) {
		s.Errorf("etcdroll must review the eviction, and move the leader; it made %d moves", report.Planned)
	}
}

// plugin runs a command of the kubectl plugin, and logs its output.
func (s *testbed) plugin(command string) (string, error) {
	s.Helper()
	line := "kubectl etcdroll " + command + " --namespace " + s.namespace
	out, err := shared.Shell(s.ctx, line, filepath.Join(shared.Dir, "shipped")) // where product.LoadImages builds it
	s.Logf("$ %s\n%s", line, out)
	return out, err
}
