package pulumi

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestThePreviewRefusesHarmByDefault(t *testing.T) {
	inBothModes(t, func(p *project) {
		p.Log("without the plugin, only a change of the running StatefulSet fails")
		restorePlugin := p.hidePlugin()
		p.writeProgram("one")
		p.create()
		p.checkPreviewIsClean()
		before := p.statefulSet().Generation
		p.write("etcd.yaml", p.manifest("two"))
		p.up().mustFail(startTimeout, "go install ./cmd/kubectl-etcdroll")

		p.Log("Kubernetes could update this field, but Pulumi replaces the StatefulSet")
		p.edit("etcd.yaml", "replicas: 3", "replicas: 3\n  revisionHistoryLimit: 5")
		p.up().mustFail(startTimeout, "Pulumi would delete it with all its pods")

		restorePlugin()
		p.write("etcd.yaml", p.manifest("two"))
		p.checkPreviewPasses("etcd")
		p.edit("etcd.yaml", "storage: 1Gi", "storage: 2Gi")
		p.mustRefuseImmutableField()

		p.write("etcd.yaml", p.manifest("two"))
		p.edit("etcd.yaml", "/var/lib/etcd/data", "/var/lib/etcd/other")
		p.up().mustFail(startTimeout, "DataMoves")
		if after := p.statefulSet().Generation; after != before {
			p.Errorf("the generation of the StatefulSet has risen from %d to %d", before, after)
		}

		p.hidePlugin()
		p.start("destroy --yes --stack=dev").mustSucceed(rolloutTimeout)
	})
}

// hidePlugin takes the project's plugin out of PATH, and any that is installed on this machine.
func (p *project) hidePlugin() (restore func()) {
	p.Helper()
	const name = "kubectl-etcdroll"
	others := slices.DeleteFunc(filepath.SplitList(os.Getenv("PATH")), func(folder string) bool {
		_, err := os.Stat(filepath.Join(folder, name))
		return err == nil
	})
	own := filepath.Join(p.dir, "bin")
	p.env = append(p.env, "PATH="+strings.Join(append([]string{own}, others...), string(os.PathListSeparator)))
	link := filepath.Join(own, name)
	must(p.T, os.Rename(link, link+".hidden"))
	return func() { must(p.T, os.Rename(link+".hidden", link)) }
}

// mustRefuseImmutableField also takes the error of Kubernetes 1.34. With server-side apply, the provider previews a
// replacement only if the API server says "field is immutable". Otherwise it fails before our check gets any outputs.
func (p *project) mustRefuseImmutableField() {
	p.Helper()
	out, err := p.start("preview --stack=dev").waitForEnd(startTimeout)
	isOfOldServer := strings.Contains(out, "updates to statefulset spec for fields other than")
	if err == nil || !isOfOldServer && !strings.Contains(out, "ImmutableField") {
		p.Errorf("the preview of an immutable change: %v\n%s", err, out)
	}
}

func TestAnOrphanedStatefulSetGetsALargerVolumeAndKeepsItsPods(t *testing.T) {
	inBothModes(t, func(p *project) {
		p.writeProgram("one")
		p.edit("etcd.yaml", "replicas: 3", "replicas: 3\n  updateStrategy: {rollingUpdate: {partition: 3}}")
		p.create()
		pods := "-n " + p.namespace + " get pods -l app=etcd -o jsonpath={.items[*].metadata.uid}"
		before := p.kubectl(pods)

		p.edit("etcd.yaml", "storage: 1Gi", "storage: 2Gi")
		p.kubectl("-n " + p.namespace + " delete statefulset etcd --cascade=orphan")
		p.up().mustSucceed(startTimeout)
		if after := p.kubectl(pods); after != before {
			p.Errorf("the pods were %s, and are %s", before, after)
		}
		p.checkPreviewIsClean()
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
