package install

import (
	"context"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// This file finds the faults of etcdroll that the function cannot report. What the user may not read gives no finding.

// CodeNotRunning is the code of the finding of Stopped.
const CodeNotRunning snapshot.Code = "NotRunning"

// obstacleTimeout keeps a slow API server, or a webhook that hangs, from holding back the state of the members.
const obstacleTimeout = 3 * time.Second

// Need says how much a StatefulSet depends on etcdroll now.
type Need int

const (
	// Idle has no rollout and no drain.
	Idle Need = iota
	// Busy waits for something else than etcdroll, or not for long.
	Busy
	// Overdue stands still without a known cause.
	Overdue
)

// Obstacle finds what keeps etcdroll from acting on the StatefulSet, or returns nil.
func Obstacle(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, need Need) *check.Finding {
	ctx, cancel := context.WithTimeout(ctx, obstacleTimeout)
	defer cancel()
	view := NewFunctionView(ctx, c)
	if need != Idle {
		if stopped := view.Stopped(ctx, need == Overdue); stopped != nil {
			return stopped
		}
	}
	// People run status often, and an audit log notices each impersonation. So the command tries a write as the function
	// only on suspicion.
	if need != Overdue && changedInOwnWrite(ctx, c, set) == "" {
		return nil
	}
	isFault := func(f check.Finding) bool { return f.Severity == check.Stop || f.Severity == check.Warn }
	return lookup.Find(view.find().TryWrites(ctx, set), isFault)
}

// Stopped says why etcdroll takes no step in the namespace, or returns nil. The programs may run outside the cluster or
// under other names. So missing objects count only if a step is overdue, or if a tool has left others of them behind.
func (v *FunctionView) Stopped(ctx context.Context, isOverdue bool) *check.Finding {
	in := v.find()
	namespace, why := in.cluster.Namespace, ""
	switch stopped := in.NotRunning(); {
	case in.Found == snapshot.No && !isOverdue && in.ByHand():
		return nil
	case in.Found == snapshot.No:
		why = "it is not installed for namespace " + namespace
	case len(stopped) > 0:
		why = strings.TrimSuffix(stopped[0].What, neverStarts)
	case in.Found == snapshot.Unknown:
		return nil
	case in.Settings.Watches(namespace) == snapshot.No, in.FunctionRefuses(namespace):
		why = "the installation in namespace " + in.Namespace + " does not manage namespace " + namespace
	case isOverdue && in.hasLostLease(ctx):
		why = "no trigger in namespace " + in.Namespace + " renews its Lease"
	default:
		return nil
	}
	return &check.Finding{
		Severity: check.Stop, Code: CodeNotRunning, What: "etcdroll is not running, so it takes no step: " + why,
		Next: advice.Say("").Run("To see why", "kubectl etcdroll doctor -n "+namespace),
	}
}

func (in *Installation) hasLostLease(ctx context.Context) bool {
	lease, err := in.cluster.Client.CoordinationV1().Leases(in.Namespace).Get(ctx, TriggerName, metav1.GetOptions{})
	return err == nil && in.Settings.ElectsLeader() && !IsRenewed(lease.Spec, in.cluster.Clock())
}

// IsRenewed reports whether a trigger has renewed the Lease in time. It may have given the Lease back since, as it does
// in each upgrade.
func IsRenewed(lease coordinationv1.LeaseSpec, now time.Time) bool {
	if lease.RenewTime == nil || lease.LeaseDurationSeconds == nil {
		return false
	}
	// The clock of this machine may be ahead of the trigger's clock.
	const clockTolerance = time.Minute
	ends := lease.RenewTime.Add(time.Duration(*lease.LeaseDurationSeconds) * time.Second)
	return now.Before(ends.Add(clockTolerance))
}

// HasJustWritten says that the function has changed the StatefulSet so recently that its silence proves nothing.
func HasJustWritten(set *appsv1.StatefulSet, now time.Time) bool {
	const usualSilence = 30 * time.Second
	return slices.ContainsFunc(set.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager == keys.FieldManager && entry.Time != nil && now.Sub(entry.Time.Time) < usualSilence
	})
}
