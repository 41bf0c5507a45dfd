package kubectl

import (
	"bytes"
	"context"
	"encoding/json"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/render"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func TestStatusShowsTheMembers(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(changeTemplate), oldRevision)...)
	if code, text := cluster.run(t, "status", "etcd", "-o", "json"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	var s render.Status
	if err := json.Unmarshal(cluster.out.Bytes(), &s); err != nil {
		t.Fatal(err)
	}
	if len(s.Members) != 3 || s.Members[2].Role != "leader" || s.Members[0].Revision != "old" || s.Members[0].Lag == nil {
		t.Errorf("members %+v", s.Members)
	}
	// etcd-2 leads, and its pod is replaced first. The next leader must move as well when its own pod is replaced.
	if s.MovesToCome == nil || *s.MovesToCome != 2 {
		t.Errorf("leader moves to come %v, want 2", s.MovesToCome)
	}
}

func TestStatusSeesTheSettingsInAConfigMap(t *testing.T) {
	set := newStatefulSet(changeTemplate)
	set.Annotations[keys.AnnotationPhase] = "Blocked"
	container := &set.Spec.Template.Spec.Containers[0]
	container.Args = nil
	container.EnvFrom = []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "settings"}}}}
	settings := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "settings"},
		Data: map[string]string{"ETCD_DATA_DIR": "/tmp/data", "ETCD_LISTEN_CLIENT_URLS": "http://0.0.0.0:2379"}}
	cluster := newTestCluster(append(withPods(set, oldRevision), settings)...)
	cluster.run(t, "status", "etcd", "-o", "json")
	if out := cluster.out.String(); !golden.Matches(t, "", out) {
		t.Errorf("status does not give the true reason:\n%s", out)
	}
}

func TestStatusWithoutTheRightToReadSecrets(t *testing.T) {
	set := newStatefulSet(markConverged, withConfigMap)
	cluster := newTestCluster(append(withPods(set, oldRevision), configMap("auth: {secretName: root}\n"))...)
	cluster.client.PrependReactor("get", "secrets", func(clienttesting.Action) (bool, runtime.Object, error) {
		return true, nil, apierrors.NewForbidden(corev1.Resource("secrets"), "root", nil)
	})
	if code, text := cluster.run(t, "status", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	if !golden.Matches(t, "", cluster.out.String()) {
		t.Error(cluster.out.String())
	}
}

// The person who runs the command may read every Secret. A ConfigMap that another
// person wrote must not make the command send a foreign password to the members.
func TestStatusUsesOnlySecretsOfTheStatefulSet(t *testing.T) {
	runWithSecretOf := func(owner string) (askedAs []etcd.Credentials, out string) {
		set := newStatefulSet(markConverged, withConfigMap)
		secret := &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "root", Annotations: map[string]string{keys.AnnotationStatefulSet: owner}},
			Data:       map[string][]byte{"username": []byte("ops"), "password": []byte("x")},
		}
		cluster := newTestCluster(append(withPods(set, oldRevision), configMap("auth: {secretName: root}\n"), secret)...)
		if code, text := cluster.run(t, "status", "etcd"); code != plugin.ExitDone {
			t.Fatal(text)
		}
		return cluster.askedAs, strings.Join(strings.Fields(cluster.out.String()), " ")
	}
	if askedAs, out := runWithSecretOf("another"); len(askedAs) > 0 || !golden.Matches(t, "", out) {
		t.Errorf("the Secret of another StatefulSet: asked as %v\n%s", askedAs, out)
	}
	if askedAs, out := runWithSecretOf("etcd"); len(askedAs) != 1 || askedAs[0] != (etcd.Credentials{User: "ops", Password: "x"}) {
		t.Errorf("the Secret of the StatefulSet: asked as %v\n%s", askedAs, out)
	}
}

func TestStatusOfAnUnknownStatefulSet(t *testing.T) {
	for _, args := range [][]string{{"status", "other"}, {"status", "other", "-w"}} {
		if _, text := newTestCluster().run(t, args...); !golden.Matches(t, strings.Join(args, " "), text) {
			t.Errorf("%v: %s", args, text)
		}
	}
	if _, text := newTestCluster().run(t, "status", "etcd", "-A"); !golden.Matches(t, "a name and -A", text) {
		t.Error(text)
	}
}

func TestAnInterruptedListHasNoEmptyRow(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(), oldRevision)...)
	ctx, interrupt := context.WithCancel(t.Context())
	cluster.client.PrependReactor("list", "statefulsets", func(clienttesting.Action) (bool, runtime.Object, error) {
		interrupt()
		return false, nil, nil
	})
	defer interrupt()
	if _, failure := runCLI(ctx, cluster.cli(), "status"); !strings.Contains(cluster.out.String(), "\netcd ") {
		t.Error(cluster.out.String(), failure)
	}
}

