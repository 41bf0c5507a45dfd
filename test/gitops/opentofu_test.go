package gitops

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

const (
	// hasOpenTofu is false where test/nodes/packages.json has no package of it.
	hasOpenTofu       = runtime.GOARCH == "amd64"
	terraformProvider = "terraform-provider-kubernetes"
)

// tofuProject is a folder with the recipe, unchanged, and a manifest.
type tofuProject struct {
	*testing.T
	dir, program, namespace string
	env                     []string
}

func newTofuProject(t *testing.T, namespace string) tofuProject {
	t.Helper()
	tofu, err := cluster.BuildProgram(t.Context(), "tofu")
	must(t, err)
	provider, err := cluster.BuildProgram(t.Context(), terraformProvider)
	must(t, err)
	built, err := programs()
	must(t, err)
	p := tofuProject{T: t, dir: t.TempDir(), program: tofu, namespace: namespace}
	p.env = append(shared.KubectlEnv(), "KUBE_CONFIG_PATH="+shared.Kubeconfig, "TF_VAR_namespace="+namespace,
		"PATH="+filepath.Dir(built.Plugin)+string(os.PathListSeparator)+os.Getenv("PATH"))
	must(t, os.CopyFS(p.dir, os.DirFS("../../config/gitops/terraform")))

	// The nodes reach no registry, so the provider comes from a folder with the layout of one.
	mirror := t.TempDir()
	folder := filepath.Join(mirror, "registry.opentofu.org/hashicorp/kubernetes/3.1.0", runtime.GOOS+"_"+runtime.GOARCH)
	must(t, os.MkdirAll(folder, 0o700))
	must(t, os.Symlink(provider, filepath.Join(folder, terraformProvider)))
	if out, err := p.tofu("init", "-plugin-dir="+mirror); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return p
}

// tofu gives up long before the timeout of the recipe.
func (p tofuProject) tofu(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(p.Context(), startTimeout+rolloutTimeout)
	defer cancel()
	command := exec.CommandContext(ctx, p.program, append(args, "-no-color", "-input=false")...)
	command.Dir, command.Env, command.WaitDelay = p.dir, p.env, 10*time.Second
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
	out, err := command.CombinedOutput()
	return string(out), err
}

func (p tofuProject) apply(argumentOfEtcd string) (string, error) {
	p.Helper()
	text, err := os.ReadFile("testdata/terraform/statefulset.yaml")
	must(p.T, err)
	manifest := strings.NewReplacer("NAMESPACE", p.namespace, "LAST_ARGUMENT", argumentOfEtcd).Replace(string(text))
	must(p.T, os.WriteFile(filepath.Join(p.dir, "statefulset.yaml"), []byte(manifest), 0o600))
	return p.tofu("apply", "-auto-approve")
}

func TestOpenTofuCreatesAndRollsEtcdAndFailsAtOnceForARefusedTemplate(t *testing.T) {
	t.Parallel()
	if !hasOpenTofu {
		t.Skip("there is no package of OpenTofu for this processor")
	}
	s := newTestbedWithoutStatefulSet(t)
	s.startEtcdroll()
	project := newTofuProject(t, s.namespace)
	mustConverge := func(step, argument string) {
		t.Helper()
		if out, err := project.apply(argument); err != nil {
			t.Fatalf("%s: %v\n%s", step, err, out)
		}
		set := s.getSet()
		if set.Annotations[keys.AnnotationConvergedRevision] != set.Status.UpdateRevision || set.Status.UpdatedReplicas != 3 {
			t.Fatalf("%s has ended too early: %+v", step, set.Status)
		}
	}
	mustConverge("the creation", "--snapshot-count=5000")
	created := s.getSet()
	mustConverge("the change", "--snapshot-count=6000")
	if changed := s.getSet(); changed.UID != created.UID || changed.Status.UpdateRevision == created.Status.UpdateRevision {
		t.Errorf("the change has not rolled the same StatefulSet: %+v", changed.Status)
	}
	if out, err := project.tofu("plan", "-detailed-exitcode"); err != nil {
		t.Errorf("there is drift: %v\n%s", err, out)
	}
	out, err := project.apply("--snapshot-cuont=6000")
	_, failure, _ := strings.Cut(out, "Error: local-exec provisioner error")
	// OpenTofu wraps the lines of an error.
	failure = strings.Join(strings.Fields(failure), " ")
	if err == nil || !strings.Contains(failure, "exit status 2") || !strings.Contains(failure, "snapshot-cuont") {
		t.Errorf("the refusal is not the error of the apply: %v\n%s", err, out)
	}
	mustConverge("the revert", "--snapshot-count=6000")
}

// newTestbedWithoutStatefulSet has only the Service and the settings.
func newTestbedWithoutStatefulSet(t *testing.T) *testbed {
	t.Helper()
	s := &testbed{T: t, ctx: context.Background()}
	namespace, remove, err := shared.Namespace(s.ctx, "gitops")
	must(t, err)
	t.Cleanup(remove)
	o := quickOptions()
	s.namespace, o.Namespace = namespace, namespace
	o.Modify = func(set *appsv1.StatefulSet) { set.Spec.Replicas = new(int32(0)) }
	s.set, err = etcdset.Create(s.ctx, shared.Client, o)
	must(t, err)
	must(t, shared.Client.AppsV1().StatefulSets(namespace).Delete(s.ctx, s.set.Name, metav1.DeleteOptions{}))
	return s
}
