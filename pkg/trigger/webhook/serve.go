package webhook

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"golang.org/x/net/netutil"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/util/retry"
)

const (
	// publishInterval is how often the trigger checks that the API server still trusts its webhook. Another tool can remove
	// the certificate, for example when it installs etcdroll again.
	publishInterval = time.Minute
	// endpointDelay is how long the webhook goes on at shutdown. Until the API server knows that this pod is ending, a
	// closed port would let evictions pass without a review.
	endpointDelay = 5 * time.Second
	// maxConnections limits the memory for requests that have not arrived whole. A further connection waits until it is accepted.
	maxConnections = 2 * maxOpen
)

// Serve serves the webhook, and registers it for the evictions in the namespaces. home is the namespace of the trigger.
// stop waits for the last reviews.
func (v *Reviewer) Serve(ctx context.Context, address, home string, namespaces []string, client dynamic.Interface) (stop func(), err error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("--listen-evictions: %w", err)
	}
	certificate, err := newCertificate("etcdroll-trigger." + home + ".svc")
	if err != nil {
		return nil, fmt.Errorf("make a certificate: %w", err)
	}
	v.home = home
	s := v.server()
	s.TLSConfig = &tls.Config{Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS12}
	go func() { _ = s.ServeTLS(limited(listener), "", "") }()
	p := publisher{client: client, name: "etcdroll-evictions-" + home, certificate: certificate, namespaces: namespaces, log: v.Log}
	publish := func(ctx context.Context) {
		err := retry.RetryOnConflict(retry.DefaultBackoff, func() error { // another trigger may start at the same time
			return p.publish(ctx, time.Now())
		})
		if err != nil && ctx.Err() == nil {
			v.Log.Warn("the API server does not trust this webhook yet, so it may let evictions pass without a review", "error", err)
		}
	}
	publish(ctx)                                            // before this pod is Ready and receives requests
	go wait.UntilWithContext(ctx, publish, publishInterval) // in case another tool removes the certificate
	return func() {
		time.Sleep(endpointDelay) // until the API server sends its requests to another pod
		ctx, cancel := context.WithTimeout(context.Background(), longestLimit)
		defer cancel()
		_ = s.Shutdown(ctx)
	}, nil
}

// server closes no connection to make room, unlike that of package server, because Kubernetes would evict its pod. It only
// gives up on a request for which no API server waits any more.
func (v *Reviewer) server() *http.Server {
	s := &http.Server{
		Handler:        v,
		Protocols:      new(http.Protocols),
		MaxHeaderBytes: 4 << 10,
		ReadTimeout:    2 * longestLimit,
		WriteTimeout:   2 * longestLimit,

		ReadHeaderTimeout: longestLimit,
		IdleTimeout:       2 * time.Minute, // longer than the API server's, which so never sends on a connection that is closing
		ErrorLog:          slog.NewLogLogger(v.Log.Handler(), slog.LevelDebug),
	}
	s.Protocols.SetHTTP1(true) // with HTTP/2, maxConnections would not limit the requests
	return s
}

func limited(l net.Listener) net.Listener { return netutil.LimitListener(l, maxConnections) }
