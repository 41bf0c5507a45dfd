package config

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

var fromRelease = flag.Bool("upgrade", false, "also test the upgrade from each released commit, which needs the history of this repository")

// The tags of the images. Kubernetes pulls no image that a node has, unless its tag is latest.
var releasedCommits = []string{"c3e97f3", "93d91fcb", "83a7a94b", "a277df0e", "8a63095a", "f483d313", lastUnprotected, lastReleased}

const (
	lastReleased    = "e249b329"
	lastUnprotected = "ce48ae04" // the last release whose chart has few protections by default
	presentTag      = "present"
)

// upgrade is an installation of a released commit, and who upgrades it.
type upgrade struct {
	commit  string
	values  string // of the installation
	byOwner bool   // the user has only the ClusterRole admin, in the namespace
}

// The programs and the chart of the released version replace the first pod. Then Helm upgrades etcdroll, and the
// present programs go on from the record of that step.
func TestAReleasedVersionBeginsARolloutAndThisOneFinishesIt(t *testing.T) {
	if !*fromRelease {
		t.Skip("needs the flag -upgrade")
	}
	if !shared.OnNodes() {
		t.Fatal("a test cannot load images into the nodes of this cluster")
	}
	for _, commit := range releasedCommits {
		t.Run(commit, func(t *testing.T) { upgradeDuringARollout(t, upgrade{commit: commit}) })
	}
	for name, c := range map[string]upgrade{
		"recommended":     {commit: lastUnprotected, values: "recommended=true"},
		"owner":           {commit: lastUnprotected, values: "deletePods=true,setCurrentRevision=false", byOwner: true}, // as its make install did
		"not-recommended": {commit: lastReleased, values: "recommended=false", byOwner: true},
	} {
		t.Run(c.commit+"-"+name, func(t *testing.T) { upgradeDuringARollout(t, c) })
	}
}

func upgradeDuringARollout(t *testing.T, c upgrade) {
	u, ns := newUser(t), newNamespace(t)
	defer func() {
		if t.Failed() {
			shared.SavePodLogs(u.ctx, ns)
		}
		u.tries("helm uninstall etcdroll --namespace " + ns)
	}()
	set, err := etcdset.Create(u.ctx, shared.Client, etcdset.Options{
		Namespace: ns, MoreArgs: []string{etcdset.LongElectionTimeout}, Config: map[string]any{"cooldownSeconds": 1},
	})
	must(t, err)
	releasedChart := loadBothVersions(u, c.commit) // the members start meanwhile
	helm := "helm --namespace " + ns
	if c.byOwner {
		helm = helmOfOwner(u, ns)
	}
	u.types(helm + " install etcdroll '" + releasedChart + "' --set '" + c.values + "' --set-string image.tag=" + c.commit + " --wait")
	watch, err := observer.Start(u.ctx, shared.Client, ns, set.Name)
	must(t, err)
	defer watch.Stop()
	must(t, watch.Until(u.ctx, rolloutTimeout, "the released version has not taken over", observer.View.Converged))

	endpoints, err := set.Endpoints(u.ctx)
	must(t, err)
	const writesPerSecond = 50
	writes, err := writer.Start(slices.Collect(maps.Values(endpoints)), writesPerSecond)
	must(t, err)
	defer func() {
		if err := writes.Stop(u.ctx); err != nil { // an acknowledged write is lost
			t.Error(err)
		}
	}()
	begin := watch.Mark()
	must(t, set.Edit(u.ctx, etcdset.WithEnv("RESTART", "1")))
	last := set.Replicas - 1
	must(t, watch.Until(u.ctx, rolloutTimeout, "the released version has replaced no pod", func(v observer.View) bool {
		return v.Set.UpdateRevision != v.Set.CurrentRevision && v.Pods[last].Revision == v.Set.UpdateRevision
	}))
	// The step cannot end during a long cooldown, however slow the upgrade is.
	configure(u, watch, ns, map[string]any{"cooldownSeconds": 3600})

	c.run(u, helm, ns)
	if v := watch.View(); v.Pods[0].Revision == v.Set.UpdateRevision {
		t.Fatalf("the released version has replaced all pods, so this test proves nothing: %s", v)
	}
	configure(u, watch, ns, etcdset.ShortTimeouts())
	// The trigger watches no ConfigMap. A change of the StatefulSet saves the ten seconds until its next event.
	u.types("kubectl annotate statefulset " + set.Name + " --namespace " + ns + " " + keys.AnnotationRelease + "=upgraded")
	must(t, watch.Until(u.ctx, rolloutTimeout, "the present version has not finished", observer.View.Converged))

	report, err := watch.Report(begin)
	must(t, err)
	checkOneRollout(t, report)
	stats := writes.Stats(time.Time{})
	t.Logf("%d writes, %d failed, longest pause %s", stats.Sent, stats.Failed, stats.LongestPause.Took.Round(time.Millisecond))
	if stats.Acked == 0 {
		t.Error("no write was acknowledged")
	}
}

