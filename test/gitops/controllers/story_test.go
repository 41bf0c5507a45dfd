package controllers

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/audit"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

var (
	noRestart = map[int]int{}
	eachOnce  = map[int]int{0: 1, 1: 1, 2: 1}
)

// Each chapter begins and ends with a healthy etcd, so -run can select any of them.
// Case GO-01 in test/checks/cases.
func TestArgoCDAndFluxDeployFromGit(t *testing.T) {
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	must(t, product.LoadImages(t.Context(), shared))
	for _, tool := range []tool{argoCD, flux} {
		t.Run(tool.name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, tool)
			s.installEtcdroll(t)
			s.createEtcd(t)
			if *script != "" {
				t.Log(run(t, fmt.Sprintf("TOOL=%s NAMESPACE=%s FLEET='%s' REFRESH='%s' bash '%s'",
					tool.name, s.namespace, s.fleet.dir, tool.refresh, *script)))
				return
			}
			chapter := func(name string, tell func(*testing.T)) {
				if !t.Run(name, tell) {
					t.FailNow()
				}
			}
			chapter("a new chart and drift", s.upgradeAndHealEtcdroll)
			chapter("a good change with a pause", s.goodChangeWithPause)
			chapter("a refused change", s.refusedChange)
			chapter("a missing image", s.missingImage)
			chapter("a halt", s.halt)
			chapter("another template during a step", s.changeDuringStep)
			s.checkNoFight(t)
		})
	}
}

func (s *site) installEtcdroll(t *testing.T) {
	must(t, os.CopyFS(filepath.Join(s.chart.dir, chartPath), os.DirFS(root+chartPath)))
	s.chart.commit(t)
	s.tool.install(t, s)
	s.awaitChart(t)
	s.installed = time.Now()

	// The chart chooses the lock policy by what the tool tells it about the cluster.
	kind := "validatingadmissionpolicy"
	if hasMutatingPolicies(t) {
		kind = "mutatingadmissionpolicy"
	}
	t.Log(run(t, "kubectl get -o name "+kind+" etcdroll-lock-"+s.home))
}

func hasMutatingPolicies(t *testing.T) bool {
	return strings.Contains(run(t, "kubectl get --raw /apis/admissionregistration.k8s.io/v1"), `"MutatingAdmissionPolicy"`)
}

// createEtcd deploys config/etcd with the two lines of docs/gitops.md, and the timeouts of all tests.
func (s *site) createEtcd(t *testing.T) {
	s.fleet.write(t, manifestPath, edited(t, root+"config/etcd/etcd.yaml", "spec:\n  replicas: 3\n",
		`  labels: {etcdroll.dev/managed: "true"}
  annotations: {etcdroll.dev/config: settings}
spec:
  replicas: 3
  updateStrategy: {rollingUpdate: {partition: 3}}
`, "args:\n", "args:\n        - "+etcdset.LongElectionTimeout+"\n"))
	settings, err := json.Marshal(etcdset.ShortTimeouts())
	must(t, err)
	s.fleet.write(t, "etcd/settings.yaml",
		fmt.Sprintf("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {config.yaml: %q}\n", settings))
	s.writeOther(t)
	s.fleet.commit(t)
	s.tool.deploy(t, s)
	s.awaitEtcd(t, healthy)
	s.observer, err = observer.StartCheap(context.Background(), shared.Client, s.namespace, "etcd")
	must(t, err)
}

// The triggers write their certificates and namespaces into the webhook. The tool must keep both when it applies it.
func (s *site) upgradeAndHealEtcdroll(t *testing.T) {
	webhook := "validatingwebhookconfiguration etcdroll-evictions-" + s.home
	field := func(path string) string { return run(t, "kubectl get "+webhook+" -o jsonpath='{"+path+"}'") }
	if field(".webhooks[0].clientConfig.caBundle") == "" {
		t.Fatal("the webhook has no certificate")
	}
	generation := field(".metadata.generation")
	isLabelled := func() bool { return field(".metadata.labels.chart") == "new" }

	s.chart.edit(t, chartPath+"/files/evictions.yaml", "}\nwebhooks:", ", chart: new}\nwebhooks:")
	s.push(t, s.chart)
	s.awaitChart(t)
	eventually(t, "the tool applies the new chart", isLabelled)
	run(t, "kubectl label --overwrite "+webhook+" chart=drifted; "+s.tool.heal)
	eventually(t, "the tool undoes the drift", isLabelled)
	s.awaitChart(t)
	if now := field(".metadata.generation"); now != generation {
		t.Errorf("the webhook has changed from generation %s to %s", generation, now)
	}
	s.installed = time.Now()
}

