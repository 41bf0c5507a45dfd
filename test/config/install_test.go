package config

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
	"github.com/etcdroll/etcdroll/test/lib/terminal"
)

// rolloutTimeout is long enough for the default cooldown of 30 s after each pod.
const rolloutTimeout = 5 * time.Minute

// A user follows the tutorial word for word, from a cluster without etcdroll to a cluster
// without etcdroll. In between, the user makes mistakes, and upgrades etcdroll itself during a
// rollout of etcd.
//
// etcdroll's programs run in their Deployments, with the images that the chart names.
// These images contain the programs of this repository.
func TestTheReadmesCommands(t *testing.T) {
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	s := newSession(t)
	for _, step := range []struct {
		name string
		does func(*session)
	}{
		{"Helm installs etcdroll", (*session).install},
		{"doctor names what is missing, and its commands add it", (*session).repair},
		{"one command adopts a running etcd", (*session).adopt},
		{"a bad template is refused and reverted, and restarts no pod", (*session).tryBadTemplate},
		{"one command upgrades etcd", (*session).startRollout},
		{"remove refuses during the rollout", (*session).removeTooEarly},
		{"the rollout continues while etcdroll is upgraded and rolled back", (*session).upgradeEtcdroll},
		{"the rollout loses no write", (*session).finishRollout},
		{"two commands remove everything", (*session).remove},
		{"Kubernetes rolls out the next change by itself", (*session).restartNatively},
		{"one command installs the present version, and keeps its values", (*session).installPresentChart},
	} {
		if !t.Run(step.name, func(t *testing.T) { s.T = t; step.does(s) }) {
			return // the next steps need this one
		}
	}
}

// session is the user's way through the tutorial.
type session struct {
	*user
	setImage, waitForRollout string            // the commands that upgrade etcd
	giveBack, uninstall      string            // the commands that remove etcdroll
	before                   map[string]string // traces of etcdroll that other tests have left
	forgotten                string            // namespace of a StatefulSet whose etcdroll was uninstalled too early
	watch                    *observer.Observer
	begin                    observer.Mark // of the rollout
	stopRecording            func() string // returns what the user has seen of the rollout in a terminal
	writer                   *writer.Writer
}

// newSession creates the etcd of the tutorial, which etcdroll does not manage yet.
func newSession(t *testing.T) *session {
	s := &session{user: newUser(t)}
	s.setImage, s.waitForRollout = s.twoCommands(blocks.Text(t, "set-image-and-wait"))
	s.giveBack, s.uninstall = s.twoCommands(blocks.Text(t, "remove-sample"))
	if _, err := shared.Client.CoreV1().Namespaces().Get(t.Context(), readmeNamespace, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		t.Fatalf("namespace %s is there already: %v", readmeNamespace, err)
	}
	s.forgotten = newNamespace(t)
	createForgottenSet(t, s.forgotten)
	s.removesReadmeNamespaceAtTheEnd()
	createEtcd, waitForEtcd := s.twoCommands(blocks.Text(t, "create-sample"))
	s.types(createEtcd)
	must(t, product.LoadImages(t.Context(), shared)) // the members start meanwhile
	s.types(waitForEtcd)
	s.before = traces(t)
	for _, kind := range []string{"validatingadmissionpolicies", "validatingadmissionpolicybindings"} {
		s.before[kind+" /etcdroll-hooks-etcd"] = "kept, as the manual says"
	}
	var err error
	s.watch, err = observer.Start(t.Context(), shared.Client, readmeNamespace, "etcd")
	must(t, err)
	t.Cleanup(s.watch.Stop)
	t.Cleanup(func() {
		if t.Failed() && s.writer != nil {
			_ = s.writer.Stop(context.WithoutCancel(t.Context()))
		}
	})
	return s
}

