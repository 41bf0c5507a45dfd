package probe

import (
	"errors"
	"syscall"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// replace-member relies on both answers if the leader misses a peer.
func TestRealFollowerAddsAMemberUnlessItMissesAPeer(t *testing.T) {
	c := startCluster(t, threeTimes(etcdBinary(t, "v3.6")), nil)
	leader := leaderOf(t, c.waitUntilHealthy(t, etcd.Credentials{}))
	add := func() error {
		request := &pb.MemberAddRequest{PeerURLs: []string{"http://127.77.0.9:2380"}, IsLearner: true}
		return newPatientProber().Administer(t.Context(), c.endpoints[(leader+1)%3], etcd.Credentials{}, request)
	}
	eventually(t, func() bool { return add() == nil }, "the follower adds no member")
	c.members[(leader+2)%3].signal(t, syscall.SIGKILL)
	eventually(t, func() bool { return errors.Is(add(), rpctypes.ErrUnhealthy) }, "the follower does not refuse")
}
