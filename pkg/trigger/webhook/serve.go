package webhook

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/util/retry"

	"github.com/etcdroll/etcdroll/internal/server"
)

const (
	// publishInterval is how often the trigger checks that the API server still trusts its webhook. Another tool can remove
	// the certificate, for example when it installs etcdroll again.
	publishInterval = time.Minute
	// endpointDelay is how long the webhook goes on at shutdown. Until the API server knows that this pod is ending, a
	// closed port would let evictions pass without a review.
	endpointDelay = 5 * time.Second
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
	s := server.New(v, Wait, v.Log)
	s.Protocols = new(http.Protocols)
	s.Protocols.SetHTTP1(true) // and not HTTP/2, because package server expects one request at a time on each connection
	s.TLSConfig = &tls.Config{Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS12}
	go func() { _ = s.ServeTLS(listener, "", "") }()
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
		time.Sleep(endpointDelay)      // until the API server sends its requests to another pod
		const answerTime = time.Second // for a review that has just begun and lasts for Wait
		ctx, cancel := context.WithTimeout(context.Background(), Wait+answerTime)
		defer cancel()
		_ = s.Shutdown(ctx)
	}, nil
}
