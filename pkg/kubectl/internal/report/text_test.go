package report

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/findings"
)

func TestNewMeasurementsKeepTheWayOut(t *testing.T) {
	const old = "AllReady: 1 of 3 (needed: 3); if it hangs, run: kubectl etcdroll disarm etcd -n db"
	const want = `the rollout of db/etcd is blocked (GatesFailed)
  cause: AllReady: 2 of 3 (needed: 3)
  etcd: all members up: writes work
  what to do: If it hangs, run: kubectl etcdroll disarm etcd -n db
    The rollout then continues by itself.`
	for version, purpose := range map[string]string{"this": "if it hangs, run", "an earlier": ""} {
		s := Status{
			Namespace: "db", Name: "etcd", Phase: rollout.PhaseBlocked, Reason: rollout.ReasonGatesFailed, Health: Health{allUp, "writes work"},
			open: []findings.Finding{{Gate: "AllReady", Key: "AllReady", What: "2 of 3 (needed: 3)"}}, findingsLead: true,
		}
		s.offer = s.Rejudge(rollout.Status{Message: old}, rollout.Record{Purpose: purpose, Command: "kubectl etcdroll disarm etcd -n db"})
		if got := s.Problem().Error(); got != want {
			t.Errorf("with the record of %s version:\n%s", version, got)
		}
	}
}
