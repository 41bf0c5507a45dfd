package reach

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// way connects after its delay. The bubble of synctest makes the times exact.
type way struct {
	net.Conn
	delay          time.Duration
	err            error
	dialed, closed bool
}

func (w *way) dial(ctx context.Context) (net.Conn, error) {
	w.dialed = true
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(w.delay):
		return w, w.err
	}
}

func (w *way) Close() error {
	w.closed = true
	return nil
}

func TestAutoTakesTheWayThatConnectsFirst(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		direct, forward       way
		refusedBefore         bool
		wantsForward          bool
		takes                 time.Duration
		forwards, closesSpare bool
	}{
		"in the cluster":       {direct: way{delay: ms}, takes: ms},
		"on a laptop":          {direct: way{delay: time.Hour}, forward: way{delay: 90 * ms}, wantsForward: true, takes: 190 * ms, forwards: true},
		"through a slow VPN":   {direct: way{delay: 300 * ms}, forward: way{delay: 900 * ms}, takes: 300 * ms, forwards: true, closesSpare: true},
		"without a permission": {direct: way{delay: 600 * ms}, forward: way{err: errors.New("forbidden")}, takes: 600 * ms, forwards: true},
		"after a refusal":      {direct: way{delay: 600 * ms}, refusedBefore: true, takes: 600 * ms},
		"with a slow forward":  {direct: way{delay: time.Hour}, forward: way{delay: 900 * ms}, wantsForward: true, takes: 1000 * ms, forwards: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				connector := NewConnector(ViaAuto, func(ctx context.Context, _ string, _ int) (net.Conn, error) { return c.forward.dial(ctx) })
				connector.direct = func(ctx context.Context, _, _ string) (net.Conn, error) { return c.direct.dial(ctx) }
				if c.refusedBefore {
					connector.notOnLocalhost.Store("pod:2379", true)
				}
				began := time.Now()
				conn, err := connector.withDial(etcd.Endpoint{Address: "pod:2379"}).Dial(t.Context())
				if took := time.Since(began); err != nil || (conn != &c.direct) != c.wantsForward || took != c.takes {
					t.Errorf("error %v after %s, port-forward: %t", err, took, conn != &c.direct)
				}
				time.Sleep(time.Minute)
				synctest.Wait()
				if c.forward.dialed != c.forwards || c.forward.closed != c.closesSpare {
					t.Errorf("the port-forward has begun: %t, and is closed: %t", c.forward.dialed, c.forward.closed)
				}
			})
		})
	}
}

// refusedForward is a port-forward to a pod whose etcd does not listen on localhost.
type refusedForward struct{ net.Conn }

func (refusedForward) Read([]byte) (int, error) {
	return 0, &net.OpError{Op: "dial", Err: errNotOnLocalhost}
}

func TestAUselessPortForwardDoesNotHideAnAddressThatIsSlower(t *testing.T) {
	member := startMember(t, 0xa0)
	var hasForwarded atomic.Bool
	connector := NewConnector(ViaAuto, func(context.Context, string, int) (net.Conn, error) {
		hasForwarded.Store(true)
		conn, err := net.Dial("tcp", member)
		return refusedForward{conn}, err
	})
	connector.direct = func(ctx context.Context, network, address string) (net.Conn, error) {
		if !hasForwarded.Load() { // so slow that the port-forward wins
			<-ctx.Done()
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	reading := connector.Members(snapshot.DefaultLimits()).Probe(t.Context(), []etcd.Endpoint{{Address: member}}, etcd.Credentials{})
	if m := reading.Members[0]; !m.Reached {
		t.Errorf("%+v", m)
	}
}
