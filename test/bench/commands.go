package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/knative/ingress"
	"github.com/etcdroll/etcdroll/test/knative/install"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
	"github.com/etcdroll/etcdroll/test/scale/fleet"
)

// This file times what users call. One etcd is real, and its rollout is paused, so that the commands judge a new template.
// The other StatefulSets have pods that exist only in the API server.

const (
	timedSet  = "timed"
	fleetSize = 200
)

// setting is a situation in which the calls are timed. Each builds on the one before.
type setting struct {
	name  string
	reach func(context.Context, *upgrade.Cluster) error
	time  func(context.Context, *upgrade.Cluster) (timings, error)
}

func (b *bench) settings() []setting {
	asItIs := func(context.Context, *upgrade.Cluster) error { return nil }
	grow := func(ctx context.Context, c *upgrade.Cluster) error { return c.Fill(ctx, 1000) }
	return []setting{
		{"one StatefulSet, 1 MB", asItIs, b.timeAll},
		{"one StatefulSet, 1 GB", grow, b.timeAll},
		{"Knative without a pod, 1 GB", b.useKnative, b.timeFromZero},
		{fmt.Sprint(fleetSize, " StatefulSets, 1 GB"), b.addFleet, b.timeAll}, // last, because it freezes the controllers
	}
}

func (b *bench) measureCommands(ctx context.Context) error {
	if err := b.prepare(ctx); err != nil {
		return err
	}
	c, err := b.createTimedSet(ctx)
	if err != nil {
		return err
	}
	if err := errors.Join(b.hidePods(ctx), b.beginPausedRollout(ctx, c)); err != nil {
		return err
	}
	var made timings
	for _, s := range b.settings() {
		list, err := timeIn(ctx, s, c)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		for _, t := range list {
			t.Setting, t.Machine = s.name, b.machine
			fmt.Printf("%s, %s: %v s\n", t.Setting, t.Call, t.Took)
			made = append(made, t)
		}
	}
	return made.publish(b.docs)
}

func (b *bench) createTimedSet(ctx context.Context) (*upgrade.Cluster, error) {
	return upgrade.Create(ctx, upgrade.Options{
		Client: b.Client, DNSCache: dnscache.Current(), Namespace: namespace, Name: timedSet,
		Method: installed, Version: etcdVersion, Megabytes: 1,
		Modify: etcdset.Template(etcdset.WithFlag(fmt.Sprint("--listen-client-urls=http://0.0.0.0:", etcdset.ClientPort))), // for port-forwards
	})
}

func (b *bench) beginPausedRollout(ctx context.Context, c *upgrade.Cluster) error {
	if err := c.WaitUntilAtRest(ctx); err != nil {
		return err
	}
	if _, err := b.timeShell(ctx, "kubectl-etcdroll pause"+ofTimedSet+" && kubectl set env statefulset"+ofTimedSet+" RUN=1"); err != nil {
		return err
	}
	return c.Observer.Until(ctx, time.Minute, "there is no new revision", func(v observer.View) bool { return !v.AllUpdated() })
}

// timeIn first waits for the cool-down of the member that the setting before has evicted.
func timeIn(ctx context.Context, s setting, c *upgrade.Cluster) (timings, error) {
	if err := c.Observer.Until(ctx, 3*time.Minute, "a member is down", observer.View.AllUp); err != nil {
		return nil, err
	}
	time.Sleep(time.Duration(installed.Cooldown+1)*time.Second - c.Observer.ReadyFor()[0])
	if err := s.reach(ctx, c); err != nil {
		return nil, err
	}
	return s.time(ctx, c)
}

func (b *bench) useKnative(ctx context.Context, _ *upgrade.Cluster) error {
	if err := install.Serving.Install(ctx, b.Cluster); err != nil {
		return err
	}
	if _, err := ingress.Start(b.Config); err != nil {
		return err
	}
	if err := b.installChart(ctx, "--set=mode=knative"); err != nil {
		return err
	}
	_, err := b.Kubectl(ctx, nil, "wait", "services.serving.knative.dev/etcdroll-roll-fn", "--for=condition=Ready", "--timeout=3m", "-n", namespace)
	return err
}

// addFleet returns to the default installation, whose function needs no controller to start.
func (b *bench) addFleet(ctx context.Context, _ *upgrade.Cluster) error {
	removeKnative := "kubectl delete services.serving.knative.dev etcdroll-roll-fn --cascade=foreground -n " + namespace +
		" && kubectl scale deployments --all --replicas=0 -n knative-serving && kubectl delete pods --all --grace-period=1 -n knative-serving"
	if out, err := b.Shell(ctx, removeKnative); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	if err := b.installChart(ctx, "--reset-values"); err != nil {
		return err
	}
	return b.fillFleet(ctx)
}

// fillFleet freezes the controllers, and adds the StatefulSets that exist only in the API server.
func (b *bench) fillFleet(ctx context.Context) error {
	others, err := fleet.Beside(ctx, b.Cluster, namespace)
	if err != nil {
		return err
	}
	return others.FillInFull(ctx, fleetSize-1)
}
