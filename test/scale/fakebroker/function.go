package fakebroker

import (
	"context"
	"log/slog"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/fn"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// WithFunction returns a broker for etcdroll's real handler. membersOf returns the simulated members of a StatefulSet,
// which is given as "namespace/name".
func WithFunction(api fn.API, membersOf func(set string) members.API, log *slog.Logger) *Broker {
	members := func(snapshot.Limits) members.API { return bySubject(membersOf) }
	return &Broker{slots: make(chan struct{}, slots), function: &fn.Handler{
		Observer: observe.Observer{API: api, NewEtcdAPI: members, Clock: time.Now, Log: log},
		Actor:    fn.Actor{API: api}, Namespaces: fn.Namespaces{All: true}, Senders: fn.AllowedSenders{Anyone: true},
		MaxWait: maxWait, Clock: time.Now, Log: log, Instance: "roll-fn",
	}}
}

// subjectKey has the subject of the event in the context of its request.
type subjectKey struct{}

// bySubject sends each call to the members that the event is about. Simulated pods have no addresses that tell them apart.
type bySubject func(set string) members.API

func (f bySubject) of(ctx context.Context) members.API {
	return f(ctx.Value(subjectKey{}).(string))
}

func (f bySubject) Probe(ctx context.Context, endpoints []etcd.Endpoint, login etcd.Credentials) etcd.Reading {
	return f.of(ctx).Probe(ctx, endpoints, login)
}

func (f bySubject) MoveLeader(ctx context.Context, leader etcd.Endpoint, login etcd.Credentials, to snapshot.ID) error {
	return f.of(ctx).MoveLeader(ctx, leader, login, to)
}

func (f bySubject) Leads(ctx context.Context, e etcd.Endpoint, login etcd.Credentials) snapshot.Answer {
	return f.of(ctx).Leads(ctx, e, login)
}
