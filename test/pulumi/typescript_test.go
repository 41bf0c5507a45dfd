package pulumi

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// Cases PU-02 and PU-03 in test/checks/cases.
func TestPulumiWaitsForTheRollout(t *testing.T) {
	inBothModes(t, func(p *project) {
		p.writeProgram("one")
		p.create()
		p.checkConverged("one")
		p.checkPreviewIsClean()

		p.writeProgram("two")
		p.up().mustSucceed(rolloutTimeout)
		p.checkConverged("two")
		p.checkReport()
		p.checkPreviewIsClean()
	})
}

func TestPulumiFailsWithTheReasonOfAHalt(t *testing.T) {
	inBothModes(t, func(p *project) {
		p.writeProgram("one")
		p.create()

		good := p.image
		p.image = "registry.example/etcd:v3.6.99"
		p.writeProgram("broken")
		up := p.up()
		p.waitUntil("the rollout was not halted", func(s observer.SetState) bool {
			return s.Annotations[keys.AnnotationPhase] == string(rollout.PhaseHalted)
		})
		up.mustFail(10*time.Second, "Halted: PodBroken")

		p.Log("nothing has changed, so the next `pulumi up` fails too")
		p.up().mustFail(startTimeout, "Halted: PodBroken")

		p.image = good
		p.writeProgram("repaired")
		p.up().mustSucceed(rolloutTimeout)
		p.checkConverged("repaired")
	})
}

// If only a person can continue the rollout, `pulumi up` fails and names the command.
func TestPulumiFailsWithTheCommandThatHelps(t *testing.T) {
	t.Parallel()
	p := newProject(t, clientSideApply)
	p.writeProgram("one")
	p.create()

	p.Log("the label is missing")
	p.writeProgram("two")
	p.edit("etcd.yaml", `labels: {etcdroll.dev/managed: "true"}`, "labels: {}")
	p.up().mustFail(startTimeout, `etcdroll.dev/managed: "true"`)

	p.Log("etcdroll does not run")
	p.function.Kill()
	p.writeProgram("two")
	p.edit("index.ts", "statefulSet: manifests", "statefulSet: manifests, timeoutSeconds: 5")
	p.up().mustFail(startTimeout, "kubectl etcdroll doctor -n "+p.namespace)

	p.Log("the rollout is paused")
	p.annotate(keys.AnnotationPaused + "=true")
	must(t, p.function.Start())
	p.writeProgram("two")
	p.up().mustFail(startTimeout, "kubectl etcdroll resume etcd -n "+p.namespace)

	p.annotate(keys.AnnotationPaused + "-")
	p.up().mustSucceed(rolloutTimeout)
	p.checkConverged("two")
}

// annotate changes an annotation of the StatefulSet: KEY=VALUE sets it, and KEY- deletes it.
func (p *project) annotate(change string) {
	p.Helper()
	_, err := shared.Kubectl(p.ctx, nil, "annotate", "statefulset", "etcd", change, "--namespace", p.namespace, "--field-manager=etcdroll-plugin")
	must(p.T, err)
}

// If Pulumi is stopped during a rollout, etcdroll continues. The next `pulumi up` waits for the rest.
func TestPulumiWaitsAgainAfterAnInterruption(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		serverSideApply bool
		signal          syscall.Signal
	}{
		"Ctrl-C with client-side apply": {serverSideApply: false, signal: syscall.SIGINT},
		"a kill with server-side apply": {serverSideApply: true, signal: syscall.SIGKILL},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProject(t, c.serverSideApply)
			p.writeProgram("one")
			p.create()

			p.writeProgram("two")
			up := p.up()
			p.waitUntil("the rollout has not started", observer.SetState.Unlocked)
			up.interrupt(c.signal)
			if c.signal == syscall.SIGKILL { // the killed process leaves Pulumi's lock on the stack behind
				p.start("cancel --yes --stack=dev").mustSucceed(startTimeout)
			}

			p.up().mustSucceed(rolloutTimeout)
			p.checkConverged("two")
			p.checkReport()
		})
	}
}

// interrupt sends a signal to a `pulumi up` that waits for a rollout. It must end soon.
func (c *command) interrupt(signal syscall.Signal) {
	c.Helper()
	must(c.T, syscall.Kill(-c.process.PID(), signal))
	if text, err := c.waitForEnd(20 * time.Second); err == nil {
		c.Fatalf("%s succeeded, although it was interrupted:\n%s", c.name, text)
	}
	c.killAll()
}

// Pulumi applies another template while the StatefulSet is not locked: Kubernetes may replace a pod, and etcdroll's function
// does not run.
// Case PU-07 in test/checks/cases.
func TestAnUpdateDuringARollout(t *testing.T) {
	inBothModes(t, func(p *project) {
		p.writeProgram("one")
		p.create()

		p.writeProgram("two")
		up := p.up()
		p.waitUntil("the rollout has not started", observer.SetState.Unlocked)
		p.function.Kill() // so the StatefulSet stays open
		up.interrupt(syscall.SIGINT)

		before := p.statefulSet().Generation
		p.writeProgram("three")
		up = p.up()
		p.waitUntil("Pulumi has not applied the template", func(s observer.SetState) bool { return s.Generation > before })
		must(p.T, p.function.Start())
		up.mustSucceed(rolloutTimeout)
		p.checkConverged("three")
	})
}

// A Job with a script has rolled out etcd until now. Its StatefulSet is locked in the manifest. docs/pulumi.md has the steps.
// The program names its cluster, which is not in the environment.
func TestTheStackOfAShellJobMovesToEtcdroll(t *testing.T) {
	t.Parallel()
	p := newProject(t, clientSideApply)
	p.env = append(p.env, "KUBECONFIG=/dev/null")
	provider := fmt.Sprintf(`{ file: "etcd.yaml" }, { provider: new k8s.Provider("cluster", { kubeconfig: %q }) }`, shared.Kubeconfig)
	const byJob, byEtcdroll = false, true // who makes the rollouts
	write := func(note string, managed bool) {
		p.writeProgram(note)
		p.edit("index.ts", "k8s.yaml.v2.ConfigFile", "k8s.yaml.ConfigFile") // the older component
		p.edit("index.ts", `{ file: "etcd.yaml" }`, provider)
		p.edit("etcd.yaml", "  replicas: 3\n", "  replicas: 3\n  updateStrategy: {rollingUpdate: {partition: 3}}\n")
		if !managed {
			p.edit("index.ts", "new EtcdRollout", "// new EtcdRollout")
			p.edit("etcd.yaml", `labels: {etcdroll.dev/managed: "true"}`, "labels: {}")
		}
	}
	write("one", byJob)
	p.create()

	write("one", byEtcdroll)
	p.up().mustSucceed(rolloutTimeout)
	p.checkConverged("one")

	write("two", byEtcdroll)
	p.up().mustSucceed(rolloutTimeout)
	p.checkConverged("two")
	p.checkReport()

	write("two", byJob)
	p.up().mustSucceed(startTimeout)
	if set := p.statefulSet(); set.Labels[keys.LabelManaged] != "" || *set.Spec.UpdateStrategy.RollingUpdate.Partition < 3 {
		t.Errorf("after the way back: labels %v, update strategy %+v; want an unmanaged and locked StatefulSet", set.Labels, set.Spec.UpdateStrategy.RollingUpdate)
	}
}
