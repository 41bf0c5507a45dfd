package reach

import (
	"context"
	"errors"
	"net"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/etcd/probe"
)

// The choices of the flag --via: how the command connects to the members of etcd.
const (
	ViaAuto        = "auto"
	viaDirect      = "direct"
	viaPortForward = "port-forward"
)

var ViaChoices = []string{ViaAuto, viaDirect, viaPortForward}

// dialPod connects to a port inside a pod.
type dialPod func(ctx context.Context, pod string, port int) (net.Conn, error)

// connector connects to the members in the way that --via chooses.
type connector struct {
	via     string
	direct  func(ctx context.Context, network, address string) (net.Conn, error)
	forward dialPod // through the API server

	unreachable    sync.Map     // has the addresses that need a port-forward, so that they are not tried again
	notOnLocalhost sync.Map     // has the addresses whose pods refuse a port-forward
	wrongTurns     atomic.Int32 // counts those addresses
}

func NewConnector(via string, forward dialPod) *connector {
	return &connector{via: via, direct: new(net.Dialer).DialContext, forward: forward}
}

// memberClient asks the members as roll-fn does. But it connects in the way that --via chooses, because
// kubectl often cannot reach the pods directly.
type memberClient struct {
	probe.Prober
	*connector
}

// Members returns a client for all members.
func (c *connector) Members(limits snapshot.Limits) members.API {
	return memberClient{probe.New(limits), c}
}

// Probe reads the state of the members, through port-forwards where this is necessary.
func (m memberClient) Probe(ctx context.Context, endpoints []etcd.Endpoint, who etcd.Credentials) etcd.Reading {
	before := m.wrongTurns.Load()
	reading := m.Prober.Probe(ctx, lookup.Map(endpoints, m.withDial), who)
	if m.wrongTurns.Load() != before { // the address of such a pod may only have been slow
		return m.Prober.Probe(ctx, lookup.Map(endpoints, m.withDial), who)
	}
	return reading
}

// Hashes reads the hashes of the members, through port-forwards where this is necessary.
func (m memberClient) Hashes(ctx context.Context, endpoints []etcd.Endpoint, who etcd.Credentials) map[snapshot.ID]snapshot.Hash {
	return m.Prober.Hashes(ctx, lookup.Map(endpoints, m.withDial), who)
}

// DisarmNoSpace disarms one NOSPACE alarm, through a port-forward if this is necessary.
func (m memberClient) DisarmNoSpace(ctx context.Context, e etcd.Endpoint, who etcd.Credentials, raisedBy snapshot.ID) error {
	return m.Prober.DisarmNoSpace(ctx, m.withDial(e), who, raisedBy)
}

// Administer sends the request through a port-forward if this is necessary.
func (m memberClient) Administer(ctx context.Context, e etcd.Endpoint, who etcd.Credentials, request any) error {
	return m.Prober.Administer(ctx, m.withDial(e), who, request)
}

// MoveLeader refuses, because only the function may take a step of a rollout.
func (memberClient) MoveLeader(context.Context, etcd.Endpoint, etcd.Credentials, snapshot.ID) error {
	return errors.New("the plugin moves no leader")
}

// withDial sets the endpoint's function Dial, unless a direct connection to its address is
// enough.
func (c *connector) withDial(e etcd.Endpoint) etcd.Endpoint {
	if c.via == viaDirect || e.Absent {
		return e
	}
	_, text, _ := net.SplitHostPort(e.Address)
	port, err := strconv.Atoi(text)
	if err != nil {
		return e // the probe reports the wrong address
	}
	e.Dial = func(ctx context.Context) (net.Conn, error) {
		if _, unreachable := c.unreachable.Load(e.Address); unreachable || c.via == viaPortForward {
			conn, err := c.forward(ctx, e.PodName, port)
			return conn, asDialError(err)
		}
		return c.dialAuto(ctx, e, port)
	}
	return e
}

// asDialError makes the probe quote the whole error, as a failure to connect.
func asDialError(err error) error {
	if err == nil {
		return nil
	}
	return &net.OpError{Op: "dial", Err: err}
}
