package probe

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// MoveLeader asks the leader to hand over to the member with the ID "to". It never asks twice,
// because the leader may have moved although the answer was lost. So ask the members
// afterwards who leads, even after an error.
func (p Prober) MoveLeader(ctx context.Context, leader etcd.Endpoint, credentials etcd.Credentials, to snapshot.ID) error {
	p = p.withDefaults()
	ctx, cancel := context.WithTimeout(ctx, p.MoveTimeout)
	defer cancel()
	return p.Administer(ctx, leader, credentials, &pb.MoveLeaderRequest{TargetID: uint64(to)})
}

// Leads asks one member whether it is the leader. The answer is Unknown if the call fails.
func (p Prober) Leads(ctx context.Context, e etcd.Endpoint, credentials etcd.Credentials) snapshot.Answer {
	p = p.withDefaults()
	ctx, cancel := context.WithTimeout(ctx, p.CallTimeout)
	defer cancel()
	client, failure := newClient(e, credentials, p.CallTimeout)
	if failure != nil {
		return snapshot.Unknown
	}
	defer client.close()
	status, failure := client.status(ctx)
	if credentialsRefused(failure) { // some versions of etcd answer Status only after a login
		if _, denied := client.logIn(ctx); denied == nil && client.token != "" {
			status, failure = client.status(ctx)
		}
	}
	switch {
	case failure != nil:
		return snapshot.Unknown
	case status.Leader != 0 && status.Leader == status.Header.GetMemberId():
		return snapshot.Yes
	}
	return snapshot.No
}
