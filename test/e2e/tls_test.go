package e2e

import (
	"slices"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/test/e2e/audit"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// The members require client certificates. The certificate is replaced during the rollout,
// and etcdroll uses the new one for its next step, without a restart.
// Case ET-34 in test/checks/cases.
func TestACertificateIsReplacedDuringARollout(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	authority := s.createTLS(quickOptions())
	s.waitReady()
	s.startWriter(writesPerSecond)
	_, function := s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(2)
	pid := function.PID()
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitReplacedAndLocked(2)
	renewed := s.newTLSSecretData(authority, s.set.Options)
	s.writeSecret(s.set.TLSSecret, renewed)
	replacedAt := time.Now()
	s.checkFewestMoves(s.waitCleanRollout())
	s.waitVersion("3.7.3")
	s.waitServesCertificate(renewed["tls.crt"])
	if function.PID() != pid || function.Exits() != 0 {
		t.Errorf("the function restarted %d times", function.Exits())
	}
	if shared.AuditLog != "" {
		s.checkSecretReadSince(replacedAt)
	}
}

// checkSecretReadSince checks in the audit log that etcdroll's function has read the TLS Secret
// after this time.
func (s *testbed) checkSecretReadSince(from time.Time) {
	s.Helper()
	entries, err := audit.FinishedBetween(shared.AuditLog, from, time.Now(), cluster.ServiceAccountUser(s.namespace, product.FunctionAccount))
	s.must(err)
	if !slices.ContainsFunc(entries, func(e audit.Entry) bool { return e.Object.Resource == "secrets" && e.Object.Name == s.set.TLSSecret }) {
		s.Errorf("Secret %s was not read again", s.set.TLSSecret)
	}
}

// A key is missing in the Secret that config.yaml names. The message says which one. After
// the key is added, the rollout continues by itself.
// Case ET-35 in test/checks/cases.
func TestAMissingKeyInTheSecretIsNamed(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	o := quickOptions()
	o.Config["tls"] = map[string]any{"secretName": "client-tls"}
	authority := s.createTLS(o)
	complete := s.newTLSSecretData(authority, s.set.Options)
	s.writeSecret("client-tls", map[string][]byte{"ca.crt": complete["ca.crt"], "tls.crt": complete["tls.crt"]})
	s.allowSecretFor("client-tls", "etcd")
	s.waitReady()
	s.startWriter(writesPerSecond)
	s.startEtcdroll()
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitBlocked(rollout.ReasonCredentialsInvalid, podspec.KeyRef{Kind: "Secret", Name: "client-tls", Key: "tls.key"}.String())
	s.writeSecret("client-tls", complete)
	s.waitCleanRollout()
	s.waitVersion("3.7.3")
}
