package gitops

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// This test does what the documents describe, in this order: it migrates a StatefulSet to
// etcdroll, uses etcdroll, and removes it again.
func TestCommandsOfTheDocuments(t *testing.T) {
	t.Parallel()
	s := newDocumentTestbed(t)
	s.startEtcdroll()
	s.migrateToEtcdroll()
	s.readState()
	s.unlockAndLock()
	s.waitForRelease()
	s.pauseAndResume()
	s.configureArgoCD()
	s.removeEtcdroll()
}

// documentTestbed runs commands of the documents in a temporary folder. kubectl uses the
// namespace of the test by default.
type documentTestbed struct {
	*testbed
	setup string // shell commands that run first
}

func newDocumentTestbed(t *testing.T) *documentTestbed {
	s := &documentTestbed{testbed: newTestbed(t, etcdset.Options{Native: true})}
	dir := t.TempDir()
	text, err := os.ReadFile(shared.Kubeconfig)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "kubeconfig"), text, 0o600))
	config, err := filepath.Abs("../../config")
	must(t, err)
	must(t, os.Symlink(config, filepath.Join(dir, "config")))
	s.setup = fmt.Sprintf("cd %s; export HOME=%[1]s KUBECONFIG=%[1]s/kubeconfig\n", dir)
	s.run("kubectl config set-context --current --namespace=" + s.namespace)
	return s
}

// run runs shell commands, which must succeed, and returns their output.
func (s *documentTestbed) run(commands string) string {
	s.Helper()
	built, err := programs()
	must(s.T, err)
	out, err := shared.Shell(s.ctx, s.setup+commands, filepath.Dir(built.Plugin))
	s.Logf("$ %s\n%s", commands, out)
	must(s.T, err)
	return out
}

// runBlock runs a block of the manual, and returns its output.
func (s *documentTestbed) runBlock(name string) string {
	s.Helper()
	return s.run(strings.ReplaceAll(blocks.Text(s, name), "NAME", "etcd"))
}

func (s *documentTestbed) checkContains(text string, wants ...string) {
	s.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			s.Errorf("%q is missing in:\n%s", want, text)
		}
	}
}

// checkConverged checks that etcdroll manages the StatefulSet and has rolled out its revision, which the
// output names.
func (s *documentTestbed) checkConverged(output string) {
	s.Helper()
	set := s.getSet()
	if !keys.IsManaged(set.Labels) || set.Annotations[keys.AnnotationConvergedRevision] != set.Status.UpdateRevision {
		s.Errorf("revision %s has not converged: labels %v, annotations %v", set.Status.UpdateRevision, set.Labels, set.Annotations)
	}
	s.checkContains(output, set.Status.UpdateRevision)
}

func (s *documentTestbed) migrateToEtcdroll() {
	must(s.T, product.CreatePlaceholders(s.ctx, shared, s.namespace))
	s.runBlock("script-config")
	s.checkContains(s.runBlock("script-dry-run"), keys.LabelManaged)
	if set := s.getSet(); set.Labels[keys.LabelManaged] != "" {
		s.Errorf("a dry run set the label")
	}
	s.checkConverged(s.runBlock("script-adopt"))
	s.reportFrom = s.observer.Mark()
	s.checkConverged(s.runBlock("script-try"))
	var history struct{ Rollouts []rollout.Summary }
	must(s.T, json.Unmarshal([]byte(s.run("kubectl etcdroll history etcd -o json 2>/dev/null")), &history))
	if n := len(history.Rollouts); n == 0 || history.Rollouts[n-1].UnplannedElections != 0 {
		s.Errorf("want a last rollout without unplanned elections: %+v", history.Rollouts)
	}
	if got := s.waitCleanRollout(); got.Deletions[0] != 1 || got.Deletions[1] != 1 || got.Deletions[2] != 1 {
		s.Errorf("deletions by index %v", got.Deletions)
	}
}

