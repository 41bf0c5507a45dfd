package reach

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/go-logr/logr"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/streaming/pkg/httpstream"
)

// PortForwarder connects to pods through the API server, as kubectl port-forward does.
type PortForwarder struct {
	Config    *rest.Config
	Client    kubernetes.Interface
	Namespace string
}

// Dial starts a port-forward for this one connection. Closing the connection ends it. client-go only logs why a
// port-forward fails, so the connection keeps the logger, and returns the logged reason.
func (f PortForwarder) Dial(ctx context.Context, pod string, port int) (net.Conn, error) {
	log := &reasonLogger{}
	lifetime, stop := context.WithCancel(logr.NewContext(context.Background(), logr.New(log)))
	conn, err := f.startAndConnect(ctx, lifetime, pod, port)
	if err != nil {
		stop()
		return nil, fmt.Errorf("port-forward to %s: %w", pod, err)
	}
	return &forwardedConn{conn, pod, stop, log}, nil
}

// startAndConnect starts a port-forward that runs until lifetime is done, and connects to it.
// ctx limits only how long this may take.
func (f PortForwarder) startAndConnect(ctx, lifetime context.Context, pod string, port int) (net.Conn, error) {
	dialer, err := f.dialer(pod)
	if err != nil {
		return nil, err
	}
	ready, ended := make(chan struct{}), make(chan error, 1)
	ports := []string{fmt.Sprintf(":%d", port)} // any free local port, and this one in the pod
	forwarder, err := portforward.NewOnAddressesForStreamingWithContext(lifetime, dialer, []string{"127.0.0.1"}, ports, ready, nil, nil)
	if err != nil {
		return nil, err
	}
	go func() { ended <- forwarder.ForwardPorts() }()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case err := <-ended:
		return nil, err
	case <-ready:
	}
	forwarded, err := forwarder.GetPorts()
	if err != nil {
		return nil, err
	}
	var d net.Dialer
	return d.DialContext(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", forwarded[0].Local))
}

// dialer uses WebSocket, or SPDY for older API servers.
func (f PortForwarder) dialer(pod string) (httpstream.Dialer, error) {
	url := f.Client.CoreV1().RESTClient().Post().Resource("pods").Namespace(f.Namespace).Name(pod).SubResource("portforward").URL()
	transport, upgrader, err := spdy.RoundTripperFor(f.Config)
	if err != nil {
		return nil, err
	}
	overSPDY := spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: transport}, http.MethodPost, url)
	overWebSocket, err := portforward.NewSPDYOverWebsocketDialerForStreaming(url, f.Config)
	if err != nil {
		return nil, err
	}
	return portforward.NewFallbackDialerForStreaming(overWebSocket, overSPDY, func(err error) bool {
		return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err)
	}), nil
}

// forwardedConn is a connection through a port-forward.
type forwardedConn struct {
	net.Conn
	pod  string
	stop func()        // ends the port-forward
	log  *reasonLogger // knows why the port-forward has failed
}

// A port-forward ends at localhost in the pod, so it misses a healthy member that listens only on the pod's address.
var errNotOnLocalhost = errors.New("the pod refuses the port-forward; if etcd runs, add 127.0.0.1 to its --listen-client-urls")

// Read replaces an error with the reason why the port-forward failed, if that is known. That counts as a failure to
// connect. Otherwise the probe would take it for a member that hangs up, and suspect the settings for TLS.
func (c *forwardedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	reason := c.log.reason.Load()
	switch {
	case err == nil, reason == nil, memberHungUp(*reason):
		return n, err
	case strings.Contains(*reason, "connection refused"):
		return n, &net.OpError{Op: "dial", Err: errNotOnLocalhost}
	}
	return n, &net.OpError{Op: "dial", Err: fmt.Errorf("port-forward to %s: %s", c.pod, *reason)}
}

// memberHungUp says that the port-forward had reached the member. The container runtime sends only a text.
func memberHungUp(reason string) bool {
	return strings.Contains(reason, "connection reset by peer") || strings.Contains(reason, "broken pipe")
}

// Close also ends the port-forward.
func (c *forwardedConn) Close() error {
	defer c.stop()
	return c.Conn.Close()
}

// reasonLogger is a logger that only keeps why a port-forward has failed.
type reasonLogger struct{ reason atomic.Pointer[string] }

// Error implements logr.LogSink. client-go logs one reason before it closes the connection. The goroutines that copy
// the data may log too, before or after that, but they only notice that the port-forward has ended.
func (l *reasonLogger) Error(err error, message string, _ ...any) {
	if strings.HasPrefix(message, "Error copying") {
		return
	}
	if err != nil {
		message = err.Error()
	}
	l.reason.Store(&message)
}

// The other methods of a logger do nothing.

func (*reasonLogger) Init(logr.RuntimeInfo)            {}
func (*reasonLogger) Enabled(int) bool                 { return false }
func (*reasonLogger) Info(int, string, ...any)         {}
func (l *reasonLogger) WithValues(...any) logr.LogSink { return l }
func (l *reasonLogger) WithName(string) logr.LogSink   { return l }
