package gitops

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

// The chart has the StatefulSet and the template of the recipe, which makes `helm upgrade` wait.
// The command ends when the rollout has converged, and it fails if the rollout is halted.
func TestHelmUpgradeWaitsForTheRollout(t *testing.T) {
	t.Parallel()
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	must(t, loadImages())
	helm, err := cluster.BuildProgram(t.Context(), "helm")
	must(t, err)
	chart := t.TempDir()
	must(t, os.CopyFS(chart, os.DirFS("../../config/gitops/helm")))
	o := quickOptions()
	o.Config["readyTimeoutSeconds"] = 30
	s := newTestbed(t, o)
	s.startEtcdrollAndWait()
	upgrade := func(image string) (string, error) {
		manifest, err := yaml.Marshal(s.manifestInGit(func(set *appsv1.StatefulSet) {
			set.Spec.UpdateStrategy.RollingUpdate = nil
			etcdset.ToImage(image)(&set.Spec.Template)
		}))
		must(t, err)
		must(t, os.WriteFile(filepath.Join(chart, "templates", "etcd.yaml"), manifest, 0o600))
		return shared.Shell(s.ctx, helm+" upgrade db "+chart+" --namespace="+s.namespace+" --install --take-ownership --force-conflicts")
	}
	if out, err := upgrade(etcdset.Image("3.6.16")); err != nil { // the installation, which does not wait
		t.Fatalf("%v\n%s", err, out)
	}
	s.reportFrom = s.observer.Mark()
	if out, err := upgrade(etcdset.Image("3.7.3")); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	set := s.getSet()
	if set.Annotations[keys.AnnotationConvergedRevision] != set.Status.UpdateRevision || set.Status.UpdatedReplicas != 3 {
		t.Errorf("helm upgrade ended too early: %+v", set.Status)
	}
	s.waitCleanRollout()
	if out, err := upgrade("registry.local/etcd:v3.7.99"); err == nil {
		t.Errorf("helm upgrade succeeded with a broken image:\n%s", out)
	}
	log, err := shared.Kubectl(s.ctx, nil, "-n", s.namespace, "logs", "job/db-etcdroll-wait")
	must(t, err)
	for _, want := range []string{"PodBroken", "kubectl describe pod etcd-2", "kubectl etcdroll resume etcd"} {
		if !strings.Contains(string(log), want) {
			t.Errorf("the log of the Job does not explain the halt with %q:\n%s", want, log)
		}
	}
	code, err := shared.Kubectl(s.ctx, nil, "-n", s.namespace, "get", "pods", "--selector=app.kubernetes.io/name=etcdroll-wait",
		"-o", "jsonpath={.items[*].status.containerStatuses[0].state.terminated.exitCode}")
	must(t, err)
	const exitHalted = "2"
	if !slices.Contains(strings.Fields(string(code)), exitHalted) { // the pods of earlier Jobs can still exist
		t.Errorf("the Job has ended with exit code %s, want %s", code, exitHalted)
	}
}
