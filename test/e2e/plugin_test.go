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

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/lib/golden"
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

// pluginJSON runs `kubectl etcdroll` with -o json, which must end with this exit code, and decodes its
// output.
func (s *testbed) pluginJSON(into any, wantCode int, args ...string) {
	s.Helper()
	out := s.pluginExits(wantCode, append(args, "-o", "json")...)
	if err := json.NewDecoder(strings.NewReader(out)).Decode(into); err != nil { // an error can follow the JSON
		s.Fatalf("%v:\n%s", err, out)
	}
}

// shownStatus is the output of `kubectl etcdroll status -o json`.
type shownStatus struct {
	Phase                   rollout.Phase
	Paused, Unauthenticated bool
	Updated, Replicas       int
	MovesToCome             int `json:"leaderMovesToCome"`
	Members                 []shownMember
}

type shownMember struct{ Pod, Revision, Ready, Role string }

// is says whether the status has this phase, and this many of three pods are updated.
func (s shownStatus) is(phase rollout.Phase, updated int) bool {
	return s.Phase == phase && s.Updated == updated && s.Replicas == 3
}

// member is empty if the status does not show the pod.
func (s shownStatus) member(pod string) shownMember {
	for _, m := range s.Members {
		if m.Pod == pod {
			return m
		}
	}
	return shownMember{}
}

func (s *testbed) shownStatus() (shown shownStatus) {
	s.Helper()
	s.pluginJSON(&shown, exitDone, "status", s.set.Name)
	return shown
}

// watchStatus runs `kubectl etcdroll status -w` in the background. The returned function
// stops it and returns each status that it has shown.
func (s *testbed) watchStatus(name string) (stop func() []shownStatus) {
	s.Helper()
	var stdout, stderr bytes.Buffer
	c := s.pluginCommand("status", name, "-w", "-o", "json")
	c.Stdout, c.Stderr = &stdout, &stderr
	s.must(c.Start())
	return func() (list []shownStatus) {
		_ = c.Process.Signal(syscall.SIGINT)
		if err := c.Wait(); err != nil {
			s.Errorf("status -w: %v\n%s", err, &stderr)
		}
		for decoder := json.NewDecoder(&stdout); decoder.More(); {
			var shown shownStatus
			s.must(decoder.Decode(&shown))
			list = append(list, shown)
		}
		return list
	}
}

// checkWatched checks that `kubectl etcdroll status -w` has shown the rollout, each new pod, and the end.
func (s *testbed) checkWatched(list []shownStatus) {
	s.Helper()
	for what, shows := range map[string]func(shownStatus) bool{
		"the rollout":    func(v shownStatus) bool { return v.Phase == rollout.PhaseRolling },
		"the new etcd-0": func(v shownStatus) bool { return v.member("etcd-0").Revision == "new" },
		"the new etcd-1": func(v shownStatus) bool { return v.member("etcd-1").Revision == "new" },
		"the new etcd-2": func(v shownStatus) bool { return v.member("etcd-2").Revision == "new" },
		"the end":        func(v shownStatus) bool { return v.is(rollout.PhaseConverged, 3) },
	} {
		if !slices.ContainsFunc(list, shows) {
			s.Errorf("status -w has not shown %s: %+v", what, list)
		}
	}
}

// adoptReport is the output of `kubectl etcdroll adopt -o json`.
type adoptReport struct {
	Answer, Result    string
	Commands, Changes []string
	Findings          []product.Finding
}

// Values of its fields Answer and Result.
const (
	answerReady         = "ready"
	answerAfterCommands = "ready after exactly these commands"
	resultAdopted       = "adopted"
)

func (s *testbed) runAdopt(wantCode int, flags ...string) (report adoptReport) {
	s.Helper()
	s.pluginJSON(&report, wantCode, append([]string{"adopt", "etcd"}, flags...)...)
	return report
}