// twoCommands splits a block, so that the test can act between its two lines.
func (s *session) twoCommands(block string) (first, second string) {
	s.Helper()
	lines := strings.Split(block, "\n")
	if len(lines) != 2 {
		s.Fatalf("want two commands: %q", lines)
	}
	return lines[0], lines[1]
}

// createForgottenSet creates a StatefulSet that still has the label and an annotation of etcdroll.
func createForgottenSet(t *testing.T, ns string) {
	t.Helper()
	set := plainSet("forgotten", 1, 1)
	set.Annotations = map[string]string{keys.AnnotationPhase: string(rollout.PhaseConverged)}
	_, err := shared.Client.AppsV1().StatefulSets(ns).Create(t.Context(), set, metav1.CreateOptions{})
	must(t, err)
}

// install installs the plugin for kubectl, and then the chart with its defaults.
func (s *session) install() {
	s.types("go build -o ~/bin/kubectl-etcdroll ./cmd/kubectl-etcdroll")
	s.reads(s.types("helm install etcdroll deploy/charts/etcdroll --namespace etcd --wait"), "kubectl etcdroll adopt NAME --namespace=etcd")
}

const doctorAsJSON = "kubectl etcdroll doctor -n etcd -o json 2>/dev/null"

// doctorReport is the output of doctorAsJSON.
type doctorReport struct{ Checks []product.Finding }

// repair breaks the installation, and then runs each command that `kubectl etcdroll doctor` prints.
// Another StatefulSet still has the label, although its etcdroll was uninstalled.
func (s *session) repair() {
	const everywhere = doctorAsJSON + " --all-namespaces"
	s.types("kubectl -n etcd delete role/etcdroll-roll-fn serviceaccount/etcdroll-roll-fn")
	for code, name := range map[string]string{
		"RightMissing":       "etcd",
		"AccountMissing":     "etcdroll-roll-fn",
		"NamespaceNotServed": s.forgotten + "/forgotten",
	} {
		eventually(s.T, "doctor does not find "+code+" for "+name, func() bool { // the API server needs a moment to forget the Role
			out, _ := s.tries(everywhere)
			var report doctorReport
			return json.Unmarshal([]byte(out), &report) == nil && slices.ContainsFunc(report.Checks, func(f product.Finding) bool {
				return f.Severity == "stop" && f.Code == code && strings.Contains(f.What, name)
			})
		})
	}

	var report doctorReport
	out := s.typesAndGets(exitStop, everywhere)
	must(s.T, json.Unmarshal([]byte(out), &report))
	for _, found := range report.Checks {
		for _, command := range found.Commands {
			s.types(command)
		}
	}
	s.waitNoProblem()

	set, err := shared.Client.AppsV1().StatefulSets(s.forgotten).Get(s.ctx, "forgotten", metav1.GetOptions{})
	must(s.T, err)
	if partition := *set.Spec.UpdateStrategy.RollingUpdate.Partition; partition != 0 || len(set.Labels)+len(set.Annotations) != 0 {
		s.Errorf("the forgotten StatefulSet still has partition %d, labels %v and annotations %v", partition, set.Labels, set.Annotations)
	}
}

// waitNoProblem waits until `kubectl etcdroll doctor` finds no problem. New pods and permissions need a few seconds.
func (s *session) waitNoProblem() {
	s.Helper()
	for deadline := time.Now().Add(timeout); ; time.Sleep(500 * time.Millisecond) {
		out, code := s.tries("kubectl etcdroll doctor -n etcd")
		if code == 0 {
			s.Log(out)
			return
		}
		if time.Now().After(deadline) {
			s.Fatalf("doctor still finds a problem after %s:\n%s", timeout, out)
		}
	}
}

// adopt lets etcdroll manage the running etcd.
func (s *session) adopt() {
	s.begin = s.watch.Mark()
	const fromOutside = " --via=port-forward" // unlike this test, a user's machine has no route to the pods
	s.reads(s.types(blocks.Text(s, "adopt-sample")+fromOutside), "etcd/etcd: adopted")
	if set := s.live(); !keys.IsManaged(set.Labels) || *set.Spec.UpdateStrategy.RollingUpdate.Partition != 3 {
		s.Errorf("after adopt: labels %v, update strategy %v", set.Labels, set.Spec.UpdateStrategy.RollingUpdate)
	}
}

