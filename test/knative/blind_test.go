package knative

import (
	"encoding/json"
	"strings"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/chaos/fault"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// In these tests etcd is healthy, and only the function reaches no member. The pods have no probe and no budget.

func withoutProbe(o *etcdset.Options) {
	o.Modify = func(set *appsv1.StatefulSet) { set.Spec.Template.Spec.Containers[0].ReadinessProbe = nil }
}

// etcd is in a service mesh with strict mutual TLS, and etcdroll is not.
// Case SS-52 in test/checks/cases.
func TestABlindFunctionHoldsARolloutButNoDrain(t *testing.T) {
	t.Parallel()
	if *servingOnly {
		t.Skip("-serving is set, and this test takes four minutes")
	}
	if !shared.OnNodes() {
		t.Skip("a test cannot change the network of a pod in this cluster")
	}
	must(t, productImages())
	s := newNamespace(t)
	s.installChart("direct", fewProtections+",evictions=true,namespaces={"+s.namespace+"}")
	s.startSet(withoutProbe)
	s.waitConverged()
	function := s.kubectl("get", "pods", "--selector=app.kubernetes.io/name=etcdroll-roll-fn", "--output=jsonpath={.items[0].metadata.uid}")
	joinMesh, err := fault.ResetCallsOfFunction(s.ctx, function)
	must(t, err)

	s.evictAllAtOnce()
	s.startRollout(etcdset.WithEnv("RESTART", "1"))
	must(t, s.observer.Until(s.ctx, startTimeout, "the rollout is not blocked", func(v observer.View) bool {
		return v.Set.Annotations[keys.AnnotationReason] == "NoMemberAnswers"
	}))
	var status struct {
		Healthy  bool
		Warnings []string
	}
	shown, _ := s.plugin("status etcd -o json")
	must(t, json.Unmarshal([]byte(shown), &status))
	if !status.Healthy || !strings.Contains(strings.Join(status.Warnings, "\n"), "kubectl etcdroll doctor") {
		t.Error("status must say that etcd is healthy, and point to the installation")
	}
	const blind = "MembersNotReached"
	if out, err := s.plugin("doctor -o json"); err == nil || !strings.Contains(out, blind) {
		t.Error("doctor must fail, and name the function")
	}
	if report, err := s.observer.Report(s.reportFrom); err != nil || len(report.Replaced) > 0 {
		t.Errorf("the rollout has stopped a member unchecked: %v, %v", report.Replaced, err)
	}

	must(t, joinMesh(s.ctx))
	s.waitConverged()
	if out, _ := s.plugin("doctor -o json"); strings.Contains(out, blind) {
		t.Error("doctor must notice the cure")
	}
}

// The installation has never listed the Secret, so the function has never seen a member.
// Case SS-52 in test/checks/cases.
func TestABlindFunctionBehindABrokerHoldsNoDrain(t *testing.T) {
	needsEventing(t)
	authenticate(t, true)
	s := newNamespace(t)
	s.installChart("broker", fewProtections+",evictions=true,namespaces={"+s.namespace+"}")
	s.startSet(withoutProbe, func(o *etcdset.Options) { o.Config["auth"] = map[string]string{"secretName": "unlisted"} })
	must(t, s.observer.Until(s.ctx, startTimeout, "the function does not miss the Secret", func(v observer.View) bool {
		return v.Set.Annotations[keys.AnnotationReason] == "CredentialsInvalid"
	}))
	s.evictAllAtOnce()
}

// evictAllAtOnce asks for each pod as the deletion of a node pool does, until all have been replaced.
func (s *testbed) evictAllAtOnce() {
	s.Helper()
	must(s.T, s.observer.UntilMembersHaveJoined(s.ctx, startTimeout))
	old, from := s.observer.View().Pods, s.observer.Mark()
	var drains sync.WaitGroup
	for i := range old {
		drains.Go(func() { s.evictOnceAllowed(s.set.PodName(i)) })
	}
	drains.Wait()
	must(s.T, s.observer.Until(s.ctx, startTimeout, "the pods are not back", func(v observer.View) bool {
		for i, pod := range v.Pods {
			if pod.UID == old[i].UID {
				return false
			}
		}
		return v.AllUp()
	}))
	must(s.T, s.observer.UntilMembersHaveJoined(s.ctx, startTimeout))
	report, err := s.observer.Report(from)
	if err != nil || report.MaxMembersDown > 1 || report.MaxPodsDown > 1 {
		s.Errorf("%d members and %d pods were down at once: %v", report.MaxMembersDown, report.MaxPodsDown, err)
	}
	warnings := s.kubectl("get", "events", "--field-selector=type=Warning,reason=Evicting", "--output=name")
	if len(strings.Fields(warnings)) < len(old) {
		s.Errorf("want a Warning for each eviction: %s", warnings)
	}
}

// evictOnceAllowed asks as kubectl drain does.
func (s *testbed) evictOnceAllowed(pod string) {
	eviction := &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Name: pod, Namespace: s.namespace}}
	for began := time.Now(); time.Since(began) < 5*time.Minute; time.Sleep(5 * time.Second) {
		err := shared.Client.PolicyV1().Evictions(s.namespace).Evict(s.ctx, eviction)
		if s.Logf("%s after %s: %v", pod, time.Since(began).Round(time.Second), err); err == nil {
			return
		}
	}
	s.Errorf("the drain of %s is held", pod)
}