// adopt runs `kubectl etcdroll adopt`, so that etcdroll manages the StatefulSet: first without an
// installation of etcdroll, then as a dry run, and then for real. A last call has nothing to do.
func (s *testbed) adopt() {
	s.Helper()
	notInstalled := func(f product.Finding) bool { return f.Code == "NotInstalled" && strings.Contains(f.What, s.namespace) }
	if r := s.runAdopt(exitCommands); r.Answer != answerAfterCommands || len(r.Commands) == 0 || !slices.ContainsFunc(r.Findings, notInstalled) {
		s.Errorf("adopt without an installation: %+v", r)
	}
	s.installRights()
	s.must(product.CreatePlaceholders(s.ctx, shared, s.namespace))

	before := s.observer.Set()
	dryRun := s.runAdopt(exitDone, "--dry-run=server")
	if dryRun.Answer != answerReady || dryRun.Result == resultAdopted {
		s.Errorf("dry run: %+v", dryRun)
	}
	s.checkContains(strings.Join(dryRun.Changes, "\n"), keys.LabelManaged+`: "" -> "true"`, "partition: 0 -> 3")
	if now := s.observer.Set(); now.Partition != before.Partition || now.Generation != before.Generation {
		s.Errorf("a dry run changed the StatefulSet: partition %d, generation %d", now.Partition, now.Generation)
	}

	file := filepath.Join(s.TempDir(), "config.yaml")
	config, err := yaml.Marshal(etcdset.ShortTimeouts())
	s.must(err)
	s.must(os.WriteFile(file, config, 0o600))
	if r := s.runAdopt(exitDone, "--config-file="+file); r.Result != resultAdopted {
		s.Errorf("adopt: %+v", r)
	}
	s.checkAdopted()

	if r := s.runAdopt(exitDone); r.Answer != answerReady || r.Result == resultAdopted || len(r.Changes) > 0 {
		s.Errorf("adopt of a managed StatefulSet: %+v", r)
	}
}

