package gitops

import (
	"os"
	"regexp"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

var localExec = regexp.MustCompile(`(?s)command\s+= <<-EOT\n(.*?)\n\s*EOT`)

// The recipe for Terraform runs a command after each apply. Also without the plugin, the command must return only when
// the rollout has converged.
func TestTheCommandOfTheTerraformRecipeWaits(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../config/gitops/terraform/main.tf")
	must(t, err)
	found := localExec.FindSubmatch(text)
	if found == nil {
		t.Fatal("the recipe has no local-exec")
	}
	s := newTestbed(t, quickOptions())
	s.startEtcdrollAndWait()
	s.startRollout(func(set *appsv1.StatefulSet) {
		etcdset.Template(etcdset.WithEnv("GENERATION", "2"))(set)
		set.Annotations[events.AnnotationRelease] = "0123456789abcdef"
	})
	if out, err := shared.Shell(s.ctx, "export NAMESPACE="+s.namespace+" NAME=etcd RELEASE=0123456789abcdef\n"+string(found[1])); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	set := s.getSet()
	if set.Annotations[events.AnnotationConvergedRevision] != set.Status.UpdateRevision || set.Status.UpdatedReplicas != 3 {
		t.Errorf("the command returned too early: %+v", set.Status)
	}
	s.waitCleanRollout()
}
