package fleet

import (
	"strings"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/observe/observetest"
)

// Members simulates the etcd in the pods of one StatefulSet. It is always healthy, and answers at once.
type Members struct{ *observetest.Cluster }

// NewMembers returns members with OldVersion, and with the IDs that the record of a new StatefulSet has.
func NewMembers(set string) Members {
	m := Members{observetest.New(Replicas)}
	for _, member := range m.Members {
		for index := range member.Peers {
			member.Peers[index] = snapshot.Peer{ID: fixture.MemberID(index), Name: podName(set, index)}
		}
	}
	return m
}

// Upgrade lets a member report NewVersion.
func (m Members) Upgrade(index int) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.Members[index].Version = strings.TrimPrefix(NewVersion, "v")
}