// tryBadTemplate checks, applies and reverts the bad template of the tutorial.
func (s *session) tryBadTemplate() {
	outsideCheckout := strings.NewReplacer("bad.yaml", "~/bad.yaml").Replace
	s.reads(s.typesAndGets(exitStop, outsideCheckout(blocks.Text(s, "bad-template-plan"))), "DataMoves")
	s.reads(s.typesAndGets(exitStop, outsideCheckout(blocks.Text(s, "bad-template-apply"))), "DataMoves")
	s.reads(s.types(outsideCheckout(blocks.Text(s, "bad-template-status"))), "all members up", "Blocked", "DataMoves")
	s.types(outsideCheckout(blocks.Text(s, "bad-template-revert")))
	if report, err := s.watch.Report(s.begin); err != nil || len(report.Deletions) > 0 {
		s.Errorf("the bad template has cost a restart: %v, %v", report.Deletions, err)
	}
}

// startRollout starts to write to etcd, changes its version, and waits until the first pod is replaced.
func (s *session) startRollout() {
	const writesPerSecond = 50
	var err error
	s.writer, err = writer.Start(readmeEndpoints(s.T), writesPerSecond)
	must(s.T, err)
	s.types(s.setImage)
	s.stopRecording = s.records(blocks.Text(s, "watch-sample"))
	s.waitUpdated(1)
}

// waitUpdated waits until this many pods run the new version, and the StatefulSet is locked.
func (s *session) waitUpdated(pods int) {
	s.Helper()
	must(s.T, s.watch.Until(s.ctx, rolloutTimeout, "etcdroll has not replaced the next pod", func(v observer.View) bool {
		return v.Set.Locked() && countUpdated(v) >= pods
	}))
}

// countUpdated counts the pods with the version of etcd to which the README upgrades.
func countUpdated(v observer.View) (n int) {
	for _, pod := range v.Pods {
		if strings.HasSuffix(pod.Image, ":v3.7.3") && !pod.Deleted {
			n++
		}
	}
	return n
}

// removeTooEarly tries to remove etcdroll during the rollout. Without etcdroll, Kubernetes would replace
// the remaining pods at once.
func (s *session) removeTooEarly() {
	const outdatedPod = "etcd-0"
	s.reads(s.typesAndGets(exitStop, s.giveBack), "etcd/etcd", outdatedPod, "kubectl etcdroll wait etcd -n etcd")
	if set := s.live(); set.Labels[keys.LabelManaged] != "true" {
		s.Errorf("remove refused, but the label is gone: %v", set.Labels)
	}
}

// upgradeEtcdroll upgrades etcdroll after the first pod, and rolls it back
// after the second. Each time, all pods of etcdroll are replaced, because the log level changes.
func (s *session) upgradeEtcdroll() {
	s.types(blocks.Text(s, "upgrade-etcdroll") + " --set logLevel=debug")
	s.checkLogLevel("debug")
	if n := countUpdated(s.watch.View()); n == 3 {
		s.Error("the rollout ended before etcdroll was upgraded, so this test proves nothing")
	}
	s.waitUpdated(2)
	s.types(blocks.Text(s, "roll-back-etcdroll"))
	const notSet = ""
	s.checkLogLevel(notSet)
}

// checkLogLevel checks that the pods of etcdroll have this log level, except those that are
// terminating.
func (s *session) checkLogLevel(want string) {
	s.Helper()
	pods, err := shared.Client.CoreV1().Pods(readmeNamespace).List(s.ctx, metav1.ListOptions{LabelSelector: "app.kubernetes.io/part-of=etcdroll"})
	must(s.T, err)
	for _, pod := range pods.Items {
		level := ""
		for _, variable := range pod.Spec.Containers[0].Env {
			if variable.Name == "ETCDROLL_LOG_LEVEL" {
				level = variable.Value
			}
		}
		if pod.DeletionTimestamp == nil && level != want {
			s.Errorf("%s has the log level %q, want %q", pod.Name, level, want)
		}
	}
}

