package pulumi

import (
	"fmt"
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// dependents adds resources that get the note after the rollout: a plain one, and one behind a second rollout.
const dependents = `
const [namespace, data] = [%q, { note: %q }];
const configMap = (name: string) => ({ apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace, labels: { dependent: "true" } }, data } as const);
new k8s.core.v1.ConfigMap("plain", configMap("plain"), { dependsOn: [rollout] });
const next = new EtcdRollout("next", { statefulSet: { namespace, name: "etcd" } }, { dependsOn: [rollout] });
new k8s.core.v1.ConfigMap("last", configMap("last"), { dependsOn: [next] });
`

func (p *project) writeWithDependents(note, more string) {
	p.Helper()
	p.writeProgram(note)
	p.edit("index.ts", `new EtcdRollout("etcd", { statefulSet: manifests });`,
		`const rollout = new EtcdRollout("etcd", { statefulSet: manifests });`+fmt.Sprintf(dependents, p.namespace, note)+more)
}

func (p *project) checkDependents(want string) {
	p.Helper()
	if got := p.kubectl("get configmaps --selector=dependent --output=jsonpath={.items[*].data.note} --namespace=" + p.namespace); got != want {
		p.Fatalf("the dependents have the notes %q, want %q", got, want)
	}
}

func TestNothingThatDependsOnAStoppedRolloutIsApplied(t *testing.T) {
	t.Parallel()
	const (
		inComponent = `new k8s.yaml.v2.ConfigGroup("group", { objs: [configMap("group")] }, { dependsOn: [rollout] });`
		removed     = `new k8s.core.v1.ConfigMap("removed", configMap("removed"));` // like a Secret that only the old pods mount
		added       = `new k8s.core.v1.ConfigMap("added", configMap("added"), { dependsOn: [rollout] });`
	)
	for name, c := range map[string]struct {
		serverSideApply, oldest bool
		before, after           string
	}{
		"client-side apply and the oldest SDKs": {oldest: true, before: removed, after: added},
		"server-side apply":                     {serverSideApply: true, before: removed, after: added},
		"a component of the provider":           {before: inComponent, after: inComponent},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProject(t, c.serverSideApply)
			if c.oldest {
				p.useOldestPackages()
			}
			p.writeWithDependents("one", c.before)
			p.create()

			p.annotate(keys.AnnotationPaused + "=true")
			p.writeWithDependents("two", c.after)
			for _, flags := range []string{"", " --continue-on-error"} {
				p.start("up --yes --stack=dev"+flags).mustFail(startTimeout, "the rollout is paused")
				p.checkDependents("one one one")
			}

			p.annotate(keys.AnnotationPaused + "-")
			p.up().mustSucceed(rolloutTimeout)
			p.checkDependents("two two two")
			p.checkPreviewIsClean()
		})
	}
}