// run upgrades the release, and waits until only the present programs run.
func (c upgrade) run(u *user, helm, ns string) {
	u.Helper()
	command := helm + " upgrade etcdroll deploy/charts/etcdroll --reset-then-reuse-values --set-string image.tag=" + presentTag + " --wait"
	if c.byOwner && c.commit == lastUnprotected {
		failsWithoutAChange(u, ns, command)
		command += " --set recommended=false"
	}
	u.types(command)
	waitOnlyPresentPods(u, ns)
	if !c.byOwner {
		eventually(u.T, "the webhook does not answer", func() bool { return reviewsEvictions(u, ns) })
	}
}

// loadBothVersions builds the images of the released and of the present version, and loads them into the nodes. It
// returns the directory of the released chart.
func loadBothVersions(u *user, releasedCommit string) string {
	u.Helper()
	dir := buildReleased(u, releasedCommit)
	present, err := product.BuildShipped(u.ctx, filepath.Join(shared.Dir, "shipped"))
	must(u.T, err)
	image := func(name, tag, program string) string { return "ghcr.io/etcdroll/" + name + ":" + tag + "=" + program }
	must(u.T, shared.NodesCommand(u.ctx, "load",
		image("trigger", releasedCommit, filepath.Join(dir, "bin", "trigger")), image("trigger", presentTag, present.Trigger),
		image("roll-fn", releasedCommit, filepath.Join(dir, "bin", "roll-fn")), image("roll-fn", presentTag, present.Function)))
	return filepath.Join(dir, "deploy", "charts", "etcdroll")
}

// buildReleased returns a directory with the source of the commit, and with its trigger and function in bin.
func buildReleased(u *user, releasedCommit string) string {
	u.Helper()
	dir := u.TempDir()
	if out, code := u.tries("git archive --output '" + dir + "/source.tar' " + releasedCommit); code != 0 {
		u.Fatalf("cannot read commit %s. In a shallow clone, run: git fetch --unshallow\n%s", releasedCommit, out)
	}
	// With the flags of BuildShipped, Go takes the dependencies from its cache.
	u.types("cd '" + dir + "'; tar -xf source.tar; " +
		"CGO_ENABLED=0 go build -trimpath -tags=grpcnotrace -buildvcs=false -ldflags '-s -w' -o bin/ ./cmd/trigger ./cmd/roll-fn")
	return dir
}

// configure replaces the config.yaml of the observed StatefulSet.
func configure(u *user, watch *observer.Observer, ns string, config map[string]any) {
	u.Helper()
	text, err := yaml.Marshal(config)
	must(u.T, err)
	_, err = shared.Client.CoreV1().ConfigMaps(ns).Update(u.ctx, &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Name: watch.Set().Annotations[keys.AnnotationConfig]},
		Data:       map[string]string{settings.ConfigKey: string(text)},
	}, metav1.UpdateOptions{})
	must(u.T, err)
}

// waitOnlyPresentPods is needed because Helm does not wait for the end of the old pods.
func waitOnlyPresentPods(u *user, ns string) {
	u.Helper()
	eventually(u.T, "pods of the released version still run", func() bool {
		pods, err := shared.Client.CoreV1().Pods(ns).List(u.ctx, metav1.ListOptions{LabelSelector: "app.kubernetes.io/part-of=etcdroll"})
		must(u.T, err)
		return len(pods.Items) > 0 && !slices.ContainsFunc(pods.Items, func(pod corev1.Pod) bool {
			return !strings.HasSuffix(pod.Spec.Containers[0].Image, ":"+presentTag)
		})
	})
}

// checkOneRollout checks that each pod was replaced once and safely, and that the history has all of them in one rollout.
func checkOneRollout(t *testing.T, report observer.Report) {
	t.Helper()
	for _, problem := range report.Problems() {
		t.Error(problem)
	}
	state := stored.Read(report.Final.Set.Annotations)
	history, err := state.Record.History, state.HistoryErr
	must(t, err)
	if len(history) == 0 {
		t.Fatal("the history is empty")
	}
	rollout := history[len(history)-1]
	if rollout.UnplannedElections != 0 {
		t.Errorf("etcdroll reports %d unplanned elections", rollout.UnplannedElections)
	}
	for i := range report.Final.Set.Replicas {
		if report.Deletions[i] != 1 {
			t.Errorf("pod %d was replaced %d times, want once", i, report.Deletions[i])
		}
		if rollout.Pods[i].Began.IsZero() {
			t.Errorf("the last rollout in the history lacks pod %d: %+v", i, rollout)
		}
	}
}

// downloadReleasedModules gets the libraries of each released commit, because buildReleased runs without internet access.
func downloadReleasedModules(ctx context.Context) {
	const script = `dir=$(mktemp -d); trap 'rm -r "$dir"' EXIT; git -C ../.. archive "$1" go.mod go.sum | tar -xC "$dir"; go mod download -C "$dir"`
	for _, commit := range releasedCommits {
		if out, err := exec.CommandContext(ctx, "sh", "-ec", script, "sh", commit).CombinedOutput(); err != nil {
			fmt.Fprintf(os.Stderr, "cannot download the modules of %s: %v\n%s", commit, err, out)
		}
	}
}
