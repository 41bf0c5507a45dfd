package kubectl

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	dynamicfake "k8s.io/client-go/dynamic/fake"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// noon is the time in the test cluster.
var noon = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

// testCluster is a cluster in memory with members that answer. It also has the input and
// output of the commands.
type testCluster struct {
	client  *fake.Clientset
	knative *dynamicfake.FakeDynamicClient
	evict   func(context.Context, *corev1.Pod, bool) ([]string, error)
	members []snapshot.Member // by index
	alarms  []snapshot.Alarm
	asking  sync.Mutex
	askedAs []etcd.Credentials
	in      bytes.Buffer
	out     bytes.Buffer
	errOut  bytes.Buffer
}

// newTestCluster returns a cluster with a healthy etcd of three members. The member at
// index 2 leads.
func newTestCluster(objects ...runtime.Object) *testCluster {
	c := &testCluster{client: fake.NewClientset(objects...), knative: dynamicfake.NewSimpleDynamicClient(runtime.NewScheme())}
	c.evict = func(_ context.Context, pod *corev1.Pod, dryRun bool) ([]string, error) {
		if !dryRun {
			panic("a command has evicted " + pod.Name)
		}
		return []string{keys.EvictionNotGuarded}, nil
	}
	for i := range 3 {
		c.members = append(c.members, snapshot.Member{
			Reached: true, ID: memberID(i), Cluster: 77, Leader: memberID(2), Term: 5, Version: "3.6.16", Read: snapshot.Yes, Peers: peers(3),
			First: snapshot.Sample{Applied: 100, Revision: 90}, Last: snapshot.Sample{Applied: 100, Revision: 90}, DBSize: 1 << 20, Quota: 2 << 30,
		})
	}
	return c
}

func memberID(i int) snapshot.ID { return snapshot.ID(0xa0 + i) }

func peers(n int) []snapshot.Peer {
	var list []snapshot.Peer
	for i := range n {
		list = append(list, snapshot.Peer{ID: memberID(i), Name: fmt.Sprintf("etcd-%d", i)})
	}
	return list
}

// cli returns the program, which connects to this cluster and not to a real one.
func (c *testCluster) cli() *plugin.CLI {
	cli := plugin.New(genericiooptions.IOStreams{In: &c.in, Out: &c.out, ErrOut: &c.errOut})
	cli.Getenv = func(string) string { return "" }
	cli.Connect = func() (*plugin.Cluster, error) {
		return &plugin.Cluster{
			Namespace: "db", Flags: cli.ClusterFlags(), Client: c.client, Dynamic: c.knative, Evict: c.evict, API: testAPI{testCluster: c}, Clock: func() time.Time { return noon },
			Members: func(snapshot.Limits) members.API { return testMembers{c} },
		}, nil
	}
	return cli
}

// run runs a command and returns the exit code and the error.
func (c *testCluster) run(t *testing.T, args ...string) (int, string) {
	t.Helper()
	return runCLI(t.Context(), c.cli(), args...)
}

func runCLI(ctx context.Context, cli *plugin.CLI, args ...string) (int, string) {
	root := rootCommand(cli, "v1")
	root.SetArgs(args)
	command, err := root.ExecuteContextC(ctx)
	if err == nil {
		return plugin.ExitDone, ""
	}
	return exitCode(command, err), plugin.ErrorText(err)
}

// whenWatched makes a change as soon as the command watches the StatefulSets.
func (c *testCluster) whenWatched(change func()) {
	var once sync.Once // the command may watch again
	c.client.PrependWatchReactor("statefulsets", func(action clienttesting.Action) (bool, watch.Interface, error) {
		w, err := c.client.Tracker().Watch(action.GetResource(), action.GetNamespace())
		once.Do(func() { go change() })
		return true, w, err
	})
}

