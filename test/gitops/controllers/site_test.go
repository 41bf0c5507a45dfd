package controllers

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/audit"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

const (
	recipes      = root + "config/gitops/"
	chartPath    = "deploy/charts/etcdroll"
	manifestPath = "etcd/etcd.yaml"
)

// health is what a tool says about one commit, in the words of Argo CD.
type health string

const (
	outOfSync   health = "OutOfSync" // the tool has not applied the commit, or sees drift
	progressing health = "Progressing"
	suspended   health = "Suspended"
	degraded    health = "Degraded"
	healthy     health = "Healthy"
)

type verdict struct {
	health health
	detail string
}

// tool is what differs between Argo CD and Flux.
type tool struct {
	name, namespace string
	kinds           string // of its own objects
	start           func(*testing.T)
	install, deploy func(*testing.T, *site) // they apply the recipe for etcdroll, and that for etcd
	ofChart, ofEtcd func(t *testing.T, commit string) verdict
	refresh         string // a command that makes it fetch new commits, as the webhook of a Git server does
	heal            string // a command that makes it look for drift now
	paused          health // what it shows for a paused rollout
}

// site is one tool with its repositories, its installation of etcdroll, and its etcd.
type site struct {
	tool         tool
	chart, fleet repository
	home         string // the namespace of etcdroll
	namespace    string // of etcd
	installed    time.Time
	observer     *observer.Observer
	otherCommits int
}

func newSite(t *testing.T, tool tool) *site {
	s := &site{tool: tool, home: "etcdroll-" + tool.name, namespace: "etcd-" + tool.name,
		chart: newRepository(t, tool.name+"-chart"), fleet: newRepository(t, tool.name+"-fleet")}
	apply(t, edited(t, root+"config/etcd/namespace.yaml", "name: etcd", "name: "+s.namespace))
	tool.start(t)
	t.Cleanup(func() {
		if s.observer != nil {
			s.observer.Stop()
		}
		if t.Failed() {
			s.dump(t)
		}
	})
	return s
}

func (s *site) dump(t *testing.T) {
	shared.SavePodLogs(context.Background(), s.home)
	shared.SavePodLogs(context.Background(), s.namespace)
	out, _ := shell(fmt.Sprintf(`set +e
		kubectl -n %[1]s get %[2]s -o yaml > '%[4]s/%[1]s.yaml'
		kubectl -n %[3]s get statefulsets,jobs -o yaml --show-managed-fields > '%[4]s/%[3]s.yaml'
		kubectl -n %[1]s get %[2]s
		kubectl etcdroll status etcd -n %[3]s`, s.tool.namespace, s.tool.kinds, s.namespace, shared.Dir))
	t.Log(out)
}

// installation returns a recipe that installs etcdroll, with the addresses and namespaces of this site.
func (s *site) installation(t *testing.T, file string) string {
	return edited(t, recipes+file, "https://git.example.com/etcdroll.git", s.chart.url, "registry.example/", "ghcr.io/",
		"space: etcdroll", "space: "+s.home, "[etcd]", "["+s.namespace+"]")
}

func (s *site) kubectl(t *testing.T, arguments string) string {
	t.Helper()
	return run(t, "kubectl "+arguments+" --namespace="+s.namespace)
}

func readStatus(t *testing.T, path string, status any) {
	t.Helper()
	text, err := shared.Client.Discovery().RESTClient().Get().AbsPath(path).DoRaw(t.Context())
	must(t, err)
	must(t, json.Unmarshal(text, &struct{ Status any }{status}))
}

func (s *site) push(t *testing.T, r repository) {
	t.Helper()
	r.commit(t)
	run(t, s.tool.refresh)
}

// change pushes a change of etcd's manifest, and returns a function that pushes its revert.
func (s *site) change(t *testing.T, old, replacement string) (revert func()) {
	t.Helper()
	s.fleet.edit(t, manifestPath, old, replacement)
	s.push(t, s.fleet)
	commit := s.fleet.head(t)
	return func() {
		s.fleet.git(t, "revert", "--no-commit", commit)
		s.push(t, s.fleet)
	}
}

