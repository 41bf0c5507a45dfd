package situation

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestAConvergedSetThatIsOutOfSpaceGetsTheDisarmCommandOnlyWhenItHasRoom(t *testing.T) {
	for size, hasRoom := range map[int64]bool{100: false, 10: true} {
		s := Situation{Set: &appsv1.StatefulSet{}, Standing: Standing{Converged: true}, Observed: roll.Observed{Snapshot: snapshot.Snapshot{
			Set: snapshot.Set{Namespace: "db", Name: "etcd", Managed: true, Replicas: 1}, Pods: []snapshot.Pod{{Exists: true, Ready: true}},
			Probed: true, Members: []snapshot.Member{{Reached: true, Leader: 1, DBSize: size, Quota: 100}},
			AlarmsRead: snapshot.Yes, Alarms: []snapshot.Alarm{{Kind: snapshot.AlarmNoSpace}}, Limits: snapshot.DefaultLimits(),
		}}}
		s.addMembers()
		if s.Healthy || s.Remedy.Text == "" || strings.HasSuffix(s.Remedy.String(), "kubectl etcdroll disarm etcd -n db") != hasRoom {
			t.Errorf("%d of 100 bytes: down %q, remedy %q", size, s.Down, s.Remedy)
		}
	}
}
