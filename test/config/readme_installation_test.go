package config

import (
	"slices"
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

// The user types only the commands of the README, and has not even put the label into the manifest.
func TestTheReadmesInstallationMakesFourBadDaysHarmless(t *testing.T) {
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	u := newUser(t)
	u.removesReadmeNamespaceAtTheEnd()
	u.types("kubectl apply -k config/etcd")
	must(t, product.LoadImages(u.ctx, shared))
	u.types(blocks.Text(t, "install"))
	u.types("kubectl -n etcd rollout status statefulset/etcd --timeout=3m")
	u.types(blocks.Text(t, "adopt-sample"))
	const wait = "kubectl etcdroll wait etcd -n etcd --timeout=5m"
	u.types(wait)
	watch, err := observer.Start(u.ctx, shared.Client, readmeNamespace, "etcd")
	must(t, err)
	defer watch.Stop()
	const writesPerSecond = 50
	writes, err := writer.Start(readmeEndpoints(t), writesPerSecond)
	must(t, err)
	begin := watch.Mark()

	const edited = "kubectl kustomize config/etcd | sed "
	replace := func(edit string) {
		command := edited + edit + " | awk -v RS='---\\n' '/kind: StatefulSet/' | kubectl replace -f -"
		if hasMutatingPolicies(t) {
			u.types(command)
		} else {
			u.reads(u.typesAndGets(1, command), "partition")
		}
	}
	for mistake, words := range map[string]string{
		"'s/etcd:v3.6.16/etcd:v3.6.61/'":                     "v3.6.61",
		"'s/- --data-dir/- --snapshot-cuont=5\\n        &/'": "snapshot-cuont",
	} {
		u.types(edited + mistake + " | kubectl apply -f -")
		must(t, watch.Until(u.ctx, rolloutTimeout, "the rollout is not blocked by "+words, func(observer.View) bool {
			annotations := watch.Set().Annotations
			return annotations[keys.AnnotationPhase] == "Blocked" && containsAll(annotations[keys.AnnotationMessage], words)
		}))
		replace(mistake)
		u.types("kubectl apply -k config/etcd")
		u.types(wait)
	}
	if report, err := watch.Report(begin); err != nil || len(report.Deletions) > 0 {
		t.Fatalf("the mistakes have cost a restart: %v, %v", report.Deletions, err)
	}

	replace("'s/memory: 512Mi/memory: 600Mi/'")
	u.types(wait)
	leader := slices.IndexFunc([]int{0, 1, 2}, func(i int) bool {
		last, _ := watch.Member(i)
		return last.Leader == last.ID
	})
	drainNodeOf(u, readmeEtcd().PodName(leader), watch, writes)
	u.types(wait)

	must(t, writes.Stop(u.ctx))
	report, err := watch.Report(begin)
	must(t, err)
	for _, problem := range report.Problems() {
		t.Error(problem)
	}
}
