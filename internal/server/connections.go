package server

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
)

// connections limits the number of open connections to maxConnections. If a client opens
// one more, the server closes the connection on which it has waited longest for a request.
// So an attacker who keeps many connections open cannot block the kubelet and the senders
// of events.
//
// A connection stays open while its request is handled, which may take half a minute.
type connections struct {
	mu       sync.Mutex
	waiting  []net.Conn // the server waits for a request on these, and longest on the first
	keptOpen []net.Conn // the server handles a request on these, so closeOldest must not close them
}

// stateChanged is called by http.Server when the state of a connection changes. From then on, the
// connection counts as waiting anew. If there are too many connections, it closes the one that has
// waited longest.
func (c *connections) stateChanged(conn net.Conn, state http.ConnState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	wasOpen := c.forget(conn)
	switch state {
	case http.StateNew:
		if c.count() >= maxConnections {
			c.closeOldest()
		}
		c.waiting = append(c.waiting, conn)
	case http.StateActive, http.StateIdle:
		if wasOpen {
			c.waiting = append(c.waiting, conn)
		}
	}
}

// closeOldest closes the connection on which the server has waited longest for a request. There
// always is one, because keepOpen leaves some connections for new requests.
func (c *connections) closeOldest() {
	_ = c.waiting[0].Close()
	c.forget(c.waiting[0])
}

// keepOpen protects a connection from closeOldest while its request is handled. At most maxKeptOpen connections
// are protected, so that closeOldest can always close one for a new request.
func (c *connections) keepOpen(conn net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.keptOpen) < maxKeptOpen && c.forget(conn) {
		c.keptOpen = append(c.keptOpen, conn)
	}
}

// forget takes a connection out of its list. It returns false for one that closeOldest has closed,
// because http.Server may still report changes of it.
func (c *connections) forget(conn net.Conn) (wasOpen bool) {
	before := c.count()
	isIt := func(other net.Conn) bool { return other == conn }
	c.waiting, c.keptOpen = slices.DeleteFunc(c.waiting, isIt), slices.DeleteFunc(c.keptOpen, isIt)
	return c.count() < before
}

func (c *connections) count() int { return len(c.waiting) + len(c.keptOpen) }

// connKey is the context key for the connection of a request.
type connKey struct{}

// withConnection stores the connection in the context of its requests.
func withConnection(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, conn)
}

// When there are too many connections, the server closes the oldest. keepOpenDuringRequests protects a connection
// from this, from the arrival of the whole request until the response. Requests without a body, such as health
// probes, are answered at once and need no protection.
func (c *connections) keepOpenDuringRequests(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if conn, ok := r.Context().Value(connKey{}).(net.Conn); ok {
			r.Body = &bodyWithEnd{r.Body, func() { c.keepOpen(conn) }}
		}
		next.ServeHTTP(w, r)
	})
}

// bodyWithEnd calls onEnd when the whole request has arrived. From then on, the server works on the request, and
// must not close its connection.
type bodyWithEnd struct {
	io.ReadCloser
	onEnd func()
}

// Read calls onEnd when the client has sent the whole body. From then on, the server works on the request, and
// must not close its connection.
func (b *bodyWithEnd) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) {
		b.onEnd()
	}
	return n, err
}
