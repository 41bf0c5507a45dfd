package writer

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
)

// failingMember answers its first writes with these errors, and accepts the others.
type failingMember struct {
	etcdserverpb.UnimplementedKVServer
	mu       sync.Mutex
	failures []error
}

func (m *failingMember) Put(context.Context, *etcdserverpb.PutRequest) (*etcdserverpb.PutResponse, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.failures) == 0 {
		return &etcdserverpb.PutResponse{}, nil
	}
	err := m.failures[0]
	m.failures = m.failures[1:]
	return nil, err
}

func TestFillRepeatsOnlyADroppedWriteAndOnlyOnce(t *testing.T) {
	for name, c := range map[string]struct {
		failures []error
		want     error
	}{
		"dropped":                   {[]error{rpctypes.ErrGRPCTimeout}, nil},
		"dropped with a connection": {[]error{rpctypes.ErrGRPCTimeoutDueToConnectionLost}, nil},
		"dropped twice":             {[]error{rpctypes.ErrGRPCTimeout, rpctypes.ErrGRPCTimeout}, rpctypes.ErrTimeout},
		"refused":                   {[]error{rpctypes.ErrGRPCNoSpace}, rpctypes.ErrNoSpace},
	} {
		t.Run(name, func(t *testing.T) {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			server := grpc.NewServer()
			etcdserverpb.RegisterKVServer(server, &failingMember{failures: c.failures})
			go func() { _ = server.Serve(listener) }()
			defer server.Stop()
			if err := Fill(t.Context(), []string{listener.Addr().String()}, 1, 1<<20); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}
