package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

// slowEtcd is the image of a node upgrade, in which a member needs 45 s to start.
const slowEtcd = "bench.example/slow/etcd:v" + etcdVersion

// maxLastEviction is the time after which EKS gives up a drain.
const maxLastEviction = 5 * time.Minute

// drainRows have each probe with a budget alone, and then with the default installation beside that budget. Only the
// first scenario is also tried without a probe.
func drainRows(s scenario) (rows []row) {
	for _, probe := range []upgrade.Probe{upgrade.NoProbe, upgrade.Readyz} {
		if probe == upgrade.Readyz || s == (scenario{nodeUpgrade, dnscache.CoreDNS}) {
			rows = append(rows, row{s, upgrade.Method{Budget: true, Probe: probe}},
				row{s, upgrade.Method{Etcdroll: true, Defaults: true, Cooldown: installed.Cooldown, Budget: true, Probe: probe}})
		}
	}
	return rows
}

// prepareDrains adds a node for each member, and gives all nodes the slow image.
func (b *bench) prepareDrains(ctx context.Context) error {
	for b.nodes.Load() < 2*upgrade.Members {
		name, err := b.startNode(ctx)
		if err != nil {
			return err
		}
		if _, err := b.Kubectl(ctx, nil, "wait", "node/"+name, "--for=create", "--timeout=2m"); err != nil {
			return err
		}
	}
	if _, err := b.Kubectl(ctx, nil, "wait", "nodes", "--all", "--for=condition=Ready", "--timeout=2m"); err != nil {
		return err
	}
	etcd, err := cluster.BuildProgram(ctx, "etcd-v"+etcdVersion)
	if err != nil {
		return err
	}
	slowStart := filepath.Join(b.Dir, "slowstart")
	build := exec.CommandContext(ctx, "go", "build", "-o", slowStart, "github.com/etcdroll/etcdroll/test/bench/slowstart")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return b.LoadImage(ctx, slowEtcd, "etcd:"+slowStart, "real-etcd:"+etcd)
}

// drainAtOnce also evicts the pods of etcdroll, if they run there.
func (b *bench) drainAtOnce(ctx context.Context, nodes []string, drain func(ctx context.Context, node string) error) error {
	if _, err := b.Kubectl(ctx, nil, append([]string{"cordon"}, nodes...)...); err != nil {
		return err
	}
	drainErr := atOnce(nodes, func(node string) error { return drain(ctx, node) })
	_, err := b.Kubectl(context.WithoutCancel(ctx), nil, append([]string{"uncordon"}, nodes...)...)
	return errors.Join(drainErr, err)
}

func atOnce[T any](list []T, do func(T) error) error {
	errs := make([]error, len(list))
	var all sync.WaitGroup
	for i, item := range list {
		all.Go(func() { errs[i] = do(item) })
	}
	all.Wait()
	return errors.Join(errs...)
}

func (b *bench) measureDrain(ctx context.Context, c *upgrade.Cluster, d day, r upgrade.Rollout) (upgrade.Result, error) {
	paused := pausingDrainer{client: b.Client}
	drain := paused.drain
	if d == nodeUpgrade { // kubectl asks for each pod by its name, every 5 seconds
		drain = func(ctx context.Context, node string) error {
			_, err := b.Kubectl(ctx, nil, "drain", node, "--ignore-daemonsets", "--delete-emptydir-data")
			return err
		}
	}
	r.Drain = func(ctx context.Context, nodes []string) error { return b.drainAtOnce(ctx, nodes, drain) }
	m, err := c.Measure(ctx, r)
	m.Rounds = paused.rounds
	return m, err
}

// pausingDrainer asks again a minute after a refusal, as EKS reportedly does.
type pausingDrainer struct {
	client kubernetes.Interface

	mu     sync.Mutex
	rounds int // the most requests for one pod
}

func (d *pausingDrainer) drain(ctx context.Context, node string) error {
	pods, err := d.client.CoreV1().Pods("").List(ctx, metav1.ListOptions{FieldSelector: "spec.nodeName=" + node})
	if err != nil {
		return err
	}
	return atOnce(pods.Items, func(pod corev1.Pod) error {
		if owner := metav1.GetControllerOf(&pod); owner == nil || owner.Kind == "DaemonSet" {
			return nil
		}
		for round := 1; ; round++ {
			err := d.client.PolicyV1().RESTClient().Post().AbsPath("/api/v1").Namespace(pod.Namespace).Resource("pods").Name(pod.Name).
				SubResource("eviction").Body(&policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, Name: pod.Name}}).
				MaxRetries(0).Do(ctx).Error() // client-go itself would repeat a refusal that has Retry-After
			if !apierrors.IsTooManyRequests(err) {
				d.mu.Lock()
				defer d.mu.Unlock()
				d.rounds = max(d.rounds, round)
				return err
			}
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(time.Minute):
			}
		}
	})
}
