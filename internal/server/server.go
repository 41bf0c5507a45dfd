// Package server has what the trigger and roll-fn both need: an HTTP server with limits, the logger, and the
// namespace of their pod.
package server

import (
	"log/slog"
	"net/http"
	"time"
)

const (
	// maxHeader is the greatest size of the request line and the headers together, in
	// bytes. net/http accepts headerSlack more than its setting MaxHeaderBytes.
	maxHeader   = 16 << 10
	headerSlack = 4 << 10

	// maxConnections limits the memory for unfinished requests. One needs up to 400 KiB
	// if it has many small headers.
	maxConnections = 100
	// maxKeptOpen is how many connections at most are certain to stay open while their requests
	// are handled. The others are left for health probes and new requests.
	maxKeptOpen = 80
)

// New returns an HTTP server that slow or very many clients cannot block. maxWait is how long the
// handler may poll before it responds.
func New(handler http.Handler, maxWait time.Duration, log *slog.Logger) *http.Server {
	c := &connections{}
	return &http.Server{
		Handler:           c.keepOpenDuringRequests(handler),
		ConnContext:       withConnection,
		ConnState:         c.stateChanged,
		MaxHeaderBytes:    maxHeader - headerSlack, // net/http accepts this much more than the setting
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       15 * time.Second,
		WriteTimeout:      maxWait + 15*time.Second,
		IdleTimeout:       2 * time.Minute,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug), // mostly about broken connections
	}
}
