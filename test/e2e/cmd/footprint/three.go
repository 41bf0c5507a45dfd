package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/audit"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/lib/measure"
)

const (
	minSteps    = 40
	minRollouts = 3 // one with leadership on each index
	maxRollouts = 8
	logTimeout  = 5 * time.Second
)

// measureThreeMembers makes several rollouts of a StatefulSet with three members. Then it
// measures the answers of the function when there is nothing to do, starts of the function,
// and the memory of the trigger.
func measureThreeMembers(ctx context.Context, c *cluster.Cluster, programs product.Programs) ([]figure, error) {
	b := &measurement{cluster: c, programs: programs}
	defer b.close()
	if err := b.start(ctx); err != nil {
		return nil, err
	}
	began := time.Now()
	steps, rolls, err := b.rollOut(ctx)
	if err != nil {
		return nil, err
	}
	entries, err := audit.FinishedBetween(c.AuditLog, began, time.Now(), b.installation.FunctionUser())
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(entries, func(a, b audit.Entry) int { return a.At.Compare(b.At) }) // the log is sorted by the end of the requests
	b.observer.Stop()                                                                        // it would disturb the next measurements
	warm, peak, err := b.measureWarmAnswers(ctx)
	if err != nil {
		return nil, err
	}
	cold, err := b.measureColdStarts(ctx)
	if err != nil {
		return nil, err
	}
	trigger, err := b.measureTrigger(ctx)
	return slices.Concat(
		[]figure{sizeBelow(peakOfThree, peak, peakTarget), countUpTo(rolloutRequests, len(entries)/rolls, requestsTarget)},
		cold, stepFigures(steps, rolls), replacementPhases(steps, entries), trigger, warm, requestFigures(entries),
	), err
}

// start installs everything and creates the first StatefulSet.
func (b *measurement) start(ctx context.Context) error {
	namespace, remove, err := b.cluster.Namespace(ctx, "footprint")
	if err != nil {
		return err
	}
	b.cleanups = append(b.cleanups, remove)
	if err := b.install(ctx, namespace); err != nil {
		return err
	}
	b.etcd, b.observer, err = b.createSet(ctx, namespace, "etcd")
	return err
}

// rollOut makes rollouts until there are enough steps. The first one upgrades etcd. The
// others change a variable that etcd ignores.
func (b *measurement) rollOut(ctx context.Context) (steps []step, rolls int, err error) {
	before, err := b.readSteps()
	if err != nil {
		return nil, 0, err
	}
	for rolls = 0; rolls < minRollouts || len(steps) < minSteps; rolls++ {
		if rolls == maxRollouts {
			return nil, 0, fmt.Errorf("%d rollouts had only %d steps", rolls, len(steps))
		}
		change := etcdset.WithEnv("ROLL", fmt.Sprint(rolls))
		if rolls == 0 {
			change = etcdset.ToVersion(nextVersion)
		}
		if err := b.etcd.MoveLeader(ctx, (rolls+b.etcd.Replicas-1)%b.etcd.Replicas); err != nil {
			return nil, 0, err
		}
		oldRevision := b.observer.View().Set.UpdateRevision
		if err := b.etcd.Apply(ctx, etcdset.Template(change)); err != nil {
			return nil, 0, err
		}
		if err := b.observer.Until(ctx, rolloutTimeout, "the rollout has not converged", convergedSince(oldRevision)); err != nil {
			return nil, 0, err
		}
		all, err := b.readSteps()
		if err != nil {
			return nil, 0, err
		}
		steps = all[len(before):]
	}
	return steps, rolls, nil
}

// readSteps returns all steps until now. It waits until the function has logged all reconciliations.
func (b *measurement) readSteps() ([]step, error) {
	reconciliations, err := b.timingProxy.Reconciliations()
	if err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(logTimeout); ; time.Sleep(10 * time.Millisecond) {
		lines, err := readLoggedReconciliations(b.function.Log())
		if err != nil {
			return nil, err
		}
		if len(lines) >= len(reconciliations) || time.Now().After(deadline) {
			return matchSteps(reconciliations, lines)
		}
	}
}

// measureTrigger adds two StatefulSets and measures the memory of the trigger.
func (b *measurement) measureTrigger(ctx context.Context) ([]figure, error) {
	for _, name := range []string{"etcd-b", "etcd-c"} {
		if _, _, err := b.createSet(ctx, b.installation.Namespace, name); err != nil {
			return nil, err
		}
	}
	m, err := measure.MemoryOf(b.trigger.PID())
	return []figure{
		newFigure("trigger: memory with three StatefulSets", inMiB(m.Now)),
		newFigure("trigger: peak memory until then", inMiB(m.Peak)),
	}, err
}
