package knative

import (
	"context"
	"runtime"
	"strings"
	"testing"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/knative/install"
)

// A rollout, an eviction and a resume each find no pod of the function. The test is not parallel, because the ingress class
// is a setting of the whole cluster.
func TestTheFunctionWorksBehindTraefik(t *testing.T) {
	useTraefik(t)
	home, s := newRelease(t, "knative", fewProtections+",evictions=true")

	home.waitForNoFunction()
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitCleanRollout()

	home.waitForNoFunction()
	s.evict()
	home.waitFor("the eviction has not started the function", home.functionHasAPod)
	s.checkEvictionIsReviewed()
	s.waitConverged()

	s.haltForLateImage("registry.local/etcd:v3.7.97")
	home.waitForNoFunction()
	answer := s.runBlock("resume-by-event", "HOME_NS="+home.namespace, "FUNCTION="+home.functionURL())
	if !strings.Contains(answer, "resumed: halt ") {
		t.Errorf("the answer to the resume is %q", answer)
	}
	s.waitConverged()
	s.checkReport()

	home.waitForNoFunction()
	if requests := toFn.Requests(home.namespace, time.Time{}); len(requests) > 0 {
		t.Errorf("%d requests have passed the ingress of the tests, and not Traefik", len(requests))
	}
}

// useTraefik makes Traefik the ingress of all Knative Services until the end of the test.
func useTraefik(t *testing.T) {
	t.Helper()
	if !withTraefik() {
		t.Skip("-serving is set, or there is no package of Traefik for " + runtime.GOARCH)
	}
	needsServing(t)
	must(t, install.Traefik(t.Context(), shared))
	setClass := func(json string) {
		_, err := shared.Kubectl(context.Background(), nil, "--namespace=knative-serving", "patch", "configmap", "config-network",
			"--type=merge", `--patch={"data": {"ingress-class": `+json+`}}`)
		must(t, err)
	}
	setClass(`"` + install.TraefikClass + `"`)
	t.Cleanup(func() {
		if t.Failed() {
			shared.SavePodLogs(context.Background(), "default")
		}
		setClass("null")
	})
}

// evict evicts the first pod as a drain does, which asks again after a refusal. It waits until the new pod is up.
func (s *testbed) evict() {
	s.Helper()
	old := s.observer.Pod(0).UID
	eviction := &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Name: s.set.Name + "-0", Namespace: s.namespace}}
	s.waitFor("the eviction is not allowed", func() bool {
		err := shared.Client.PolicyV1().Evictions(s.namespace).Evict(s.ctx, eviction)
		if !apierrors.IsTooManyRequests(err) {
			must(s.T, err)
		}
		return err == nil
	})
	must(s.T, s.observer.Until(s.ctx, startTimeout, "the evicted pod does not return", func(v observer.View) bool {
		return v.AllUp() && v.Pods[0].UID != old
	}))
}