// finishRollout waits for the end of the rollout, and looks at all of it.
func (s *session) finishRollout() {
	s.types(s.waitForRollout)
	if n := countUpdated(s.watch.View()); n != 3 {
		s.Errorf("%d pods were updated when the wait ended", n)
	}
	s.reads(s.types(blocks.Text(s, "history-sample")), s.live().Status.UpdateRevision)
	var history struct{ Rollouts []rollout.Summary }
	must(s.T, json.Unmarshal([]byte(s.types("kubectl etcdroll history etcd -n etcd -o json 2>/dev/null")), &history))
	if n := len(history.Rollouts); n == 0 || history.Rollouts[n-1].UnplannedElections != 0 {
		s.Errorf("want a last rollout without unplanned elections: %+v", history.Rollouts)
	}
	stats := s.writer.Stats(time.Time{})
	s.Logf("%d writes, %d failed, longest pause %s", stats.Sent, stats.Failed, stats.LongestPause.Took.Round(time.Millisecond))
	must(s.T, s.writer.Stop(s.ctx))
	report, err := s.watch.Report(s.begin)
	must(s.T, err)
	if report.MaxPodsDown > 1 {
		s.Errorf("%d pods were down at the same time", report.MaxPodsDown)
	}
	for i := range 3 {
		if report.Deletions[i] != 1 {
			s.Errorf("etcd-%d was replaced %d times, want once", i, report.Deletions[i])
		}
	}
	checkEtcdrollPods(s.T)
	s.waitNoProblem()
	s.checkRecording()
}

// checkRecording checks that the user has seen these moments of the rollout. With -update, it draws them for the
// tutorial.
func (s *session) checkRecording() {
	recorded := s.stopRecording()
	screens := terminal.Screens(recorded)
	var moments []string
	for _, text := range []string{"waiting for the cool-down", "moving the leader", string(rollout.PhaseConverged)} {
		moment := terminal.Find(screens, text)
		if moment == "" {
			s.Fatalf("status never showed %q:\n%s", text, recorded)
		}
		moments = append(moments, moment)
	}
	slices.SortFunc(moments, func(a, b string) int { return slices.Index(screens, a) - slices.Index(screens, b) })
	if *update {
		picture := terminal.Draw("kubectl etcdroll status shows three moments of a rollout", moments...)
		must(s.T, os.WriteFile(filepath.Join(s.checkout, "docs", "pictures", "status.svg"), []byte(picture), 0o644))
	}
}

// remove removes etcdroll. After that, no object of the cluster may name etcdroll, except those that
// were there before this test.
func (s *session) remove() {
	s.reads(s.types(s.giveBack), "etcd/etcd", "partition: 3 -> 0")
	if set := s.live(); keys.IsManaged(set.Labels) || *set.Spec.UpdateStrategy.RollingUpdate.Partition != 0 {
		s.Errorf("after remove: labels %v, update strategy %v", set.Labels, set.Spec.UpdateStrategy.RollingUpdate)
	}
	s.types(s.uninstall)
	for deadline := time.Now().Add(timeout); ; time.Sleep(500 * time.Millisecond) { // Kubernetes deletes pods and their ReplicaSets later
		left := traces(s.T)
		for name := range s.before {
			delete(left, name)
		}
		if len(left) == 0 {
			return
		}
		if time.Now().After(deadline) {
			s.Fatalf("%s after the uninstallation, these objects still name etcdroll: %v", timeout, left)
		}
	}
}

