package config

import (
	"strings"
	"sync"
	"testing"
	"time"

	policyv1 "k8s.io/api/policy/v1"

	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// The chart's defaults, and an etcd without a probe or a budget. A template waits, so the triggers' own events fail too.
// Case SS-52 in test/checks/cases.
func TestWithoutTheFunctionTheTriggersLetOneMemberGoAtATime(t *testing.T) {
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	t.Parallel()
	must(t, product.LoadImages(t.Context(), shared))
	e := newBareEtcd(t)
	ns := e.set.Namespace
	e.types("helm --namespace " + ns + " install etcdroll deploy/charts/etcdroll --wait")
	e.awaitConverged()
	eventually(t, "the webhook does not answer", func() bool { return reviewsEvictions(e.user, ns) })
	e.types("kubectl scale deployment etcdroll-roll-fn --replicas=0 --namespace " + ns)
	e.types("kubectl wait pod --selector=app.kubernetes.io/name=etcdroll-roll-fn --for=delete --timeout=60s --namespace " + ns)
	e.types("kubectl set env statefulset/etcd TZ=UTC --namespace " + ns)

	old, from, began := e.watch.View().Pods, e.watch.Mark(), time.Now()
	var drains sync.WaitGroup
	for _, i := range []int{1, 2} {
		drains.Go(func() {
			for ; time.Since(began) < 6*time.Minute; time.Sleep(5 * time.Second) {
				err := shared.Client.CoreV1().Pods(ns).EvictV1(e.ctx, &policyv1.Eviction{Name: e.set.PodName(i)})
				if t.Logf("pod %d after %s: %v", i, time.Since(began).Round(time.Second), err); err == nil {
					return
				}
			}
		})
	}
	drains.Wait()
	must(t, e.watch.Until(e.ctx, rolloutTimeout, "a drain is held", func(v observer.View) bool {
		return v.Pods[1].UID != old[1].UID && v.Pods[2].UID != old[2].UID && v.AllUp()
	}))
	if report, err := e.watch.Report(from); err != nil || report.MaxMembersDown > 1 || report.MaxPodsDown > 1 {
		t.Errorf("%d members and %d pods were down at once: %v", report.MaxMembersDown, report.MaxPodsDown, err)
	}
	log := e.types("kubectl logs --selector=app.kubernetes.io/name=etcdroll-trigger --tail=-1 --namespace " + ns)
	if judged := strings.Count(log, `"result":"unreviewed"`); judged != 2 {
		t.Errorf("the triggers have allowed %d evictions themselves", judged)
	}
}