func (s *documentTestbed) readState() {
	s.checkContains(s.runBlock("describe-statefulset"), "Converged")
	s.checkContains(s.runBlock("election-log"), "elected leader")
	s.checkContains(s.runBlock("issue-report"), "Converged", "etcd-2")
	s.checkContains(s.runBlock("pulumi-status"), "Converged", "etcd-2")
}

// unlockAndLock runs the commands for emergencies. On a healthy StatefulSet, they restart no pod.
func (s *documentTestbed) unlockAndLock() {
	s.runBlock("lock-by-hand")
	s.runBlock("resume-by-annotation")
	s.runBlock("override-gate")
	s.run("kubectl etcdroll wait etcd --timeout=5m && kubectl etcdroll plan etcd") // plan fails if the override is invalid
}

func (s *documentTestbed) waitForRelease() {
	s.runBlock("pipeline-wait")
	s.runBlock("pipeline-release")
	if got := s.getSet().Annotations[keys.AnnotationConverged]; got != "v42" {
		s.Errorf("converged release %q", got)
	}
}

// pauseAndResume does it twice: without a rollout, and during one.
func (s *documentTestbed) pauseAndResume() {
	s.runBlock("pause-all")
	if set := s.getSet(); set.Annotations[keys.AnnotationPaused] != "true" {
		s.Error("not paused")
	}
	s.runBlock("unpause-all")
	if set := s.getSet(); set.Annotations[keys.AnnotationPaused] != "" {
		s.Error("still paused")
	}
	must(s.T, s.set.Edit(s.ctx, etcdset.WithEnv("GENERATION", "3")))
	s.waitNewRevision()
	s.reportFrom = s.observer.Mark()
	const waitUntilLocked = "kubectl wait statefulset/etcd --timeout=10m --for=jsonpath='{.spec.updateStrategy.rollingUpdate.partition}'=3"
	s.checkContains(s.run("kubectl etcdroll pause etcd && "+waitUntilLocked), "kubectl etcdroll resume etcd", "condition met")
	if !keys.IsPaused(s.getSet().Annotations) {
		s.Error("not paused by the plugin")
	}
	s.run("kubectl etcdroll resume etcd")
	if keys.IsPaused(s.getSet().Annotations) {
		s.Error("not resumed by the plugin")
	}
	s.waitCleanRollout()
}

func (s *documentTestbed) configureArgoCD() {
	ctx, client := s.ctx, shared.Client.CoreV1()
	_, err := client.Namespaces().Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "argocd"}}, metav1.CreateOptions{})
	must(s.T, err)
	s.Cleanup(func() { _ = client.Namespaces().Delete(ctx, "argocd", metav1.DeleteOptions{}) })
	_, err = client.ConfigMaps("argocd").Create(ctx, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "argocd-cm"}}, metav1.CreateOptions{})
	must(s.T, err)
	s.runBlock("argocd-health")
	m, err := client.ConfigMaps("argocd").Get(ctx, "argocd-cm", metav1.GetOptions{})
	must(s.T, err)
	s.checkContains(m.Data["resource.customizations.health.apps_StatefulSet"], "etcdroll.dev/managed")
}

// removeEtcdroll gives the StatefulSet back to Kubernetes. No pod may restart.
func (s *documentTestbed) removeEtcdroll() {
	s.reportFrom = s.observer.Mark()
	s.checkContains(s.runBlock("script-go-back"), "condition met", "unlabeled")
	s.run("kubectl label statefulset etcd etcdroll.dev/managed=true")
	s.run("kubectl etcdroll wait etcd --timeout=5m && kubectl etcdroll remove etcd")
	s.waitUntil(startTimeout, "the StatefulSet is not unlocked", func(v observer.View) bool { return v.Set.Partition == 0 && v.AllUp() })
	set := s.getSet()
	for key := range set.Annotations {
		if strings.HasPrefix(key, keys.Prefix) {
			s.Errorf("annotation %s is left", key)
		}
	}
	report, err := s.observer.Report(s.reportFrom)
	must(s.T, err)
	if len(report.Deletions) != 0 || set.Labels[keys.LabelManaged] != "" {
		s.Errorf("deletions %v, labels %v", report.Deletions, set.Labels)
	}
}
