package pulumi

import (
	"fmt"
	"strings"
	"testing"
)

func TestAMovedDataDirectoryFailsThePreview(t *testing.T) {
	inBothModes(t, func(p *project) {
		p.writeProgram("one")
		p.edit("index.ts", "statefulSet: manifests", "statefulSet: manifests, checkInPreview: true")
		p.create()
		p.checkPreviewIsClean()
		before := p.statefulSet().Generation

		p.write("etcd.yaml", p.manifest("two"))
		p.checkPreviewPasses("etcd")

		p.edit("etcd.yaml", "{name: data", "{name: disk") // Pulumi would replace the StatefulSet
		p.start("preview --stack=dev").mustFail(startTimeout, "ImmutableField")

		p.write("etcd.yaml", p.manifest("two"))
		p.edit("etcd.yaml", "/var/lib/etcd/data", "/var/lib/etcd/other")
		p.start("preview --stack=dev").mustFail(startTimeout, "DataMoves")
		p.up().mustFail(startTimeout, "DataMoves")
		if after := p.statefulSet().Generation; after != before {
			p.Errorf("the generation of the StatefulSet has risen from %d to %d", before, after)
		}
	})
}

// checkPreviewPasses checks that the preview has judged the new template of these sets, and has found nothing.
func (p *project) checkPreviewPasses(sets ...string) {
	p.Helper()
	out, err := p.start("preview --stack=dev").waitForEnd(startTimeout)
	for _, set := range sets {
		if err != nil || !strings.Contains(out, "/"+set+" has no finding. Pods to replace: "+set+"-2") {
			p.Errorf("the preview of a harmless change of %s: %v\n%s", set, err, out)
		}
	}
}

func TestTwoRolloutsBelowTheFileThatTheyWaitForFinish(t *testing.T) {
	t.Parallel()
	p := newProject(t, clientSideApply)
	p.writeProgram("one")
	const child = `new EtcdRollout(%q, { statefulSet: manifests }, { parent: manifests });`
	p.edit("index.ts", `new EtcdRollout("etcd", { statefulSet: manifests });`, fmt.Sprintf(child+child, "first", "second"))
	p.create()
	p.checkConverged("one")
}