func (c *testCluster) updateStatefulSet(t *testing.T, set *appsv1.StatefulSet) {
	t.Helper()
	if _, err := c.client.AppsV1().StatefulSets("db").Update(t.Context(), set, metav1.UpdateOptions{}); err != nil {
		t.Error(err)
	}
}

// getStatefulSet reads the StatefulSet etcd.
func (c *testCluster) getStatefulSet(t *testing.T) *appsv1.StatefulSet {
	t.Helper()
	set, err := c.client.AppsV1().StatefulSets("db").Get(t.Context(), "etcd", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return set
}

// testMembers answers as the members of etcd in the test cluster.
type testMembers struct{ *testCluster }

// Probe returns the state of the members, and records with which user they were asked.
func (m testMembers) Probe(_ context.Context, endpoints []etcd.Endpoint, who etcd.Credentials) etcd.Reading {
	m.asking.Lock()
	defer m.asking.Unlock()
	m.askedAs = append(m.askedAs, who)
	r := etcd.Reading{Members: m.members[:min(len(endpoints), len(m.members))], Commit: 100, Auth: snapshot.No}
	if slices.ContainsFunc(r.Members, func(m snapshot.Member) bool { return m.Reached }) {
		r.AlarmsRead, r.Alarms = snapshot.Yes, slices.Clone(m.alarms)
	}
	return r
}

func (testMembers) MoveLeader(context.Context, etcd.Endpoint, etcd.Credentials, snapshot.ID) error {
	panic("a command moved the leader")
}

func (testMembers) Leads(context.Context, etcd.Endpoint, etcd.Credentials) snapshot.Answer {
	return snapshot.Unknown
}

// testAPI reads from the test cluster as roll-fn does.
type testAPI struct {
	observe.API // nil, so methods that are missing below panic
	*testCluster
}

func (a testAPI) GetStatefulSet(ctx context.Context, namespace, name string) (*appsv1.StatefulSet, time.Time, error) {
	set, err := a.client.AppsV1().StatefulSets(namespace).Get(ctx, name, metav1.GetOptions{})
	return set, noon, err
}

func (a testAPI) Pod(ctx context.Context, namespace, name string) (*corev1.Pod, error) {
	return a.client.CoreV1().Pods(namespace).Get(ctx, name, metav1.GetOptions{})
}

func (a testAPI) ConfigMap(ctx context.Context, namespace, name string) (*corev1.ConfigMap, error) {
	return a.client.CoreV1().ConfigMaps(namespace).Get(ctx, name, metav1.GetOptions{})
}

func (a testAPI) Secret(ctx context.Context, namespace, name string) (*corev1.Secret, error) {
	return a.client.CoreV1().Secrets(namespace).Get(ctx, name, metav1.GetOptions{})
}

func (a testAPI) Claim(ctx context.Context, namespace, name string) (*corev1.PersistentVolumeClaim, error) {
	return a.client.CoreV1().PersistentVolumeClaims(namespace).Get(ctx, name, metav1.GetOptions{})
}

func (a testAPI) Budgets(ctx context.Context, namespace string) ([]policyv1.PodDisruptionBudget, error) {
	list, err := a.client.PolicyV1().PodDisruptionBudgets(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	return list.Items, nil
}

func (testAPI) ServiceAccount(_ context.Context, _, name string) (*corev1.ServiceAccount, error) {
	return nil, apierrors.NewForbidden(corev1.Resource("serviceaccounts"), name, errors.New("no permission"))
}

func (testAPI) Events(context.Context, string, string) ([]corev1.Event, error) { return nil, nil }

func (testAPI) MayDeletePods(context.Context, string) (bool, error) { return false, nil }

// notWide is the output without the option -o wide.
const notWide = false

// wantOutput compares the text with testdata/NAME.golden.
func wantOutput(t *testing.T, name, got string) {
	t.Helper()
	file := filepath.Join("testdata", name+".golden")
	if golden.Updating() {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatalf("%v; run with UPDATE_GOLDEN=1 to write it", err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", file, diff)
	}
}
