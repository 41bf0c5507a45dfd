package probe

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/pkg/etcd"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// connectionState remembers why a connection failed. gRPC reports the reason only as a text,
// but explainNoConnection needs the error itself.
type connectionState struct {
	mu           sync.Mutex
	tcpConnected bool
	failure      error // nil if the connection has not failed
}

// record stores the error of connecting, of the TLS handshake or of using the connection; nil if there was none.
// gRPC's own error does not say the reason, so explainNoConnection takes it from here.
func (s *connectionState) record(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tcpConnected = s.tcpConnected || err == nil
	s.failure = err
}

// get returns whether there was a TCP connection to the member, and why the connection failed.
func (s *connectionState) get() (tcpConnected bool, failure error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tcpConnected, s.failure
}

// dialer returns the function that connects to the endpoint. gRPC's own dialer would use the HTTP proxy that an
// environment variable may name, but a proxy cannot reach pods.
func (s *connectionState) dialer(e etcd.Endpoint) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, address string) (conn net.Conn, err error) {
		if e.Dial != nil { // kubectl connects through a tunnel that ends in the pod
			conn, err = e.Dial(ctx)
			if err == nil && e.TLS == nil { // with TLS, the handshake records the failure
				conn = recordingConn{conn, s}
			}
		} else {
			conn, err = new(net.Dialer).DialContext(ctx, "tcp", address)
		}
		s.record(err)
		return conn, err
	}
}

// bufferSize fits the largest usual message, the list of members. gRPC's default is 32 KiB.
const bufferSize = 2 << 10

// dialOptions returns the gRPC options for a connection whose failures are recorded.
func (s *connectionState) dialOptions(e etcd.Endpoint) []grpc.DialOption {
	creds := insecure.NewCredentials()
	if e.TLS != nil {
		creds = recordingTLS{credentials.NewTLS(e.TLS), s}
	}
	return []grpc.DialOption{
		grpc.WithContextDialer(s.dialer(e)),
		grpc.WithTransportCredentials(creds),
		grpc.WithAuthority(authorityOf(e)),
		grpc.WithDisableServiceConfig(), // a service config could make gRPC repeat a call, and so move the leader twice
		grpc.WithDisableRetry(),
		grpc.WithReadBufferSize(bufferSize),
		grpc.WithWriteBufferSize(bufferSize),
	}
}

// recordingTLS is TLS that records why a handshake failed.
type recordingTLS struct {
	credentials.TransportCredentials
	state *connectionState
}

// ClientHandshake makes the TLS handshake, which verifies the member's certificate. It records why the
// handshake failed, because gRPC's own error does not say it.
func (r recordingTLS) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := r.TransportCredentials.ClientHandshake(ctx, authority, raw)
	r.state.record(err)
	if err != nil {
		return nil, nil, err
	}
	return recordingConn{conn, r.state}, info, nil
}

// Clone returns a copy that records to the same state.
func (r recordingTLS) Clone() credentials.TransportCredentials {
	return recordingTLS{r.TransportCredentials.Clone(), r.state}
}

// recordingConn records that the member refuses our client certificate. In TLS 1.3, the
// member does this only after the handshake: it sends an alert and closes the connection.
type recordingConn struct {
	net.Conn
	state *connectionState
}

// Read reads from the connection. If the member refuses our certificate with a TLS alert, Read records the
// alert, because gRPC reports only a closed connection.
func (c recordingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if isAlert(err) || isDialError(err) { // a tunnel learns only now that its far end could not connect
		c.state.record(err)
	}
	return n, err
}

// Write writes to the connection. If this fails, the member may have refused our certificate: it then sends a TLS
// alert and closes the connection. Write reads this alert, so that the message to the user can name the reason.
func (c recordingConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	if err != nil {
		_ = c.SetReadDeadline(time.Now().Add(alertTimeout))
		_, _ = c.Read(make([]byte, 1))
	}
	return n, err
}

// alertTimeout limits the reading of an alert. The alert has already arrived when a write
// fails.
const alertTimeout = 50 * time.Millisecond

// isAlert says that the member ended the connection with a TLS alert.
func isAlert(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "remote error"
}
