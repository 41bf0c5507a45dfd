package reach

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"

	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// This file finds the way to a member for --via=auto.

const (
	// headStart spares the API server a port-forward to a pod that can be reached, which answers within milliseconds.
	headStart = 100 * time.Millisecond
	// directTimeout is how long to try the pod's address if the port-forward fails.
	directTimeout = 700 * time.Millisecond
)

// dialAuto takes the pod's address or a port-forward, whichever connects first.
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
	forwardAfter := headStart
	_, wasRefused := c.notOnLocalhost.Load(e.Address)
	if wasRefused {
		forwardAfter = directTimeout
	}
	race := time.AfterFunc(forwardAfter, forward)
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
	if wasRefused { // the address has had its whole time
		return other.conn, nil
	}
	return onTrial{other.conn, c, e.Address}, nil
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

// onTrial is a port-forward that may have won the race unfairly. It connects even to an etcd that does not listen on
// localhost, and only its first Read shows that.
type onTrial struct {
	net.Conn
	*connector
	address string
}

// Read gives the pod's address its whole time from then on, if the pod refuses the port-forward.
func (t onTrial) Read(b []byte) (int, error) {
	n, err := t.Conn.Read(b)
	if !errors.Is(err, errNotOnLocalhost) {
		return n, err
	}
	t.unreachable.Delete(t.address)
	if _, wasKnown := t.notOnLocalhost.LoadOrStore(t.address, true); !wasKnown {
		t.wrongTurns.Add(1)
	}
	return n, err
}
