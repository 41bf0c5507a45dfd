package e2e

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

func fromVersion(version string) etcdset.Options {
	o := quickOptions()
	o.Version = version
	return o
}

// An upgrade that skips a minor version is refused before the first pod is replaced. Two
// upgrades, one minor version after the other, work. Between them, every member must write
// a snapshot, because 3.7 crashes when it finds log entries of 3.5 (docs/operations.md).
// Case ET-27 in test/checks/cases.
func TestAnUpgradeThatSkipsAMinorVersionIsRefused(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, fromVersion("3.5.35"))
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitBlockedBy(rollout.ReasonGatesFailed, guard.UpgradeSupported, "3.5.35", "3.7.3")
	for _, change := range []func(*corev1.PodTemplateSpec){
		etcdset.ToVersion("3.6.16"),
		etcdset.WithEnv("ETCD_SNAPSHOT_COUNT", "1"),
		etcdset.ToVersion("3.7.3"),
	} {
		s.moveLeaderTo(1)
		s.startRollout(change)
		s.checkFewestMoves(s.waitCleanRollout())
	}
	s.waitVersion("3.7.3")
}

// The next minor version requires a newer patch version. The message says which one, and
// the upgrade to it works.
// Case ET-25 in test/checks/cases.
func TestAnOldPatchVersionCannotBecomeTheNextMinor(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, fromVersion("3.5.24"))
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	s.startRollout(etcdset.ToVersion("3.6.16"))
	s.waitBlockedBy(rollout.ReasonGatesFailed, guard.UpgradeSupported, "3.5.24", "3.5.26")
	s.moveLeaderTo(1)
	s.startRollout(etcdset.ToVersion("3.5.35"))
	s.checkFewestMoves(s.waitCleanRollout())
	s.waitVersion("3.5.35")
}

// A downgrade is refused until a person has enabled it in etcd. Then the rollout continues
// by itself.
// Case ET-28 in test/checks/cases.
func TestADowngradeMustBeEnabledFirst(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, fromVersion("3.6.16"))
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	s.startRollout(etcdset.ToVersion("3.5.35"))
	s.waitBlockedBy(rollout.ReasonGatesFailed, guard.UpgradeSupported, "etcdctl downgrade enable 3.5")
	s.must(s.set.EnableDowngrade(s.ctx, "3.5"))
	s.checkFewestMoves(s.waitCleanRollout())
	s.waitVersion("3.5.35")
}