// restartNatively restarts etcd without etcdroll.
func (s *session) restartNatively() {
	s.begin = s.watch.Mark()
	s.types("kubectl -n etcd rollout restart statefulset/etcd")
	s.types("kubectl -n etcd rollout status statefulset/etcd --timeout=3m")
	report, err := s.watch.Report(s.begin)
	must(s.T, err)
	if len(report.Deletions) != 3 {
		s.Errorf("Kubernetes replaced these pods: %v, want all three", report.Deletions)
	}
}

// installPresentChart makes a new installation, because the first one ran Helm by hand. The second
// make install stands for other code: it must replace the pods, and keep the value of the first.
func (s *session) installPresentChart() {
	s.types("rm ~/bin/kubectl-etcdroll")
	out := s.types(blocks.Text(s, "install") + " SET=logLevel=debug")
	s.reads(out, "kubectl etcdroll adopt NAME --namespace=etcd", "/bin/kubectl-etcdroll")
	if strings.Contains(out, "export PATH=") {
		s.Errorf("the plugin is not in the PATH:\n%s", out)
	}
	s.adopt()
	s.types(s.waitForRollout)
	s.types(blocks.Text(s, "install") + " VERSION=next")
	s.checkLogLevel("debug")
	s.types("kubectl -n etcd get role/etcdroll-repair-pods role/etcdroll-set-current-revision validatingadmissionpolicy/etcdroll-repair-pods-etcd")
	s.reads(s.types("kubectl -n etcd get pods -o jsonpath='{..containerStatuses[?(@.ready==true)].image}'"), "/trigger:next-", "/roll-fn:next-")
	s.waitNoProblem()
	if out := s.types(doctorAsJSON); strings.Contains(out, "ProtectionsOff") {
		s.Errorf("after the README's installation: %s", out)
	}
	s.remove()
}

// readmeEtcd is the etcd cluster that the README creates.
func readmeEtcd() *etcdset.Set {
	return &etcdset.Set{Options: etcdset.Options{Namespace: readmeNamespace, Name: "etcd", Replicas: 3}, Client: shared.Client}
}

// readmeEndpoints are the client URLs of all its members.
func readmeEndpoints(t *testing.T) []string {
	t.Helper()
	endpoints, err := readmeEtcd().Endpoints(t.Context())
	must(t, err)
	return slices.Collect(maps.Values(endpoints))
}

// live reads the StatefulSet of the README.
func (s *session) live() *appsv1.StatefulSet {
	s.Helper()
	set, err := shared.Client.AppsV1().StatefulSets(readmeNamespace).Get(s.ctx, "etcd", metav1.GetOptions{})
	must(s.T, err)
	return set
}

// checkEtcdrollPods checks that both Deployments are available, and that no container has
// restarted.
func checkEtcdrollPods(t *testing.T) {
	t.Helper()
	for _, name := range []string{"etcdroll-trigger", "etcdroll-roll-fn"} {
		d, err := shared.Client.AppsV1().Deployments(readmeNamespace).Get(t.Context(), name, metav1.GetOptions{})
		must(t, err)
		if !available(d) {
			t.Errorf("%s: %+v", name, d.Status)
		}
	}
	pods, err := shared.Client.CoreV1().Pods(readmeNamespace).List(t.Context(), metav1.ListOptions{LabelSelector: "app.kubernetes.io/part-of=etcdroll"})
	must(t, err)
	for _, pod := range pods.Items {
		for _, c := range pod.Status.ContainerStatuses {
			if c.RestartCount > 0 {
				t.Errorf("%s restarted %d times: %+v", pod.Name, c.RestartCount, c.LastTerminationState)
			}
		}
	}
	if len(pods.Items) != 3 { // two triggers and the function
		t.Errorf("%d pods of etcdroll", len(pods.Items))
	}
}

func available(d *appsv1.Deployment) bool {
	return d.Status.ObservedGeneration == d.Generation && d.Status.AvailableReplicas == *d.Spec.Replicas
}
