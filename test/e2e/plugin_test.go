package e2e

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// The exit codes of `kubectl etcdroll`.
const (
	exitDone     = 0
	exitError    = 1 // for wait: not converged in time
	exitStop     = 2 // the rollout is halted
	exitCommands = 3 // for adopt: the person must run the printed commands first
)

// pluginCommand is `kubectl etcdroll` with these arguments, as a person runs it.
func (s *testbed) pluginCommand(args ...string) *exec.Cmd {
	s.Helper()
	built, err := programs()
	s.must(err)
	c := exec.CommandContext(s.ctx, built.Plugin, append(args, "--kubeconfig="+shared.Kubeconfig, "--namespace="+s.namespace)...)
	c.Env = append(os.Environ(), "HOME="+s.TempDir())
	return c
}

// plugin runs `kubectl etcdroll`, which must succeed, and returns its output.
func (s *testbed) plugin(args ...string) string {
	s.Helper()
	return s.pluginExits(exitDone, args...)
}

// pluginExits runs `kubectl etcdroll`, which must end with this exit code, and returns its
// output. The messages on standard error are included only if the command fails.
func (s *testbed) pluginExits(wantCode int, args ...string) string {
	s.Helper()
	var stdout, stderr bytes.Buffer
	c := s.pluginCommand(args...)
	c.Stdout, c.Stderr = &stdout, &stderr
	err := c.Run()
	if c.ProcessState == nil { // the program did not start
		s.Fatal(err)
	}
	if code := c.ProcessState.ExitCode(); code != wantCode {
		s.Fatalf("kubectl etcdroll %s: exit code %d, want %d\n%s%s", strings.Join(args, " "), code, wantCode, &stdout, &stderr)
	}
	if wantCode != exitDone {
		return stdout.String() + stderr.String()
	}
	return stdout.String()
}

// checkContains checks that the text contains all of these parts.
func (s *testbed) checkContains(text string, wants ...string) {
	s.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			s.Errorf("%q is missing in:\n%s", want, text)
		}
	}
}

// watchStatus runs `kubectl etcdroll status -w` in the background. The returned function
// stops it and returns its output.
func (s *testbed) watchStatus(name string) (stop func() string) {
	s.Helper()
	var out bytes.Buffer
	c := s.pluginCommand("status", name, "-w")
	c.Stdout, c.Stderr = &out, &out
	s.must(c.Start())
	return func() string {
		_ = c.Process.Signal(syscall.SIGINT)
		if err := c.Wait(); err != nil {
			s.Errorf("status -w: %v", err)
		}
		return out.String()
	}
}

// adopt runs `kubectl etcdroll adopt`, so that etcdroll manages the StatefulSet: first without an
// installation of etcdroll, then as a dry run, and then for real. A last call has nothing to do.
func (s *testbed) adopt() {
	s.Helper()
	s.checkContains(s.pluginExits(exitCommands, "adopt", "etcd"), "not ready yet. Run these commands in this order:", "etcdroll is not installed for namespace "+s.namespace)
	s.installRights()
	s.must(product.CreatePlaceholders(s.ctx, shared, s.namespace))

	before := s.observer.Set()
	dryRun := s.plugin("adopt", "etcd", "--dry-run=server")
	s.checkContains(dryRun, `label etcdroll.dev/managed: "" -> "true"`, "partition: 0 -> 3 (locked)", "dry run")
	if now := s.observer.Set(); now.Partition != before.Partition || now.Generation != before.Generation {
		s.Errorf("a dry run changed the StatefulSet: partition %d, generation %d", now.Partition, now.Generation)
	}

	file := filepath.Join(s.TempDir(), "config.yaml")
	config, err := yaml.Marshal(etcdset.ShortTimeouts())
	s.must(err)
	s.must(os.WriteFile(file, config, 0o600))
	s.checkContains(s.plugin("adopt", "etcd", "--config-file="+file), "etcd: adopted")
	s.checkAdopted()

	s.checkContains(s.plugin("adopt", "etcd"), "manages it already")
}

// checkAdopted checks what `kubectl etcdroll adopt` has changed in the StatefulSet. The plugin must
// not stay a field manager of the partition. Otherwise the owner could not apply it without force.
func (s *testbed) checkAdopted() {
	s.Helper()
	set, err := shared.Client.AppsV1().StatefulSets(s.namespace).Get(s.ctx, "etcd", getOptions)
	s.must(err)
	partition := *set.Spec.UpdateStrategy.RollingUpdate.Partition
	if partition != 3 || set.Labels[events.LabelManaged] != "true" || set.Annotations[events.AnnotationConfig] != "etcd-etcdroll" {
		s.Errorf("after adopt: partition %d, labels %v, annotations %v", partition, set.Labels, set.Annotations)
	}
	for _, e := range set.ManagedFields {
		if e.Manager == "kubectl-etcdroll" && bytes.Contains(e.FieldsV1.GetRawBytes(), []byte("f:partition")) {
			s.Error("the plugin is still a field manager of the partition after adopt")
		}
	}
}

