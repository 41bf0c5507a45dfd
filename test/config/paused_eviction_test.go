package config

import (
	"strings"
	"testing"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

// A rollout is paused while it replaces a pod. Once all members are healthy, an eviction passes. Then a person
// runs the commands of the runbooks that need the Deployments of etcdroll. They restart no member.
func TestAPauseDuringAStepAllowsEvictions(t *testing.T) {
	u := installWithEvictions(t)
	watch, err := observer.Start(u.ctx, shared.Client, readmeNamespace, "etcd")
	must(t, err)
	defer watch.Stop()
	must(t, readmeEtcd().MoveLeader(u.ctx, 0))
	w, err := writer.Start(readmeEndpoints(t), 50)
	must(t, err)
	begin := watch.Mark()
	until := func(failure string, condition func(observer.View) bool) {
		t.Helper()
		must(t, watch.Until(u.ctx, 3*time.Minute, failure, condition))
	}

	u.types("kubectl -n etcd rollout restart statefulset etcd")
	until("the rollout does not begin", func(v observer.View) bool { return !v.Pods[2].Up() })
	u.types("kubectl etcdroll pause etcd -n etcd")
	until("the step does not end", observer.View.AllUp)
	evicted := watch.Pod(1).UID
	evictLikeADrain(u, "etcd-1")
	until("etcd-1 does not come back", func(v observer.View) bool { return v.Pods[1].UID != evicted && v.AllUp() })

	followRunbooksOfEtcdroll(u)
	followRunbookOfRefusedEvents(u)
	must(t, w.Stop(u.ctx))
	report, err := watch.Report(begin)
	must(t, err)
	for _, problem := range report.Problems() {
		t.Error(problem)
	}
	if d := report.Deletions; d[0] != 0 || d[1] != 1 || d[2] != 1 {
		t.Errorf("deletions by index: %v", d)
	}
}

// evictLikeADrain asks again every five seconds, as kubectl drain does.
func evictLikeADrain(u *user, pod string) {
	u.Helper()
	eviction := &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Name: pod}}
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(5 * time.Second) {
		err := shared.Client.CoreV1().Pods(readmeNamespace).EvictV1(u.ctx, eviction)
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			u.Fatalf("all members are healthy, but %s cannot be evicted: %v", pod, err)
		}
	}
}

func followRunbooksOfEtcdroll(u *user) {
	u.Helper()
	for _, block := range []string{u.block("trigger-log"), u.block("restart-etcdroll"), u.block("enable-lock-policy"), u.block("doctor")} {
		u.types(block)
		u.types("kubectl -n etcd rollout status deployment/etcdroll-trigger deployment/etcdroll-roll-fn --timeout=3m")
	}
}

// The release names its namespaces, so the edit takes a field from Helm. The rollout is paused, so a new template causes
// events and no restart.
func followRunbookOfRefusedEvents(u *user) {
	u.Helper()
	const functionRuns = "kubectl -n etcd rollout status deployment/etcdroll-roll-fn --timeout=3m"
	u.types("helm upgrade etcdroll deploy/charts/etcdroll --namespace etcd --reuse-values --set 'namespaces={etcd}' --wait")
	u.types("kubectl -n etcd set env deployment/etcdroll-roll-fn ETCDROLL_NAMESPACES=other && " + functionRuns)
	u.reads(u.typesAndGets(exitStop, doctorAsJSON), "NamespaceRefused")
	eventually(u.T, "the runbook's command shows no refused event", func() bool {
		u.types(`kubectl -n etcd set env statefulset/etcd TRY="$(date +%s%N)"`) // the old function may still answer the first ones
		out, _ := u.tries(u.block("refused-events"))
		return strings.Contains(out, "--namespaces")
	})
	u.types(u.block("serve-all-namespaces") + " && " + functionRuns)
	u.types(doctorAsJSON)
}
