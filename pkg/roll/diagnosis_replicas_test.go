package roll_test

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestPodsThatNobodyHasAddedDoNotWaitForEachOther(t *testing.T) {
	for _, size := range []struct{ members, replicas int }{{1, 2}, {1, 3}, {2, 5}} {
		f := diagnosis.Facts{Failures: map[string]diagnosis.Failure{}}
		f.Set, f.Pods = snapshot.Set{Name: "etcd", Replicas: size.replicas}, make([]snapshot.Pod, size.replicas)
		list := []snapshot.Peer{{ID: 1, Name: "etcd-0"}, {ID: 2, Name: "etcd-1"}}[:size.members]
		for i, peer := range list {
			f.Pods[i] = snapshot.Pod{Exists: true, Owned: true, Ready: true}
			f.Members = append(f.Members, snapshot.Member{Reached: true, Read: snapshot.Yes, ID: peer.ID, Leader: 1, Cluster: 9, Peers: list})
		}
		for i := size.members; i < size.replicas; i++ {
			f.Failures[f.Set.PodName(i)] = diagnosis.Failure{Container: "etcd"}
		}
		if found := diagnosis.Join(f).Findings()[0]; !strings.Contains(found.Remedy.Text, "#add-members") {
			t.Errorf("%+v: %s. %s", size, found, found.Remedy)
		}
	}
}

func TestTheLogsTellWhyReadyPodsAnswerNobody(t *testing.T) {
	const log = `{"msg":"1 switched to configuration voters=()"}
{"msg":"1 switched to configuration voters=(1 2 3)"}
{"msg":"prober detected unhealthy status","error":"dial tcp: lookup etcd-2.etcd.db.svc: no such host"}
{"msg":"failed to publish local member to cluster through raft"}`
	for replicas, want := range map[int]diagnosis.Cause{1: diagnosis.TooFewPods, 3: diagnosis.CutOff} {
		f := withSilentMember()
		f.Set.Replicas, f.Pods, f.Members, f.Runs = replicas, f.Pods[:replicas], f.Members[:replicas], map[string]diagnosis.Run{}
		for i := range replicas {
			f.Pods[i].Ready, f.Members[i], f.Runs[f.Set.PodName(i)] = true, snapshot.Member{Problem: snapshot.TimedOut}, diagnosis.ReadRun(log, log)
		}
		c := diagnosis.Join(f)
		if found := append(c.Findings(), c.Troubles()...); len(found) == 0 || found[0].Cause != want || found[0].Remedy.Risk != diagnosis.Harmless {
			t.Errorf("%d replicas: %v", replicas, found)
		}
	}
}

func TestAColdStartUnderOrderedReadyNamesItsDeadlock(t *testing.T) {
	for _, first := range []snapshot.Member{{Problem: snapshot.TimedOut}, {Reached: true}} {
		for _, isOrdered := range []bool{true, false} {
			f := withSilentMember()
			f.Set.Management, f.QuorumLost = snapshot.Parallel, true
			if isOrdered {
				f.Set.Management = snapshot.OrderedReady
			}
			f.Pods, f.Members = []snapshot.Pod{f.Pods[2], {}, {}}, []snapshot.Member{first, {}, {}}
			f.Runs = map[string]diagnosis.Run{"etcd-0": {Joining: true}}
			if remedy := firstTrouble(f).Remedy; strings.Contains(remedy.Text, "#recreate-the-statefulset") != isOrdered {
				t.Errorf("%+v, OrderedReady: %t: %s", first, isOrdered, remedy)
			}
		}
	}
}

// It has restarted without a quorum, so only its log shows the voters.
func TestTheLastPodOfAScaledDownSetMayNotBeDeleted(t *testing.T) {
	f := withSilentMember()
	f.Set.Replicas, f.Pods, f.Members = 1, f.Pods[:1], []snapshot.Member{{Problem: snapshot.TimedOut}}
	f.Deletion = roll.Observed{Snapshot: f.Snapshot}.DeletionFacts()
	for voters, isForbidden := range map[int]bool{1: false, 3: true} {
		f.Runs = map[string]diagnosis.Run{"etcd-0": {Joining: true, Voters: voters, PeerError: "lookup etcd-2.etcd.db.svc: no such host"}}
		ruling := deletion.Judge(deletion.Proposal{Action: deletion.Delete, Pod: "etcd-0"}, diagnosis.Join(f).DeletionFacts())
		if (ruling.Answer == deletion.Forbidden) != isForbidden {
			t.Errorf("%d voters: %+v", voters, ruling)
		}
	}
}
