package probe

import (
	"context"
	"fmt"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// A defragmentation waits for each reader of the database, so a backup that stalls makes it last.
func TestRealDefragmentationShowsOnTheClientPort(t *testing.T) {
	withEachEtcd(t, func(t *testing.T, binary string) {
		t.Parallel()
		c := startCluster(t, []string{binary}, nil)
		eventually(t, func() bool { return c.probe(t, etcd.Credentials{}).Members[0].Read == snapshot.Yes }, "the member does not start")
		admin := c.newAdminClient(t, etcd.Credentials{})
		for i := range 20 { // more than gRPC buffers
			_, err := admin.kv.Put(t.Context(), fmt.Sprint(i), strings.Repeat("x", 1<<20))
			mustSucceed(t, err)
		}
		stalled, release := context.WithCancel(t.Context())
		defer release()
		maintenance := pb.NewMaintenanceClient(admin.conn)
		backup, err := maintenance.Snapshot(stalled, &pb.SnapshotRequest{})
		mustSucceed(t, err)
		_, err = backup.Recv()
		mustSucceed(t, err)
		go func() { _, _ = maintenance.Defragment(t.Context(), &pb.DefragmentRequest{}) }()

		var m snapshot.Member
		look := func() snapshot.Member {
			m = New(snapshot.DefaultLimits()).Probe(t.Context(), c.endpoints, etcd.Credentials{}).Members[0]
			return m
		}
		eventually(t, func() bool { return look().Defragments }, "the defragmentation does not show: %+v", &m)
		release()
		eventually(t, func() bool { return look().Read == snapshot.Yes && !m.Defragments }, "the member stays busy: %+v", &m)
	})
}
