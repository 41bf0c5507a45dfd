package probe

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// DisarmNoSpace asks the member at the endpoint to disarm the NOSPACE alarm that the member with the ID
// raisedBy has raised. It needs a quorum. It is no error if the alarm is gone already.
//
// The request always names the type, so that it never disarms CORRUPT.
func (p Prober) DisarmNoSpace(ctx context.Context, e etcd.Endpoint, credentials etcd.Credentials, raisedBy snapshot.ID) error {
	return p.Administer(ctx, e, credentials, &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: uint64(raisedBy), Alarm: pb.AlarmType_NOSPACE})
}

// Administer sends one of etcd's requests about the leader, an alarm or the membership, once. Only the plugin sends the
// latter two, for a person.
func (p Prober) Administer(ctx context.Context, e etcd.Endpoint, credentials etcd.Credentials, request any) error {
	p = p.withDefaults()
	client, failure := newClient(e, credentials, p.CallTimeout)
	if failure != nil {
		return failure
	}
	defer client.close()
	if _, failure := client.logIn(ctx); failure != nil {
		return failure
	}
	switch r := request.(type) {
	case *pb.MoveLeaderRequest:
		client.timeout = p.MoveTimeout // the leader answers only after the move, which may take longer than other calls
		_, failure = call(ctx, client, "MoveLeader", func(api etcdAPI, ctx context.Context) (*clientv3.MoveLeaderResponse, error) {
			return api.MoveLeader(ctx, r.TargetID)
		})
	case *pb.AlarmRequest:
		_, failure = call(ctx, client, "Alarm", func(api etcdAPI, ctx context.Context) (*clientv3.AlarmResponse, error) {
			return api.changeAlarm(ctx, r)
		})
	case *pb.MemberRemoveRequest:
		_, failure = call(ctx, client, "MemberRemove", func(api etcdAPI, ctx context.Context) (*clientv3.MemberRemoveResponse, error) {
			return api.MemberRemove(ctx, r.ID)
		})
	case *pb.MemberAddRequest:
		_, failure = call(ctx, client, "MemberAdd", func(api etcdAPI, ctx context.Context) (*clientv3.MemberAddResponse, error) {
			if r.IsLearner {
				return api.MemberAddAsLearner(ctx, r.PeerURLs)
			}
			return api.MemberAdd(ctx, r.PeerURLs)
		})
	case *pb.MemberPromoteRequest:
		_, failure = call(ctx, client, "MemberPromote", func(api etcdAPI, ctx context.Context) (*clientv3.MemberPromoteResponse, error) {
			return api.MemberPromote(ctx, r.ID)
		})
	default:
		return errors.ErrUnsupported
	}
	if failure != nil {
		return failure
	}
	return nil // returning a nil *Failure would make err != nil
}

// changeAlarm sends any request but a named disarming as it is. AlarmDisarm would take one that names no alarm for the
// order to disarm all, CORRUPT included.
func (api etcdAPI) changeAlarm(ctx context.Context, r *pb.AlarmRequest) (*clientv3.AlarmResponse, error) {
	if r.Action == pb.AlarmRequest_DEACTIVATE && r.Alarm != pb.AlarmType_NONE {
		return api.AlarmDisarm(ctx, &clientv3.AlarmMember{MemberID: r.MemberID, Alarm: r.Alarm})
	}
	answer, err := pb.NewMaintenanceClient(api.conn).Alarm(ctx, r)
	return (*clientv3.AlarmResponse)(answer), clientv3.ContextError(ctx, err)
}