// checkAdopted checks what `kubectl etcdroll adopt` has changed in the StatefulSet. The plugin must
// not stay a field manager of the partition. Otherwise the owner could not apply it without force.
func (s *testbed) checkAdopted() {
	s.Helper()
	set, err := shared.Client.AppsV1().StatefulSets(s.namespace).Get(s.ctx, "etcd", getOptions)
	s.must(err)
	partition := *set.Spec.UpdateStrategy.RollingUpdate.Partition
	if partition != 3 || set.Labels[keys.LabelManaged] != "true" || set.Annotations[keys.AnnotationConfig] != "etcd-etcdroll" {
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
	s.checkContains(s.pluginExits(exitError, "wait", "etcd", "--timeout=1s"), "1s", "New", "plan etcd -n "+s.namespace)
	s.startEtcdroll()
	s.checkContains(s.plugin("wait", "etcd", "--timeout=90s"), s.observer.Set().UpdateRevision)
	s.checkContains(s.plugin("status", "--all-namespaces"), s.namespace, "Converged")
	s.checkContains(s.pluginExits(exitError, "resume", "etcd"), string(rollout.PhaseConverged), "status etcd -n "+s.namespace)

	// The template changes while the StatefulSet is paused, so the rollout does not start yet.
	s.moveLeaderTo(2)
	s.checkContains(s.plugin("pause", "etcd"), "resume etcd -n "+s.namespace)
	if shown := s.shownStatus(); !shown.Paused {
		t.Errorf("after pause: %+v", shown)
	}
	s.must(s.set.Edit(s.ctx, etcdset.ToVersion("3.7.3")))
	s.waitNewRevision()
	s.must(s.observer.Until(s.ctx, startTimeout, "the StatefulSet is not marked as paused", func(v observer.View) bool {
		return v.Set.Annotations[keys.AnnotationPhase] == string(rollout.PhasePaused)
	}))
	s.checkContains(s.plugin("status", "etcd"), string(rollout.PhasePaused), "etcd-2")
	paused := s.shownStatus()
	if m := paused.member("etcd-2"); !paused.is(rollout.PhasePaused, 0) || paused.MovesToCome != 2 || m.Revision != "old" || m.Role != "leader" {
		t.Errorf("status of the paused rollout: %+v", paused)
	}
	s.checkPlan()

	stopWatching := s.watchStatus("etcd")
	if !golden.Matches(t, "resume", strings.ReplaceAll(s.plugin("resume", "etcd"), s.namespace, "NAMESPACE")) {
		t.Error("resume does not announce the leader move")
	}
	s.plugin("wait", "etcd", "--timeout=3m")
	s.waitCleanRollout()
	s.checkWatched(stopWatching())
	recent := s.checkHistory()
	if !slices.ContainsFunc(recent, func(e shownEvent) bool { return e.Reason == "Converged" }) {
		t.Errorf("the history has no Event about the end: %+v", recent)
	}

	// Kubernetes deletes the Events after an hour. The rollout must stay readable without them.
	s.must(shared.Client.EventsV1().Events(s.namespace).DeleteCollection(s.ctx, metav1.DeleteOptions{}, metav1.ListOptions{}))
	if left := s.checkHistory(); slices.ContainsFunc(left, func(e shownEvent) bool { return slices.Contains(recent, e) }) {
		t.Errorf("the Events were not deleted, so this test proves nothing: %+v", left)
	}
}

type shownEvent struct{ At, Reason string }

// checkHistory checks `kubectl etcdroll history` after a rollout that was paused, and has moved the
// leader twice. It returns the latest Events.
func (s *testbed) checkHistory() []shownEvent {
	s.Helper()
	var history struct {
		Rollouts []rollout.Summary
		Recent   []shownEvent
	}
	s.pluginJSON(&history, exitDone, "history", "etcd")
	if len(history.Rollouts) == 0 {
		s.Fatal("the history has no rollout")
	}
	r := history.Rollouts[len(history.Rollouts)-1]
	finished := !r.Ended.IsZero() && !r.Superseded
	wasPaused := slices.ContainsFunc(r.Stops, func(stop rollout.Stop) bool { return stop.Phase == rollout.PhasePaused })
	if !finished || !wasPaused || r.LeaderMoves != 2 || r.UnplannedElections != 0 || r.Pods[2].Ready.IsZero() {
		s.Errorf("last rollout of the history: %+v", r)
	}
	s.checkContains(s.plugin("history", "etcd"), r.Target, "etcd-2")
	return history.Recent
}

// shownPlan is the output of `kubectl etcdroll plan -o json`.
type shownPlan struct {
	Next          struct{ Reason string }
	PodsToReplace []string
	Moves         int `json:"leaderMovesToCome"`
	Gates         []shownGate
	Configuration []shownSetting
}

type (
	shownGate    struct{ Gate, Verdict, Measured string }
	shownSetting struct{ Key, Value, From string }
)

// passes says whether the gate passes, and has measured this value.
func (p shownPlan) passes(gate snapshot.Gate, value string) bool {
	return slices.ContainsFunc(p.Gates, func(g shownGate) bool {
		return g.Gate == string(gate) && g.Verdict == "pass" && strings.Contains(g.Measured, value)
	})
}

// checkPlan checks `kubectl etcdroll plan` for a paused rollout that has not replaced any pod yet. The
// leader must move twice, because pod 2 leads and is replaced first.
func (s *testbed) checkPlan() {
	s.Helper()
	var plan shownPlan
	began := time.Now()
	s.pluginJSON(&plan, exitDone, "plan", "etcd")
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
		if c.Key == "cooldownSeconds" && (c.Value != "1s" || !strings.Contains(c.From, "config.yaml") || !strings.Contains(c.From, c.Key)) {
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
	id := s.observer.Set().Annotations[keys.AnnotationHaltID]
	s.checkContains(s.pluginExits(exitStop, "wait", "etcd", "--timeout=30s"), "PodBroken", "etcd-2", "rollout undo statefulset etcd -n "+s.namespace)
	s.checkContains(s.pluginExits(exitStop, "plan", "etcd"), "Halted", "PodBroken")
	s.checkContains(s.plugin("status", "etcd"), "Halted", "etcd-2", "resume etcd -n "+s.namespace)
	halted := s.shownStatus()
	if m := halted.member("etcd-2"); !halted.is(rollout.PhaseHalted, 1) || m.Revision != "new" || m.Ready != "no" {
		t.Errorf("status of the halted rollout: %+v", halted)
	}
	s.checkContains(s.pluginExits(exitError, "resume", "etcd", "--halt-id=other"), id)
	const nextPod = "etcd-"
	s.checkContains(s.plugin("resume", "etcd"), "PodBroken", nextPod)
	s.must(s.observer.Until(s.ctx, rolloutTimeout, "the halt is not cleared", func(v observer.View) bool {
		return v.Set.Annotations[keys.AnnotationHaltID] != id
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
		var plan shownPlan
		s.pluginJSON(&plan, exitDone, "plan", "etcd")
		best = min(best, time.Since(began))
		fromFlag := func(c shownSetting) bool { return c.Key == "tls.certFile" && strings.Contains(c.From, "--cert-file") }
		if !plan.passes(guard.MembershipMatches, "9") || !plan.passes(guard.MembersReachable, "") || !slices.ContainsFunc(plan.Configuration, fromFlag) {
			s.Errorf("plan %+v", plan)
		}
	}
	s.checkContains(s.plugin("plan", "etcd", "-o", "wide"), string(guard.MembersReachable), "tls.certFile", "--cert-file")
	s.Logf("plan of nine members: %s", best.Round(time.Millisecond))
	if best > 3*time.Second {
		s.Errorf("plan took %s", best)
	}
}
