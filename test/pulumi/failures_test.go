package pulumi

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// The preview would stop this template. Without it and without the refusal, Pulumi would wait for half an hour.
func TestARefusedTemplateFailsWithoutWaitingForTheTimeout(t *testing.T) {
	inBothModes(t, func(p *project) {
		p.writeWithDependents("one", "")
		p.create()

		before := p.statefulSet().Generation
		p.writeWithDependents("two", "")
		p.edit("etcd.yaml", "--data-dir=/var/lib/etcd/data", "--data-dir=/var/lib/etcd/moved")
		up := p.start("up --yes --skip-preview --stack=dev")
		p.waitUntil("Pulumi has not applied the template", func(s observer.SetState) bool { return s.Generation > before })
		applied := time.Now()
		up.mustFail(rolloutTimeout, "claim data-etcd-")
		p.Logf("pulumi up failed %.1f s after the apply", time.Since(applied).Seconds())
		cause := lookup.Find(guard.Causes(), func(c guard.CauseInfo) bool { return c.Code == snapshot.CodeDataMoves })
		remedy, _, _ := strings.Cut(strings.ToLower(cause.SafeWay), ".")
		if text, _ := up.waitForEnd(startTimeout); !strings.Contains(strings.ToLower(text), remedy) {
			p.Error("the output lacks the remedy")
		}
		p.checkDependents("one one")

		p.writeWithDependents("one", "")
		p.up().mustSucceed(rolloutTimeout)
		p.checkConverged("one")
		report, err := p.observer.Report(p.reportFrom)
		must(p.T, err)
		if len(report.Replaced) > 0 || report.MaxPodsDown > 0 {
			p.Errorf("%d pods were down, and these were replaced: %+v", report.MaxPodsDown, report.Replaced)
		}
	})
}

// These commands skip the resource whose creation reports the halt.
func TestEachCommandWorksOrSaysWhyDuringAHalt(t *testing.T) {
	t.Parallel()
	const reason = "Halted: PodBroken"
	p := newProject(t, clientSideApply)
	p.writeWithDependents("one", "")
	p.create()
	p.image = "registry.example/etcd:v3.6.99"
	p.writeWithDependents("two", "")
	p.up().mustFail(rolloutTimeout, reason)

	for _, command := range []string{
		"up --target=**StatefulSet::**", "up --target=**::plain", "refresh --run-program", "destroy --run-program",
	} {
		p.start(command+" --yes --stack=dev").mustFail(rolloutTimeout, reason)
		p.checkDependents("one one")
	}
	for _, command := range []string{"refresh", "destroy"} {
		p.start(command + " --yes --stack=dev").mustSucceed(rolloutTimeout)
	}
	p.checkDependents("")
}