// The tool applies and prunes for other commits during a step, and during a pause. It must undo neither.
func (s *site) goodChangeWithPause(t *testing.T) {
	mark, began := s.observer.Mark(), time.Now()
	release := s.holdFirstStep(t, func() { s.change(t, "memory: 512Mi", "memory: 600Mi") })
	s.awaitEtcd(t, progressing)
	inStep := time.Now()
	s.changeSomethingElse(t)
	for _, write := range writesOf(t, s.tool.namespace, toolAccount, inStep) {
		if write.Object.Resource == "statefulsets" {
			t.Errorf("for a change of another object, the tool wrote to the StatefulSet: %s", write.URI)
		}
	}
	s.kubectl(t, "etcdroll pause etcd")
	release()
	s.awaitPhase(t, rollout.PhasePaused)

	// This change makes the tool apply the StatefulSet, without a new template.
	s.change(t, "annotations: {", "annotations: {team: storage, ")
	s.awaitEtcd(t, s.tool.paused)
	s.until(t, "the tool applies the annotation", func(v observer.View) bool { return v.Set.Annotations["team"] != "" })
	if v := s.observer.View(); !keys.IsPaused(v.Set.Annotations) || v.Pods[1].Revision == v.Set.UpdateRevision {
		t.Fatalf("the pause has not held: %s", v)
	}
	s.kubectl(t, "etcdroll resume etcd")
	s.finish(t, mark, eachOnce)

	createsJob := func(e audit.Entry) bool { return e.Verb == "create" && e.Object.Resource == "jobs" }
	if !slices.ContainsFunc(writesOf(t, s.home, "etcdroll-roll-fn", began), createsJob) {
		t.Error("the change was not rehearsed")
	}
}

func (s *site) refusedChange(t *testing.T) {
	mark := s.observer.Mark()
	revert := s.change(t, "--data-dir=/var/lib/etcd/data", "--data-dir=/var/lib/etcd/moved")
	s.awaitEtcd(t, degraded)
	s.awaitPhase(t, rollout.PhaseBlocked)
	revert()
	s.finish(t, mark, noRestart)
}

// The image may still appear, so the tool keeps waiting. It must apply the revert all the same. The rehearsal waits
// too, which gives the tool the chance to prune it.
func (s *site) missingImage(t *testing.T) {
	mark := s.observer.Mark()
	revert := s.change(t, "image: quay.io/coreos/", "image: registry.test/")
	jobs := shared.Client.BatchV1().Jobs(s.namespace)
	eventually(t, "one rehearsal exists before and after the tool prunes", func() bool {
		before, err := jobs.List(t.Context(), metav1.ListOptions{})
		must(t, err)
		if len(before.Items) == 0 {
			return false
		}
		s.changeSomethingElse(t)
		// etcdroll itself may have ended this one. checkNoFight finds a deletion by the tool.
		_, err = jobs.Get(t.Context(), before.Items[0].Name, metav1.GetOptions{})
		return err == nil
	})
	s.awaitPhase(t, rollout.PhaseBlocked)
	s.awaitEtcd(t, progressing)
	revert()
	s.finish(t, mark, noRestart)
}

// A rehearsal runs no init container, so this mistake reaches one pod. Only that pod restarts again for the revert.
func (s *site) halt(t *testing.T) {
	mark := s.observer.Mark()
	revert := s.change(t, "      containers:\n", `      initContainers:
      - name: prepare
        image: `+etcdset.Image("3.6.16")+`
        command: [/prepare.sh]
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      containers:
`)
	s.awaitEtcd(t, degraded)
	s.awaitPhase(t, rollout.PhaseHalted)
	revert()
	s.finish(t, mark, map[int]int{2: 2})
}

// The tool sends the new template with the lowered partition. The lock policy locks the StatefulSet, or refuses
// the request, which the tool must then repeat by itself.
func (s *site) changeDuringStep(t *testing.T) {
	mark := s.observer.Mark()
	release := s.holdFirstStep(t, func() { s.change(t, "cpu: 100m", "cpu: 90m") })
	first := s.observer.Set().UpdateRevision
	s.change(t, "cpu: 90m", "cpu: 80m")
	if hasMutatingPolicies(t) {
		s.until(t, "the second template arrives", func(v observer.View) bool { return v.Set.UpdateRevision != first })
		if set := s.observer.Set(); !set.Locked() {
			t.Errorf("the second template has arrived with the partition %d", set.Partition)
		}
	} else {
		commit := s.fleet.head(t)
		eventually(t, "the tool shows the refusal of the lock policy", func() bool {
			return strings.Contains(s.tool.ofEtcd(t, commit).detail, "etcdroll-lock")
		})
	}
	release()
	// Until the tool tries again, the first template may reach more pods.
	s.finish(t, mark, eachOnce, map[int]int{0: 1, 1: 1, 2: 2}, map[int]int{0: 1, 1: 2, 2: 2}, map[int]int{0: 2, 1: 2, 2: 2})
}

// checkNoFight checks that the tool has written only to its own objects, and to those that etcd has in Git.
func (s *site) checkNoFight(t *testing.T) {
	run(t, s.tool.heal)
	t.Log(s.kubectl(t, "etcdroll doctor"))
	s.awaitChart(t)
	inGit := []string{"statefulsets", "services", "poddisruptionbudgets", "configmaps"}
	writes := writesOf(t, s.tool.namespace, toolAccount, s.installed)
	if len(writes) == 0 {
		t.Error("the audit log has no write of the tool")
	}
	for _, write := range writes {
		isOwn := write.Object.Namespace == s.tool.namespace
		isOfEtcd := write.Object.Namespace == s.namespace && slices.Contains(inGit, write.Object.Resource)
		if !isOwn && !isOfEtcd {
			t.Errorf("%s: the tool sent %s %s", write.At.Format(time.TimeOnly), write.Verb, write.URI)
		}
	}
}