// changeSomethingElse replaces a ConfigMap next to etcd, and waits until the tool has applied and pruned.
func (s *site) changeSomethingElse(t *testing.T) {
	t.Helper()
	name := s.writeOther(t)
	s.push(t, s.fleet)
	eventually(t, "the tool prunes all but the ConfigMap "+name, func() bool {
		list, err := shared.Client.CoreV1().ConfigMaps(s.namespace).List(t.Context(), metav1.ListOptions{LabelSelector: "app=other"})
		must(t, err)
		return len(list.Items) == 1 && list.Items[0].Name == name
	})
}

func (s *site) writeOther(t *testing.T) (name string) {
	s.otherCommits++
	name = fmt.Sprint("other-", s.otherCommits)
	s.fleet.write(t, "etcd/other.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: "+name+", labels: {app: other}}\n")
	return name
}

// await waits for a health. A pipeline acts on the first final verdict that it sees, so a wrong one fails at once.
func await(t *testing.T, want health, commit string, read func(*testing.T, string) verdict) {
	t.Helper()
	var last verdict
	eventually(t, "the tool says "+string(want), func() bool {
		now := read(t, commit)
		if now != last {
			t.Logf("%s %.7s is %s: %s", time.Now().Format(time.TimeOnly), commit, now.health, now.detail)
		}
		last = now
		isFinal := now.health == healthy || now.health == degraded
		if isFinal && now.health != want {
			t.Fatalf("the tool says %s, want %s", now.health, want)
		}
		return now.health == want
	})
}

func (s *site) awaitEtcd(t *testing.T, want health) {
	t.Helper()
	await(t, want, s.fleet.head(t), s.tool.ofEtcd)
	if want != healthy {
		return
	}
	set, err := shared.Client.AppsV1().StatefulSets(s.namespace).Get(t.Context(), "etcd", metav1.GetOptions{})
	must(t, err)
	allRun := set.Status.UpdatedReplicas == 3 && set.Status.ReadyReplicas == 3
	if !allRun {
		t.Fatalf("the tool says %s too early: %+v", want, set.Status)
	}
}

func (s *site) awaitChart(t *testing.T) {
	t.Helper()
	await(t, healthy, s.chart.head(t), s.tool.ofChart)
}

func (s *site) until(t *testing.T, what string, condition func(observer.View) bool) {
	t.Helper()
	must(t, s.observer.Until(t.Context(), patience, what, condition))
}

func (s *site) awaitPhase(t *testing.T, phase rollout.Phase) {
	t.Helper()
	s.until(t, "the phase is "+string(phase), func(v observer.View) bool {
		return v.Set.Annotations[keys.AnnotationPhase] == string(phase)
	})
}

// holdFirstStep starts a rollout, and keeps its first pod terminating, so that the partition stays lowered.
func (s *site) holdFirstStep(t *testing.T, start func()) (release func()) {
	t.Helper()
	s.kubectl(t, `patch pod etcd-2 --type=merge -p '{"metadata":{"finalizers":["example.com/hold"]}}'`)
	start()
	s.until(t, "etcd-2 terminates", func(v observer.View) bool { return v.Pods[2].Terminating && v.Set.Partition == 2 })
	return func() { s.kubectl(t, `patch pod etcd-2 --type=merge -p '{"metadata":{"finalizers":null}}'`) }
}

// finish waits until the tool calls etcd healthy, and checks how often each pod was replaced since the mark.
func (s *site) finish(t *testing.T, since observer.Mark, allowed ...map[int]int) {
	t.Helper()
	s.awaitEtcd(t, healthy)
	s.until(t, "the rollout has converged", observer.View.Converged)
	report, err := s.observer.Report(since)
	must(t, err)
	t.Logf("restarts by pod %v, partitions %v", report.Deletions, report.Partitions)
	for _, problem := range report.Problems() {
		t.Error(problem)
	}
	if !slices.ContainsFunc(allowed, func(want map[int]int) bool { return maps.Equal(report.Deletions, want) }) {
		t.Errorf("restarts by pod %v, want one of %v", report.Deletions, allowed)
	}
}

// writesOf returns the requests with which a ServiceAccount has tried to change something since this time.
func writesOf(t *testing.T, namespace, account string, since time.Time) []audit.Entry {
	t.Helper()
	all, err := audit.FinishedBetween(shared.AuditLog, since, time.Now(), cluster.ServiceAccountUser(namespace, account))
	must(t, err)
	return slices.DeleteFunc(all, func(e audit.Entry) bool { return !e.IsWrite() || strings.Contains(e.URI, "dryRun=") })
}
