package pulumi

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/access"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// The log of this test has the two transcripts that docs/pulumi.md quotes. The test is not parallel, because the program
// keeps etcd's default election timeout, which needs the processors for itself.
func TestTheProgramOfTheGuideRunsAsPrinted(t *testing.T) {
	const firstFlag, badFlag = `"--name=$(POD)",`, `"--auth-token=jwt"`
	program := blocks.Text(t, "pulumi-guide-program")
	registry, stop, err := shared.StartRegistry(t.Context())
	must(t, err)
	t.Cleanup(stop)
	s := newGuideStack(t, program)

	s.Log("from nothing, one pulumi up installs etcdroll and etcd")
	s.runBlock("pulumi-guide-up", "REGISTRY="+registry, "DIGESTS="+s.push(registry, "guide"))
	s.observe(s.namespace, "etcd", access.Access{})

	s.Log("the good update")
	from := s.marks()
	s.checkMentions(s.runBlock("pulumi-guide-upgrade"), "Pods to replace: etcd-2, etcd-1, etcd-0", "rehearsal passed", "restarting etcd-0")
	s.checkReports(from, 3)

	s.Log("the failed update")
	from = s.marks()
	s.edit("index.ts", firstFlag, firstFlag+badFlag+",")
	up := s.up()
	up.mustFail(rolloutTimeout, "RehearsalFailed")
	transcript, _ := up.waitForEnd(startTimeout)
	s.checkMentions(transcript, "The template is refused", "3 of 3 pods are Ready", "etcd-converged")

	s.Log("the revert ends the failure, and no member has stopped")
	s.writeIndex(program)
	s.up().mustSucceed(rolloutTimeout)
	s.checkReports(from, 0)
	s.checkPreviewIsClean()
	s.start("destroy --yes --stack=dev").mustSucceed(rolloutTimeout)
}

// newGuideStack does what `pulumi new` and `npm install` do for the reader. Like our first users, it applies client-side.
func newGuideStack(t *testing.T, program string) *exampleStack {
	t.Helper()
	p := newFolder(t, t.TempDir())
	p.namespace = "etcd" // the program creates it
	p.env = append(p.env, "PULUMI_K8S_ENABLE_SERVER_SIDE_APPLY=false")
	t.Cleanup(func() {
		if t.Failed() {
			shared.SavePodLogs(p.ctx, p.namespace)
		}
	})
	p.link("node_modules", filepath.Join(os.Getenv(envProjects), "guide", "node_modules"))
	p.writeIndex(program)
	p.start("stack init dev").mustSucceed(startTimeout)
	return &exampleStack{project: p, sets: map[string]*observer.Observer{}}
}

func (s *exampleStack) checkMentions(transcript string, phrases ...string) {
	s.Helper()
	for _, phrase := range phrases {
		if !strings.Contains(transcript, phrase) {
			s.Errorf("the output lacks %q", phrase)
		}
	}
}
