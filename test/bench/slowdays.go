package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

const (
	pullTakes      = 30 * time.Second
	nodeTakes      = 60 * time.Second
	slowDayTimeout = 10 * time.Minute
)

// prepareSlowDays puts the nodes into the first pool, and starts an empty registry. The caller closes it.
func (b *bench) prepareSlowDays(ctx context.Context) (*http.Server, error) {
	nodes, err := b.Client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	for _, node := range nodes.Items {
		if err := joinPool(ctx, b.Client, node.Name, firstPool); err != nil {
			return nil, err
		}
		b.nodes.Add(1)
	}
	listener, err := b.ListenAsRegistry(ctx)
	if err != nil {
		return nil, err
	}
	b.registry = http.NewServeMux()
	server := &http.Server{Handler: b.registry, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // if it ends early, the pulls fail
	return server, nil
}

// place gives each member a node of its own on a slow day, as in production. Otherwise one pull or one new node
// could serve all three.
func (d day) place(s *appsv1.StatefulSet) {
	if !d.slow() {
		return
	}
	selectPool(firstPool)(&s.Spec.Template)
	s.Spec.Template.Spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{
			{LabelSelector: s.Spec.Selector, TopologyKey: corev1.LabelHostname}}}}
}

func selectPool(pool string) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) { t.Spec.NodeSelector = map[string]string{poolLabel: pool} }
}

// measureRollout makes the rollout. On a slow day, the change is an image or a pool that only this StatefulSet uses,
// so that no method profits from the other's run.
func (b *bench) measureRollout(ctx context.Context, c *upgrade.Cluster, d day, r upgrade.Rollout) (upgrade.Result, error) {
	switch d {
	case slowPull:
		return b.measureSlowPull(ctx, c, r)
	case lateNode:
		return b.measureLateNodes(ctx, c, r)
	case nodeUpgrade, pausedDrain:
		return b.measureDrain(ctx, c, d, r)
	case leaderMoves:
		return c.MeasureLeaderMoves(ctx, movesInRow, r.WritesPerSecond)
	case healthyUpgrade, muchData:
		r.Change, r.Timeout = etcdset.ToVersion(nextVersion), slowDayTimeout
		return c.Measure(ctx, r)
	default:
		return c.Measure(ctx, r)
	}
}

func (b *bench) measureSlowPull(ctx context.Context, c *upgrade.Cluster, r upgrade.Rollout) (m upgrade.Result, err error) {
	program, err := cluster.BuildProgram(ctx, "etcd-v"+etcdVersion)
	if err != nil {
		return m, err
	}
	etcd, err := os.ReadFile(program)
	if err != nil {
		return m, err
	}
	image, err := newSlowImage(c.Name, etcd, pullTakes)
	if err != nil {
		return m, fmt.Errorf("make the image: %w", err)
	}
	image.publish(b.registry)
	r.Change, r.Timeout = etcdset.ToImage(image.reference()), slowDayTimeout
	if m, err = c.Measure(ctx, r); err != nil {
		return m, err
	}
	return m, image.checkPulls(upgrade.Members)
}

func (b *bench) measureLateNodes(ctx context.Context, c *upgrade.Cluster, r upgrade.Rollout) (upgrade.Result, error) {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	scaler := autoscaler{client: b.Client, pool: c.Name, delay: nodeTakes, poll: 500 * time.Millisecond, startNode: b.startNode}
	go func() { stop(scaler.run(ctx)) }() // its error ends the measurement
	r.Change, r.Timeout = selectPool(c.Name), slowDayTimeout
	return c.Measure(ctx, r)
}
