package config

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

var (
	drains = flag.Int("drains", 3, "how many nodes TestNodesAreDrainedUnderWrites drains, one after the other")
	data   = flag.Int("data", 0, "how many MB of data the members have before the first drain")
	timed  = flag.Bool("timed", false, "also check the targets for the pauses, which need an idle machine")
)

// kubectl drain evicts each member of etcd while clients write. The first node runs the leader and
// etcdroll's trigger, which is evicted too. Then a person restarts a member. An admission policy allows
// etcdroll's function only the changes that it needs.
func TestNodesAreDrainedUnderWrites(t *testing.T) {
	u := installWithEvictions(t)

	watch, err := observer.Start(t.Context(), shared.Client, readmeNamespace, "etcd")
	must(t, err)
	defer watch.Stop()
	endpoints := readmeEndpoints(t)
	const valueSize = 8 << 10
	must(t, writer.Fill(t.Context(), endpoints, *data, valueSize))
	first := moveLeaderNextToTrigger(u)
	const writesPerSecond = 200
	w, err := writer.Start(endpoints, writesPerSecond)
	must(t, err)
	begin := watch.Mark()
	var pauses []time.Duration
	for i := range *drains {
		pauses = append(pauses, drainNodeOf(u, fmt.Sprintf("etcd-%d", (first+i)%3), watch, w))
	}
	restartMember(u, "etcd-1")
	u.reads(u.types(u.block("reviewed-evictions")), "etcd/etcd-1")
	must(t, w.Stop(t.Context()))
	report, err := watch.Report(begin)
	must(t, err)
	for _, problem := range report.Problems() {
		t.Error(problem)
	}
	slices.Sort(pauses)
	median, worst := pauses[len(pauses)/2], pauses[len(pauses)-1]
	t.Logf("longest pause of each drain: %v; median %s; %d leader moves", pauses, median, report.Planned)
	if worst > 5*time.Second { // a lost quorum or a dial to an old address, also on a busy machine
		t.Errorf("writes paused for %s", worst)
	}
	if *timed && (median > 300*time.Millisecond || worst > time.Second) {
		t.Errorf("writes paused for %s in the median and %s at worst; want at most 300ms and 1s", median, worst)
	}
}

// restartMember checks that `kubectl etcdroll restart` ends only when a new pod is Ready.
func restartMember(u *user, name string) {
	u.Helper()
	getPod := "kubectl -n etcd get pod " + name + " -o jsonpath="
	old := u.types(getPod + "'{.metadata.uid}'")
	u.reads(u.types("kubectl etcdroll restart etcd "+name+" -n etcd"), name)
	uid, ready, _ := strings.Cut(u.types(getPod+`'{.metadata.uid} {.status.conditions[?(@.type=="Ready")].status}'`), " ")
	if uid == old || ready != "True" {
		u.Errorf("after the restart, %s has UID %s and Ready %q; the old UID is %s", name, uid, ready, old)
	}
}

// installWithEvictions creates the etcd of the README, and installs etcdroll in such a way that the API
// server asks etcdroll before it evicts a pod.
func installWithEvictions(t *testing.T) *user {
	t.Helper()
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	u := newUser(t)
	u.removesReadmeNamespaceAtTheEnd()
	t.Cleanup(func() {
		u.ctx = context.WithoutCancel(u.ctx) // that of the test has ended
		u.tries("kubectl delete -k config/components/function-changes")
	})
	u.types("kubectl apply -k config/components/function-changes")
	// test/nodes has the volumes in memory, which counts as memory of the members.
	u.types("kubectl kustomize config/etcd | sed 's/memory: 512Mi/memory: 2Gi/' | kubectl apply -f -")
	must(u.T, product.LoadImages(u.ctx, shared))
	u.types("go build -o \"$HOME/bin/kubectl-etcdroll\" ./cmd/kubectl-etcdroll")
	u.types("helm install etcdroll deploy/charts/etcdroll --namespace etcd --set " + noProtections + ",evictions=true --wait")
	u.types("kubectl -n etcd rollout status statefulset/etcd --timeout=3m")
	u.types("kubectl etcdroll adopt etcd -n etcd")
	u.types("kubectl etcdroll wait etcd -n etcd --timeout=3m")
	var report doctorReport
	must(u.T, json.Unmarshal([]byte(u.types(doctorAsJSON)), &report))
	if !slices.ContainsFunc(report.Checks, func(f product.Finding) bool { return f.Check == "Evictions" && f.Severity == "ok" }) {
		u.Fatalf("doctor has not checked the webhook: %+v", report.Checks)
	}
	return u
}

// moveLeaderNextToTrigger makes the member the leader that runs on the same node as a pod of etcdroll's
// trigger. It returns the index of the member.
func moveLeaderNextToTrigger(u *user) int {
	u.Helper()
	node := u.types("kubectl get pods -n etcd -l app.kubernetes.io/name=etcdroll-trigger -o jsonpath='{.items[0].spec.nodeName}'")
	member := u.types("kubectl get pods -n etcd -l app=etcd -o jsonpath='{.items[0].metadata.name}' --field-selector=spec.nodeName=" + node)
	index, err := strconv.Atoi(strings.TrimPrefix(member, "etcd-"))
	must(u.T, err)
	must(u.T, readmeEtcd().MoveLeader(u.ctx, index))
	return index
}

// drainNodeOf drains the node of this pod, and waits until all pods of etcd are Ready again. It returns
// the longest pause in the writes.
func drainNodeOf(u *user, name string, watch *observer.Observer, w *writer.Writer) time.Duration {
	u.Helper()
	pod, err := shared.Client.CoreV1().Pods(readmeNamespace).Get(u.ctx, name, metav1.GetOptions{})
	must(u.T, err)
	from := time.Now()
	out := u.types("kubectl drain " + pod.Spec.NodeName + " --ignore-daemonsets --delete-emptydir-data --timeout=2m 2>&1")
	took := time.Since(from)
	u.types("kubectl uncordon " + pod.Spec.NodeName)
	must(u.T, watch.Until(u.ctx, timeout, "the pods are not Ready again", observer.View.AllUp))
	stats := w.Stats(from)
	u.Logf("%s on %s: drained in %s, %d writes failed, longest pause %s", name, pod.Spec.NodeName, took.Round(time.Second), stats.Failed, stats.LongestPause.Took.Round(time.Millisecond))
	u.reads(out, keys.EvictionReviewed) // etcdroll has answered the API server
	if strings.Contains(out, "error:") {
		u.Errorf("the drain had an error:\n%s", out)
	}
	return stats.LongestPause.Took
}
