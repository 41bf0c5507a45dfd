package render

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
)

func TestNewMeasurementsKeepTheWayOut(t *testing.T) {
	const old = "AllReady: 1 of 3 (needed: 3); if it hangs, run: kubectl etcdroll disarm etcd -n db"
	const want = `the rollout of db/etcd is blocked (GatesFailed)
  cause: AllReady: 2 of 3 (needed: 3)
  etcd: all members up: writes work
  what to do: If it hangs, run: kubectl etcdroll disarm etcd -n db
    The rollout then continues by itself.`
	for version, purpose := range map[string]string{"this": "if it hangs, run", "an earlier": ""} {
		s := View{Situation: situation.Situation{
			Kind: situation.Blocked, Rollout: situation.Blocked, Set: &appsv1.StatefulSet{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "etcd"}},
			Standing: situation.Standing{Phase: rollout.PhaseBlocked, Reason: rollout.ReasonGatesFailed},
			Members:  situation.Members{Health: situation.Health{State: situation.AllUp, Detail: "writes work"}},
			Verdict:  situation.Verdict{Open: []check.Finding{{Gate: "AllReady", Key: "AllReady", What: "2 of 3 (needed: 3)"}}, FindingsLead: true},
		}}
		s.Report = s.Rejudge(rollout.Status{Message: old}, rollout.Record{Purpose: purpose, Command: "kubectl etcdroll disarm etcd -n db"})
		if got := s.Problem(false).Error(); got != want {
			t.Errorf("with the record of %s version:\n%s", version, got)
		}
	}
}
