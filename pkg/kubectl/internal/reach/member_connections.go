package reach

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"syscall"
	"time"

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

	unreachable sync.Map // has the addresses that need a port-forward, so that they are not tried again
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
	return m.Prober.Probe(ctx, lookup.Map(endpoints, m.withDial), who)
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

const (
	// headStart spares the API server a port-forward to a pod that can be reached, which answers within milliseconds.
	headStart = 100 * time.Millisecond
	// directTimeout is how long to try the pod's address if the port-forward fails.
	directTimeout = 700 * time.Millisecond
)

// dialAuto takes the pod's address or a port-forward, whichever connects first. From far away, the pod's address still
// wins if it works, because a port-forward needs several round trips.
func (c *connector) dialAuto(ctx context.Context, e etcd.Endpoint, port int) (net.Conn, error) {
	directCtx, stopDirect := context.WithTimeout(ctx, directTimeout)
	defer stopDirect()
	forwarded := make(chan dialed, 1)
	forward := func() {
		conn, err := c.forward(ctx, e.PodName, port)
		forwarded <- dialed{conn, err}
		if err == nil {
			stopDirect()
		}
	}
	race := time.AfterFunc(headStart, forward)
	conn, err := c.direct(directCtx, "tcp", e.Address)
	hasRaced := !race.Stop()
	// If the pod refuses the connection, its address works. A port-forward would not help.
	refused := errors.Is(err, syscall.ECONNREFUSED)
	if err == nil || refused || ctx.Err() != nil {
		if hasRaced {
			go closeUnused(forwarded)
		}
		return conn, err
	}
	if !hasRaced {
		forward()
	}
	other := <-forwarded
	if other.err != nil {
		return nil, asDialError(fmt.Errorf("%w; and through the API server: %w", err, other.err))
	}
	c.unreachable.Store(e.Address, true)
	return other.conn, nil
}

type dialed struct {
	conn net.Conn
	err  error
}

func closeUnused(forwarded <-chan dialed) {
	if unused := <-forwarded; unused.err == nil {
		_ = unused.conn.Close()
	}
}

// asDialError makes the probe quote the whole error, as a failure to connect.
func asDialError(err error) error {
	if err == nil {
		return nil
	}
	return &net.OpError{Op: "dial", Err: err}
}
