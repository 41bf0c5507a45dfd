package diagnosis

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

func TestPodsThatNobodyHasAddedDoNotWaitForEachOther(t *testing.T) {
	for _, size := range []struct{ members, replicas int }{{1, 2}, {1, 3}, {2, 5}} {
		f := Facts{Failures: map[string]Failure{}}
		f.Set, f.Pods = guard.Set{Name: "etcd", Replicas: size.replicas}, make([]guard.Pod, size.replicas)
		list := []guard.Peer{{ID: 1, Name: "etcd-0"}, {ID: 2, Name: "etcd-1"}}[:size.members]
		for i, peer := range list {
			f.Pods[i] = guard.Pod{Exists: true, Owned: true, Ready: true}
			f.Members = append(f.Members, guard.Member{Reached: true, Read: guard.Yes, ID: peer.ID, Leader: 1, Cluster: 9, Peers: list})
		}
		for i := size.members; i < size.replicas; i++ {
			f.Failures[f.Set.PodName(i)] = Failure{Container: "etcd"}
		}
		if found := Join(f).Findings()[0]; !strings.Contains(found.Remedy.Text, "etcdctl member add") {
			t.Errorf("%+v: %s. %s", size, found, found.Remedy)
		}
	}
}
