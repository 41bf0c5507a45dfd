package main

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/test/e2e/access"
	"github.com/etcdroll/etcdroll/test/e2e/audit"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/lib/measure"
)

// measureNineMembers upgrades a StatefulSet with nine members and TLS to the next minor
// version. This is the largest size that etcdroll supports. The function makes no other
// rollout, so its memory use is that of this one.
func measureNineMembers(ctx context.Context, c *cluster.Cluster, programs product.Programs) ([]figure, error) {
	b := &measurement{cluster: c, programs: programs}
	defer b.close()
	if err := b.startNine(ctx); err != nil {
		return nil, err
	}
	return b.rollOutNine(ctx)
}

// startNine installs everything and makes the last member the leader.
func (b *measurement) startNine(ctx context.Context) error {
	namespace, remove, err := b.cluster.Namespace(ctx, "footprint-nine")
	if err != nil {
		return err
	}
	b.cleanups = append(b.cleanups, remove)
	b.etcd, err = b.createTLSSet(ctx, etcdset.Options{Namespace: namespace, Name: "etcd", Replicas: 9, TLSSecret: "etcd-tls", Config: etcdset.ShortTimeouts()})
	if err != nil {
		return err
	}
	if err := b.install(ctx, namespace, b.etcd.TLSSecret); err != nil {
		return err
	}
	if err := b.observer.Until(ctx, startTimeout, "etcdroll has not marked the new StatefulSet as converged", observer.View.Converged); err != nil {
		return err
	}
	return b.etcd.MoveLeader(ctx, 8)
}

// createTLSSet creates the StatefulSet, whose members require client certificates, and
// observes it.
func (b *measurement) createTLSSet(ctx context.Context, o etcdset.Options) (*etcdset.Set, error) {
	authority, err := access.NewAuthority("footprint CA")
	if err != nil {
		return nil, err
	}
	pair, err := authority.Issue(o.Name, o.HostNames()...)
	if err != nil {
		return nil, err
	}
	if o.Access.TLS, err = authority.ClientConfig(pair, o.HostNames()[0]); err != nil {
		return nil, err
	}
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: o.Namespace, Name: o.TLSSecret},
		Data: map[string][]byte{"ca.crt": authority.PEM, "tls.crt": pair.Cert, "tls.key": pair.Key}}
	if _, err := b.cluster.Client.CoreV1().Secrets(o.Namespace).Create(ctx, secret, metav1.CreateOptions{}); err != nil {
		return nil, err
	}
	set, err := etcdset.Create(ctx, b.cluster.Client, o)
	if err != nil {
		return nil, err
	}
	if b.observer, err = observer.StartWith(ctx, b.cluster.Client, o.Namespace, o.Name, o.Access); err != nil {
		return nil, err
	}
	b.cleanups = append(b.cleanups, b.observer.Stop)
	return set, nil
}

func (b *measurement) rollOutNine(ctx context.Context) ([]figure, error) {
	began, mark := time.Now(), b.observer.Mark()
	before, err := measure.ProcessorTime(b.function.PID())
	if err != nil {
		return nil, err
	}
	oldRevision := b.observer.View().Set.UpdateRevision
	if err := b.etcd.Apply(ctx, etcdset.Template(etcdset.ToVersion(nextVersion))); err != nil {
		return nil, err
	}
	if err := b.observer.Until(ctx, rolloutTimeout, "the rollout of nine members has not converged", convergedSince(oldRevision)); err != nil {
		return nil, err
	}
	after, err := measure.ProcessorTime(b.function.PID())
	if err != nil {
		return nil, err
	}
	peak, err := measure.MemoryOf(b.function.PID())
	if err != nil {
		return nil, err
	}
	report, err := b.observer.Report(mark)
	if err != nil {
		return nil, err
	}
	entries, err := audit.FinishedBetween(b.cluster.AuditLog, began, time.Now(), b.installation.FunctionUser())
	reads, _ := requestsByRead(entries)
	return append(figuresOfNine(peak.Peak, after-before, len(reads), report),
		newFigure("nine members with TLS: memory that holds pages of the program's file", inMiB(peak.Files))), err
}

func figuresOfNine(peak int64, used time.Duration, reads int, r observer.Report) []figure {
	return []figure{
		sizeBelow(peakOfNine, peak, peakTarget),
		countOf("nine members with TLS: leader moves", r.Planned, 2),
		countOf("nine members with TLS: unplanned elections", r.Unplanned, 0),
		countOf("nine members with TLS: most members down at the same time", r.MaxMembersDown, 1),
		newFigure("nine members with TLS: times that the function read the StatefulSet and then made a step", fmt.Sprintf("%d of %d in %s", r.Steps, reads, r.To.Sub(r.From).Round(time.Second))),
		newFigure(processorOfNine, inWholeMillis(used)),
		newFigure("nine members with TLS: CPU time for each time that the function read the StatefulSet", inMillis(used/time.Duration(max(1, reads)))),
		newFigure("nine members with TLS: CPU time for each step", inMillis(used/time.Duration(max(1, r.Steps)))),
	}
}