// testLiveSet reads the StatefulSet etcd as `status -w` does.
func testLiveSet(t *testing.T, c *testCluster) *evidence.LiveSet {
	t.Helper()
	cluster, err := c.cli().Connect()
	if err != nil {
		t.Fatal(err)
	}
	live, err := evidence.NewLiveSet(t.Context(), cluster, "etcd")
	if err != nil {
		t.Fatal(err)
	}
	return live
}

func TestANewPodDoesNotGetTheAnswerOfTheOldPod(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(), oldRevision)...)
	live := testLiveSet(t, cluster)
	live.Answer = evidence.AskMembers(t.Context(), live.Cluster, "etcd")
	if got := render.Of(live.Cluster, live.Situation()).JSON().Members[2].Role; got != "leader" {
		t.Fatalf("role %q", got)
	}
	live.Pods["etcd-2"] = newPod(2, oldRevision, func(p *corev1.Pod) { p.UID = "another" })
	if got := render.Of(live.Cluster, live.Situation()).JSON().Members[2].Role; got == "leader" {
		t.Error("the new pod has the role of the old one")
	}
}

// `status -w` asks the members every second. It looks up their addresses again only if ConnectionKey returns
// another text.
func TestTheConnectionKeyChangesWhenAPodEnds(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(), oldRevision)...)
	live := testLiveSet(t, cluster)
	before := live.ConnectionKey()
	live.Pods["etcd-2"].Labels["unrelated"] = "change"
	if live.ConnectionKey() != before {
		t.Error("a change of a label counts as a new address")
	}
	live.Pods["etcd-2"].Status.Phase = corev1.PodFailed
	if live.ConnectionKey() == before {
		t.Error("the address of a pod that has ended is still used")
	}
}

// liveOutput is an output that a test can read while the command writes to it.
type liveOutput struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (o *liveOutput) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(p)
}

// waitFor waits for a text that matches the pattern, and compares it with the one recorded under the key.
func (o *liveOutput) waitFor(t *testing.T, within time.Duration, key, pattern string) {
	t.Helper()
	want := regexp.MustCompile(pattern)
	for deadline := time.Now().Add(within); ; time.Sleep(2 * time.Millisecond) {
		o.mu.Lock()
		text := o.text.String()
		o.mu.Unlock()
		if found := want.FindString(text); found != "" {
			if !golden.Matches(t, key, found) {
				t.Errorf("%s: %q", key, found)
			}
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%q was not shown within %s:\n%s", want, within, text)
		}
	}
}

// The command watches only the StatefulSet, and reads its pods again after each change. So it needs one watch,
// which costs the API server little.
func TestWatchShowsAChangeWithinASecond(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
	cli, out := cluster.cli(), &liveOutput{}
	cli.Out = out
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan string, 1)
	go func() {
		_, text := runCLI(ctx, cli, "status", "etcd", "-w")
		ended <- text
	}()
	out.waitFor(t, 5*time.Second, "StatefulSet", `db/etcd: Converged\b.*\b3\b.*\b3\b.*`)
	out.waitFor(t, 5*time.Second, "old pod", `etcd-2: .*\bcurrent\b.*\byes\b.*\bleader\b`)

	if err := cluster.client.Tracker().Update(podsResource, newPod(2, newRevision, func(p *corev1.Pod) {
		p.UID = "new"
		p.Status.Conditions[0].Status = corev1.ConditionFalse
	}), "db"); err != nil {
		t.Fatal(err)
	}
	cluster.updateStatefulSet(t, newStatefulSet(changeTemplate))
	out.waitFor(t, time.Second, "new pod", `etcd-2: .*\bnew\b.*\bno\b`)
	stop()
	if text := <-ended; text != "" {
		t.Error(text)
	}
	watches := 0
	for _, action := range cluster.client.Actions() {
		if action.GetVerb() == "watch" {
			watches++
		}
	}
	if watches != 1 {
		t.Errorf("%d watches", watches)
	}
}

var podsResource = corev1.SchemeGroupVersion.WithResource("pods")

func TestStatusListsManagedStatefulSets(t *testing.T) {
	other := newStatefulSet(markHalted)
	other.Name = "etcd-b"
	notManaged := newStatefulSet(func(s *appsv1.StatefulSet) { s.Name, s.Labels = "foreign", nil })
	cluster := newTestCluster(newStatefulSet(markConverged), other, notManaged)
	if code, text := cluster.run(t, "status", "-A"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	out := cluster.out.String()
	const lines = 3 // the titles and two StatefulSets
	if strings.Count(out, "\n") != lines || !strings.Contains(out, "PodBroken") || strings.Contains(out, "foreign") {
		t.Errorf("%s", out)
	}
}
