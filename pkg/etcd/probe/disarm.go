package probe

import (
	"context"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// DisarmNoSpace asks the member at the endpoint to disarm the NOSPACE alarm that the member with the ID
// raisedBy has raised. It needs a quorum. It is no error if the alarm is gone already.
//
// The request always names the type, because without one etcd's client disarms all alarms, also CORRUPT.
func (p Prober) DisarmNoSpace(ctx context.Context, e etcd.Endpoint, credentials etcd.Credentials, raisedBy guard.ID) error {
	client, failure := newClient(e, credentials, p.withDefaults().CallTimeout)
	if failure != nil {
		return failure
	}
	defer client.close()
	if _, failure := client.logIn(ctx); failure != nil {
		return failure
	}
	alarm := &clientv3.AlarmMember{MemberID: uint64(raisedBy), Alarm: etcdserverpb.AlarmType_NOSPACE}
	_, failure = call(ctx, client, "Alarm", func(ctx context.Context) (*clientv3.AlarmResponse, error) {
		return client.maintenance.AlarmDisarm(ctx, alarm)
	})
	if failure != nil {
		return failure
	}
	return nil // returning a nil *Failure would make err != nil
}
