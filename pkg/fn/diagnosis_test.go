package fn

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestAHaltNamesAMemberWithoutAPodOnceAndOffersNoRemoval(t *testing.T) {
	o := &observe.Observation{}
	o.Set, o.Pods = snapshot.Set{Namespace: "db", Name: "etcd", Replicas: 2}, make([]snapshot.Pod, 2)
	list := []snapshot.Peer{{ID: 1}, {ID: 2}, {ID: 3, Name: "etcd-2"}}
	for _, p := range list[:2] {
		o.Members = append(o.Members, snapshot.Member{Reached: true, Read: snapshot.Yes, ID: p.ID, Leader: 1, Cluster: 9, Peers: list})
	}
	write := &rollout.Write{Status: rollout.Status{Message: "gates"}}
	v := Reconciliation{Observation: o, Decision: roll.Decision{
		Outcome: roll.Halted, Reason: rollout.ReasonNotHealthy, Message: "gates", Write: write,
	}}
	for range 2 {
		v.nameFaults()
		o.Status = write.Status
	}
	if message := write.Status.Message; strings.Count(message, "etcd-2") != 1 || !strings.HasSuffix(message, "; gates") {
		t.Error(message)
	}
	if remedy := v.haltRemedy(); !strings.Contains(remedy.Text, "etcd-2") || remedy.Command != "kubectl etcdroll status etcd -n db" {
		t.Error(remedy)
	}
}
