package members

import (
	"context"
	"fmt"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// API sends requests to the etcd members. probe.Prober implements it.
type API interface {
	Probe(ctx context.Context, endpoints []etcd.Endpoint, login etcd.Credentials) etcd.Reading
	MoveLeader(ctx context.Context, leader etcd.Endpoint, login etcd.Credentials, to snapshot.ID) error
	Leads(ctx context.Context, e etcd.Endpoint, login etcd.Credentials) snapshot.Answer
}

// Connection has the addresses of the members, and the credentials for them. The zero value reaches no member.
type Connection struct {
	API       API
	Endpoints []etcd.Endpoint // by the index of the pod
	Login     etcd.Credentials
}

// Probe asks all members for their state.
func (c Connection) Probe(ctx context.Context) etcd.Reading {
	return c.API.Probe(ctx, c.Endpoints, c.Login)
}

func (c Connection) reaches(index int) bool {
	return c.API != nil && index >= 0 && index < len(c.Endpoints)
}

// silentMemberTimeout is for a member that has just given no answer. It is asked twice before its pod is deleted, and two
// whole timeouts would use up the time of the step. One that has come back and leads answers at once.
const silentMemberTimeout = 300 * time.Millisecond

// MayNeedMove asks the member at this index whether it leads. before is its last answer.
func (c Connection) MayNeedMove(ctx context.Context, index int, before snapshot.Member) bool {
	if !c.reaches(index) {
		return true // the member was never asked
	}
	if !before.Reached {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, silentMemberTimeout)
		defer cancel()
	}
	switch c.API.Leads(ctx, c.Endpoints[index], c.Login) {
	case snapshot.Yes:
		return !before.CannotMoveLeadership() // a leader as old as this hands over by itself when it stops
	case snapshot.No:
		return false
	}
	return before.Reached
}

// MoveLeader asks the member at this index to transfer the leadership.
func (c Connection) MoveLeader(ctx context.Context, index int, to snapshot.ID) error {
	if !c.reaches(index) {
		return fmt.Errorf("move leader: the member at index %d has no address", index)
	}
	return c.API.MoveLeader(ctx, c.Endpoints[index], c.Login, to)
}
