package probe

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// DisarmNoSpace asks the member at the endpoint to disarm the NOSPACE alarm that the member with the ID
// raisedBy has raised. It needs a quorum. It is no error if the alarm is gone already.
//
// The request always names the type, so that it never disarms CORRUPT.
func (p Prober) DisarmNoSpace(ctx context.Context, e etcd.Endpoint, credentials etcd.Credentials, raisedBy guard.ID) error {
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
	switch cluster := pb.NewClusterClient(client.conn); r := request.(type) {
	case *pb.MoveLeaderRequest:
		client.timeout = p.MoveTimeout // the leader answers only after the move, which may take longer than other calls
		_, failure = call(ctx, client, "MoveLeader", pb.NewMaintenanceClient(client.conn).MoveLeader, r)
	case *pb.AlarmRequest:
		_, failure = call(ctx, client, "Alarm", pb.NewMaintenanceClient(client.conn).Alarm, r)
	case *pb.MemberRemoveRequest:
		_, failure = call(ctx, client, "MemberRemove", cluster.MemberRemove, r)
	case *pb.MemberAddRequest:
		_, failure = call(ctx, client, "MemberAdd", cluster.MemberAdd, r)
	case *pb.MemberPromoteRequest:
		_, failure = call(ctx, client, "MemberPromote", cluster.MemberPromote, r)
	default:
		return errors.ErrUnsupported
	}
	if failure != nil {
		return failure
	}
	return nil // returning a nil *Failure would make err != nil
}
