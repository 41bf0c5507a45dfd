package gitops

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

var localExec = regexp.MustCompile(`(?s)command\s+= <<-EOT\n(.*?)\n\s*EOT`)

func commandOfTheRecipe(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../../config/gitops/terraform/main.tf")
	must(t, err)
	found := localExec.FindSubmatch(text)
	if found == nil {
		t.Fatal("the recipe has no local-exec")
	}
	return string(found[1])
}

// With a wrong context, the plugin finds another StatefulSet of that name, which has converged long ago.
func TestTheTerraformRecipeFailsForAReleaseThatDoesNotExist(t *testing.T) {
	t.Parallel()
	built, err := programs()
	must(t, err)
	s := newTestbed(t, quickOptions())
	s.startEtcdrollAndWait()
	// Terraform's shell goes on after a command that fails.
	command := "set +e\nexport NAMESPACE=" + s.namespace + " NAME=etcd RELEASE=never-applied\n" +
		strings.ReplaceAll(commandOfTheRecipe(t), "--timeout=30m", "--timeout=15s")
	out, err := shared.Shell(s.ctx, command, filepath.Dir(built.Plugin))
	if err == nil || !strings.Contains(out, "timed out waiting for the condition") {
		t.Errorf("the recipe has not waited for its release: %v\n%s", err, out)
	}
}

// The recipe for Terraform runs a command after each apply. Also without the plugin, the command must return only when
// the rollout has converged.
func TestTheCommandOfTheTerraformRecipeWaits(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	s.startEtcdrollAndWait()
	s.startRollout(func(set *appsv1.StatefulSet) {
		etcdset.Template(etcdset.WithEnv("GENERATION", "2"))(set)
		set.Annotations[keys.AnnotationRelease] = "0123456789abcdef"
	})
	if out, err := shared.Shell(s.ctx, "export NAMESPACE="+s.namespace+" NAME=etcd RELEASE=0123456789abcdef\n"+commandOfTheRecipe(t)); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	set := s.getSet()
	if set.Annotations[keys.AnnotationConvergedRevision] != set.Status.UpdateRevision || set.Status.UpdatedReplicas != 3 {
		t.Errorf("the command returned too early: %+v", set.Status)
	}
	s.waitCleanRollout()
}
