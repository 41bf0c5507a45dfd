package e2e

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

// etcdRefusesPassword is from the error with which etcd answers.
const etcdRefusesPassword = "invalid user ID or password"

// With a wrong password in the Secret, etcdroll cannot ask the members of etcd, so it replaces no
// pod. After the password is corrected, the rollout continues by itself.
// Case ET-31 in test/checks/cases.
func TestAWrongPasswordBlocksUntilItIsCorrected(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	s.createAuth(quickOptions())
	s.waitReady()
	s.enableAuth()
	s.startWriter(writesPerSecond)
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(2)
	s.setPassword("wrong")
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitBlocked(rollout.ReasonCredentialsInvalid, etcdRefusesPassword, "Secret "+rootSecret)
	s.setPassword(rootPassword)
	s.checkFewestMoves(s.waitCleanRollout())
	s.waitVersion("3.7.3")
}
