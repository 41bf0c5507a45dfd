package reach

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// Both members have the same unreachable address, so only the pod's name leads to
// the right member.
func TestMembersAreAskedThroughTheAPIServer(t *testing.T) {
	f := &forwardingServer{t: t, pods: map[string]string{"etcd-0": startMember(t, 0xa0), "etcd-1": startMember(t, 0xa1)}}
	m := NewConnector(viaPortForward, f.start()).Members(snapshot.DefaultLimits())
	reading := m.Probe(t.Context(), []etcd.Endpoint{
		{Index: 0, Address: "10.0.0.1:2379", PodName: "etcd-0"}, {Index: 1, Address: "10.0.0.1:2379", PodName: "etcd-1"},
	}, etcd.Credentials{})
	for i, want := range []snapshot.ID{0xa0, 0xa1} {
		if got := reading.Members[i]; !got.Reached || got.ID != want || got.Version != "3.6.16" {
			t.Errorf("member %d: %+v", i, got)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, want := range []string{"etcd-0:2379", "etcd-1:2379"} {
		if !slices.Contains(f.forwarded, want) {
			t.Errorf("forwarded to %v, want %s among them", f.forwarded, want)
		}
	}
}

func TestClosingAConnectionEndsItsPortForward(t *testing.T) {
	f := &forwardingServer{t: t, pods: map[string]string{"etcd-0": startMember(t, 0xa0)}}
	conn, err := f.start()(t.Context(), "etcd-0", 2379)
	if err != nil {
		t.Fatal(err)
	}
	if err := conn.Close(); err != nil {
		t.Error(err)
	}
	select {
	case <-f.closedPods:
	case <-time.After(5 * time.Second):
		t.Fatal("the port-forward is still open")
	}
}

func TestTheReasonForAFailedPortForwardIsReported(t *testing.T) {
	const nobodyListens = "127.0.0.1:1"
	f := &forwardingServer{t: t, pods: map[string]string{"etcd-0": nobodyListens}}
	conn, err := f.start()(t.Context(), "etcd-0", 2379)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	_ = conn.SetReadDeadline(time.Now().Add(5 * time.Second))
	if _, err := conn.Read(make([]byte, 1)); err == nil || !golden.Matches(t, "", err.Error()) {
		t.Errorf("%v", err)
	}
}

func TestAPortForwardDoesNotStartAfterItsContextHasEnded(t *testing.T) {
	f := &forwardingServer{t: t}
	dial := f.start()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := dial(ctx, "etcd-0", 2379); err == nil {
		t.Error("the port-forward started")
	}
}

// unreachable is an address for which the kernel returns an error at once.
const unreachable = "255.255.255.255:2379"

func TestAutoForwardsOnlyToPodsThatItCannotReach(t *testing.T) {
	member := startMember(t, 0xa0)
	var forwarded []string
	portForward := func(_ context.Context, pod string, _ int) (net.Conn, error) {
		forwarded = append(forwarded, pod)
		return net.Dial("tcp", member)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	refusing := listener.Addr().String()
	_ = listener.Close() // from now on, the kernel refuses connections to this port
	for name, c := range map[string]struct {
		via       string
		address   string
		forwarded bool // the connections are port-forwards
		fails     bool
	}{
		"auto, the pod answers":              {via: ViaAuto, address: member},
		"auto, the pod refuses":              {via: ViaAuto, address: refusing, fails: true},
		"auto, the pod cannot be reached":    {via: ViaAuto, address: unreachable, forwarded: true},
		"direct, the pod cannot be reached":  {via: viaDirect, address: unreachable, fails: true},
		"port-forward, the pod would answer": {via: viaPortForward, address: member, forwarded: true},
	} {
		t.Run(name, func(t *testing.T) {
			forwarded = nil
			connector := NewConnector(c.via, portForward)
			for range 2 { // the second connection must take the same way
				e := connector.withDial(etcd.Endpoint{Address: c.address, PodName: "etcd-0"})
				conn, err := dialEndpoint(t.Context(), e)
				if (err != nil) != c.fails {
					t.Errorf("error %v, want one: %t", err, c.fails)
				}
				if err == nil {
					_ = conn.Close()
				}
			}
			var want []string
			if c.forwarded {
				want = []string{"etcd-0", "etcd-0"}
			}
			if !slices.Equal(forwarded, want) {
				t.Errorf("port-forwards to %v, want %v", forwarded, want)
			}
		})
	}
}

// dialEndpoint opens the connection that an etcd client would use for this endpoint.
func dialEndpoint(ctx context.Context, e etcd.Endpoint) (net.Conn, error) {
	if e.Dial != nil {
		return e.Dial(ctx)
	}
	var d net.Dialer
	return d.DialContext(ctx, "tcp", e.Address)
}

// With --via=auto, the command tries the pod's address, and then a port-forward. The user must see why each
// of them failed.
func TestAutoReportsTheErrorsOfBothConnections(t *testing.T) {
	forbidden := errors.New("pods/portforward is forbidden")
	connector := NewConnector(ViaAuto, func(context.Context, string, int) (net.Conn, error) { return nil, forbidden })
	_, err := connector.withDial(etcd.Endpoint{Address: unreachable, PodName: "etcd-0"}).Dial(t.Context())
	if !errors.Is(err, forbidden) || !strings.Contains(err.Error(), "255.255.255.255") {
		t.Errorf("%v", err)
	}
}

// The plugin decides like roll-fn, to show the next step. It must never carry out this step.
func TestThePluginMovesNoLeader(t *testing.T) {
	m := NewConnector(viaDirect, nil).Members(snapshot.DefaultLimits())
	if err := m.MoveLeader(t.Context(), etcd.Endpoint{}, etcd.Credentials{}, 1); err == nil {
		t.Error("no error")
	}
}

func TestAMemberThatCannotBeAskedHasTheErrorOfThePortForward(t *testing.T) {
	forbid := func(context.Context, string, int) (net.Conn, error) {
		return nil, errors.New("pods/portforward is forbidden")
	}
	for _, via := range []string{ViaAuto, viaPortForward} {
		endpoints := []etcd.Endpoint{{Address: unreachable, PodName: "etcd-0"}}
		m := NewConnector(via, forbid).Members(snapshot.DefaultLimits()).Probe(t.Context(), endpoints, etcd.Credentials{}).Members[0]
		if m.Problem != snapshot.Unreachable || !strings.Contains(m.Detail, "is forbidden") || strings.Contains(m.Detail, "TLS") {
			t.Errorf("%s: %+v", via, m)
		}
	}
}
