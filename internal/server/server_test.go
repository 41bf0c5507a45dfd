package server

import (
	"bufio"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// testServer answers a POST only when the test closes mayAnswer. It answers other requests
// at once.
type testServer struct {
	address   string
	arrived   chan bool // receives a value when a whole POST request has been read
	mayAnswer chan bool
}

// startServer starts a server that reports each POST in arrived, and answers it only when the test closes
// mayAnswer. The server runs until the test ends.
func startServer(t *testing.T) testServer {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	h := testServer{listener.Addr().String(), make(chan bool, 10*maxConnections), make(chan bool)}
	s := New(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			if _, err := io.Copy(io.Discard, r.Body); err == nil {
				h.arrived <- true
				<-h.mayAnswer
			}
		}
	}), time.Minute, slog.New(slog.DiscardHandler))
	go func() { _ = s.Serve(listener) }()
	t.Cleanup(func() { _ = s.Close() })
	return h
}

// connectAndSend opens a connection and sends the text. It does not wait for a response.
func connectAndSend(t *testing.T, address, text string) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	_ = c.SetDeadline(time.Now().Add(10 * time.Second))
	_, _ = io.WriteString(c, text)
	return c
}

// readStatus returns the status of the response, or 0 if the server has closed the connection.
func readStatus(c net.Conn) int {
	r, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return 0
	}
	_ = r.Body.Close()
	return r.StatusCode
}

const (
	getRequest  = "GET / HTTP/1.1\r\nHost: x\r\n\r\n"
	postHeaders = "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n"
	postRequest = postHeaders + "xx"
)

func TestHeadersAreLimitedTo16KiB(t *testing.T) {
	address := startServer(t).address
	for bytes, want := range map[int]int{
		16 << 10:     http.StatusOK,
		16<<10 + 1:   http.StatusRequestHeaderFieldsTooLarge,
		16<<10 + 5e3: http.StatusRequestHeaderFieldsTooLarge, // net/http itself refuses so many bytes
	} {
		head, tail := "GET / HTTP/1.1\r\nHost: x\r\nX: ", "\r\n\r\n"
		text := head + strings.Repeat("x", bytes-len(head)-len(tail)) + tail
		if got := readStatus(connectAndSend(t, address, text)); got != want {
			t.Errorf("%d bytes: status %d, want %d", bytes, got, want)
		}
	}
}

// An attacker opens many connections, and sends the same text on each. The server must
// still answer a new request, and an older request that it is handling.
// Case KN-15 in test/checks/cases.
func TestManyConnectionsDoNotBlockOtherRequests(t *testing.T) {
	for name, text := range map[string]string{
		"nothing":                        "",
		"a request that is answered":     getRequest,
		"half of the headers":            postHeaders[:20],
		"half of the body":               postHeaders + "x",
		"a request that takes very long": postRequest,
	} {
		t.Run(name, func(t *testing.T) {
			h := startServer(t)
			older := connectAndSend(t, h.address, postRequest)
			<-h.arrived
			var attack []net.Conn
			for range 3 * maxConnections {
				attack = append(attack, connectAndSend(t, h.address, text))
			}
			if got := readStatus(connectAndSend(t, h.address, getRequest)); got != http.StatusOK {
				t.Errorf("new request: status %d", got)
			}
			close(h.mayAnswer)
			if got := readStatus(older); got != http.StatusOK {
				t.Errorf("older request: status %d", got)
			}
			if n := countOpen(attack); n > maxConnections {
				t.Errorf("%d connections are open", n)
			}
		})
	}
}

// countOpen counts the connections that the server has not closed.
func countOpen(connections []net.Conn) int {
	var all sync.WaitGroup
	var n atomic.Int32
	for _, c := range connections {
		all.Go(func() {
			_ = c.SetReadDeadline(time.Now().Add(200 * time.Millisecond))
			if _, err := io.Copy(io.Discard, c); errors.Is(err, os.ErrDeadlineExceeded) {
				n.Add(1)
			}
		})
	}
	all.Wait()
	return int(n.Load())
}
