// Package unfinished attacks a server with requests that never end.
package unfinished

import (
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"
)

// The containers in config/ have this memory limit, in bytes, and this variable. It makes Go free memory before
// the limit is reached.
const (
	MemoryLimit = 128 << 20
	Env         = "GOMEMLIMIT=96MiB"
)

// Requests sends the beginnings of this many requests, each over its own connection. The
// connections stay open until the caller calls hangUp.
func Requests(address string, count int) (hangUp func(), err error) {
	var (
		all         sync.WaitGroup
		connections = make([]net.Conn, count)
		failures    = make([]error, count)
	)
	for i := range count {
		all.Go(func() {
			connections[i], failures[i] = net.DialTimeout("tcp", address, 10*time.Second)
			if failures[i] == nil {
				// An error means that the server has closed the connection, as it may.
				_ = connections[i].SetWriteDeadline(time.Now().Add(5 * time.Second))
				_, _ = io.WriteString(connections[i], kinds[i%len(kinds)])
			}
		})
	}
	all.Wait()
	hangUp = func() {
		for _, c := range connections {
			if c != nil {
				_ = c.Close()
			}
		}
	}
	for _, failure := range failures {
		if failure != nil {
			hangUp()
			return nil, failure
		}
	}
	return hangUp, nil
}

// The first lines of a request, without the empty line that ends its header.
const (
	begin  = "POST /dead-letters HTTP/1.1\r\nHost: x\r\nContent-Type: application/cloudevents+json\r\n"
	length = "Content-Length: 65536\r\n"
)

// kinds are the requests. The first two never end their header, and the others never end their body. Many small headers use the most memory, because the server puts each
// of them into a map.
var kinds = []string{
	begin + "X: " + strings.Repeat("x", 16_000),
	begin + smallHeaders(16_000),
	begin + length + "\r\n" + strings.Repeat("x", 65_000),
	begin + length + smallHeaders(16_000) + "\r\n" + strings.Repeat("x", 65_000),
}

// smallHeaders returns many short headers, with this many bytes in all.
func smallHeaders(bytes int) string {
	var b strings.Builder
	for i := 0; b.Len() < bytes; i++ {
		fmt.Fprintf(&b, "%s:\r\n", strconv.FormatInt(int64(i), 36))
	}
	return b.String()
}