// A person uses only `kubectl etcdroll`, from the first command for a StatefulSet until the end of a
// rollout.
func TestThePluginShowsPausesAndResumesARollout(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, etcdset.Options{Native: true})
	s.adopt()
	s.checkContains(s.pluginExits(exitError, "wait", "etcd", "--timeout=1s"), "not converged within 1s", "New")
	s.startEtcdroll()
	s.checkContains(s.plugin("wait", "etcd", "--timeout=90s"), "has converged")
	s.checkContains(s.plugin("status", "--all-namespaces"), s.namespace, "Converged")
	s.checkContains(s.pluginExits(exitError, "resume", "etcd"), "neither halted nor paused")

	// The template changes while the StatefulSet is paused, so the rollout does not start yet.
	s.moveLeaderTo(2)
	s.checkContains(s.plugin("pause", "etcd"), "is paused")
	s.must(s.set.Edit(s.ctx, etcdset.ToVersion("3.7.3")))
	s.waitNewRevision()
	s.must(s.observer.Until(s.ctx, startTimeout, "the StatefulSet is not marked as paused", func(v observer.View) bool {
		return v.Set.Annotations[events.AnnotationPhase] == string(roll.PhasePaused)
	}))
	s.checkContains(s.plugin("status", "etcd"), "Paused", "0 of 3 pods updated", "etcd-2  old", "leader", "2 to come")
	s.checkPlan()

	stopWatching := s.watchStatus("etcd")
	s.checkContains(s.plugin("resume", "etcd"), "no longer paused", "moves the leader away from etcd-2")
	s.plugin("wait", "etcd", "--timeout=3m")
	s.waitCleanRollout()
	s.checkContains(stopWatching(), "Rolling", "etcd-0: template new", "etcd-1: template new", "etcd-2: template new", "Converged, 3 of 3 pods updated")
	s.checkContains(s.plugin("history", "etcd"), "leader moves: 2, unplanned elections: 0", "etcd-2: Ready after", "Converged")

	// Kubernetes deletes the Events after an hour. The rollout must stay readable without them.
	s.must(shared.Client.EventsV1().Events(s.namespace).DeleteCollection(s.ctx, metav1.DeleteOptions{}, metav1.ListOptions{}))
	history := s.plugin("history", "etcd")
	s.checkContains(history, "finished", "paused at", "leader moves: 2, unplanned elections: 0", "etcd-2: Ready after")
	if strings.Contains(history, "latest events") {
		s.Errorf("the Events were not deleted, so this test proves nothing:\n%s", history)
	}
}

// checkPlan checks `kubectl etcdroll plan` for a paused rollout that has not replaced any pod yet. The
// leader must move twice, because pod 2 leads and is replaced first.
func (s *testbed) checkPlan() {
	s.Helper()
	var plan struct {
		Next          struct{ Reason string }
		PodsToReplace []string
		Moves         int `json:"leaderMovesToCome"`
		Gates         []struct{ Gate, Verdict, Measured string }
		Configuration []struct{ Key, Value, From string }
	}
	began := time.Now()
	s.must(json.Unmarshal([]byte(s.plugin("plan", "etcd", "-o", "json")), &plan))
	if took := time.Since(began); took > 10*time.Second {
		s.Errorf("plan took %s", took)
	}
	if plan.Next.Reason != "Paused" || plan.Moves != 2 || !slices.Equal(plan.PodsToReplace, []string{"etcd-2", "etcd-1", "etcd-0"}) {
		s.Errorf("plan %+v", plan)
	}
	if len(plan.Gates) != len(guard.Gates()) {
		s.Errorf("the plan has %d of %d gates", len(plan.Gates), len(guard.Gates()))
	}
	for _, g := range plan.Gates {
		if g.Measured == "" {
			s.Errorf("gate %s was not measured", g.Gate)
		}
	}
	for _, c := range plan.Configuration {
		if c.Key == "cooldownSeconds" && (c.Value != "1s" || c.From != "config.yaml key cooldownSeconds") {
			s.Errorf("configuration %+v", c)
		}
	}
}

// A rollout is halted because of a missing image. Each command of `kubectl etcdroll` shows this, and
// one resumes the rollout.
func TestThePluginShowsAHalt(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, optionsWithQuickHalt())
	s.startEtcdroll()
	s.waitConverged()
	s.haltOnMissingImage()
	id := s.observer.Set().Annotations[events.AnnotationHaltID]
	s.checkContains(s.pluginExits(exitStop, "wait", "etcd", "--timeout=30s"), "has halted", "PodBroken", "etcd-2", "What to do")
	s.checkContains(s.pluginExits(exitStop, "plan", "etcd"), "Halted", "PodBroken")
	s.checkContains(s.plugin("status", "etcd"), "Halted  #", "1 of 3 pods updated", "etcd-2  new       no")
	s.checkContains(s.pluginExits(exitError, "resume", "etcd", "--halt-id=other"), "has the id "+id)
	s.checkContains(s.plugin("resume", "etcd"), "is no longer halted (PodBroken)", "next: ")
	s.must(s.observer.Until(s.ctx, rolloutTimeout, "the halt is not cleared", func(v observer.View) bool {
		return v.Set.Annotations[events.AnnotationHaltID] != id
	}))
}

// `kubectl etcdroll plan` asks all nine members, and must take less than three seconds. The best of
// three tries counts, because the machine may be busy. This test is not parallel, because nine
// members keep two processors busy.
func TestThePluginPlansNineMembersWithTLS(t *testing.T) {
	s := emptyTestbed(t)
	o := quickOptions()
	o.Replicas = 9
	s.createTLS(o)
	s.waitReady()
	best := time.Hour
	for range 3 {
		began := time.Now()
		out := s.plugin("plan", "etcd", "-o", "wide")
		best = min(best, time.Since(began))
		s.checkContains(out, "every member lists 9 voters", "pass       MembersReachable", "tls.certFile", "argument --cert-file")
	}
	s.Logf("plan of nine members: %s", best.Round(time.Millisecond))
	if best > 3*time.Second {
		s.Errorf("plan took %s", best)
	}
}
