package members

import (
	"context"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

type deadlines struct {
	API
	left *time.Duration // stays 0 without a deadline
}

func (d deadlines) Leads(ctx context.Context, _ etcd.Endpoint, _ etcd.Credentials) snapshot.Answer {
	if end, isSet := ctx.Deadline(); isSet {
		*d.left = time.Until(end)
	}
	return snapshot.Unknown
}

func TestASilentMemberDoesNotUseUpTheTimeOfAStep(t *testing.T) {
	var left time.Duration
	c := Connection{API: deadlines{left: &left}, Endpoints: make([]etcd.Endpoint, 1)}
	if !c.MayNeedMove(context.Background(), 0, snapshot.Member{Reached: true}) || left != 0 {
		t.Errorf("a member that has answered is taken for no leader, or gets only %s", left)
	}
	if c.MayNeedMove(context.Background(), 0, snapshot.Member{}) || left == 0 || left > 500*time.Millisecond {
		t.Errorf("a silent member is taken for the leader, or gets %s", left)
	}
}
