package situation

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestAConvergedSetThatIsOutOfSpaceGetsTheDisarmCommandOnlyWhenItHasRoom(t *testing.T) {
	for size, hasRoom := range map[int64]bool{100: false, 10: true} {
		advised := spaceAdvice(roll.Observed{Snapshot: snapshot.Snapshot{
			Set: snapshot.Set{Namespace: "db", Name: "etcd", Managed: true, Replicas: 1}, Pods: []snapshot.Pod{{Exists: true, Ready: true}},
			Probed: true, Members: []snapshot.Member{{Reached: true, Leader: 1, DBSize: size, Quota: 100}},
			AlarmsRead: snapshot.Yes, Alarms: []snapshot.Alarm{{Kind: snapshot.AlarmNoSpace}}, Limits: snapshot.DefaultLimits(),
		}})
		if advised.Text == "" || (advised.Command == "kubectl etcdroll disarm etcd -n db") != hasRoom {
			t.Errorf("%d of 100 bytes: %s", size, advised)
		}
	}
}
