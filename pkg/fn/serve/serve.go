package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"runtime/debug"
	"sync/atomic"
	"time"

	"knative.dev/pkg/network/handlers"

	"github.com/etcdroll/etcdroll/internal/server"
	"github.com/etcdroll/etcdroll/internal/server/commandline"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/etcd/probe"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/events/otlp"
	"github.com/etcdroll/etcdroll/pkg/fn"
	"github.com/etcdroll/etcdroll/pkg/fn/apiserver"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/observe/clusterdns"
)

const (
	apiServerTimeout = 10 * time.Second // the process ends if the API server has not answered by then
	apiServerRetry   = time.Second      // pause between two tries to reach it
	quietPeriod      = 2 * time.Second  // at shutdown, the port closes after this time without a request
	shutdownTimeout  = 7 * time.Second  // requests under way may take this long after the port has closed

	// gcPercent is the value of GOGC. A low value saves memory and costs CPU time. The
	// function needs little CPU time.
	gcPercent = 30
)

// Version is the version of this process. main sets it.
var Version = "dev"

// Run runs roll-fn until ctx ends, and returns the exit code. checkpoint is nil except in tests.
func Run(ctx context.Context, args []string, getenv func(string) string, stdout, stderr io.Writer, checkpoint fn.Checkpoint) int {
	options, err := Parse(args, getenv, stdout)
	if err != nil {
		return commandline.Finish(stderr, "roll-fn", err, commandline.WrongSettings)
	}
	log := server.SetUpLogging(stderr, options.LogLevel)
	err = run(ctx, options, log, checkpoint)
	return commandline.Finish(stderr, "roll-fn", err, commandline.Failed)
}

// run serves events until ctx ends. For a fast cold start, it opens the port first and
// checks in the background that the API server answers. Requests that arrive meanwhile
// wait instead of failing.
func run(ctx context.Context, options Options, log *slog.Logger, checkpoint fn.Checkpoint) error {
	listener, err := net.Listen("tcp", options.Listen)
	if err != nil {
		return fmt.Errorf("--listen %s: %w", options.Listen, err)
	}
	defer func() { _ = listener.Close() }() // for errors below; otherwise the server has closed it
	if options.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	config, err := commandline.RESTConfig(options.Kubeconfig)
	if err != nil {
		return err
	}
	api, err := apiserver.New(config)
	if err != nil {
		return err
	}
	spans, err := otlp.New(ctx, options.Getenv, "roll-fn", Version, log)
	if err != nil {
		return err
	}
	defer spans.CloseAndLog(log)
	ping := api.Ping
	switch {
	case options.Senders.Anyone:
	case options.TokenReview:
		tokens := api.NewTokenReviewer(options.Senders)
		options.Senders.Tokens, ping = tokens, tokens.Ping
	default:
		tokens := api.NewTokenVerifier()
		options.Senders.Tokens = tokens
		ping = tokens.Ping // it asks the API server for the keys with which tokens are checked
	}
	handler, err := newHandler(options, api, log, checkpoint, ctx.Done())
	if err != nil {
		return err
	}
	if spans != nil {
		handler.Spans = spans
	}
	log.Info("listening", "address", listener.Addr().String(), "version", Version)
	if options.Senders.Anyone {
		log.Warn("events are not authenticated: anybody who reaches this port may start rollouts (--authentication=none)")
	}

	var apiServerAnswered atomic.Bool
	health := healthHandler(ctx, &apiServerAnswered)
	drainer := &handlers.Drainer{Inner: handler, HealthCheck: health, QuietPeriod: quietPeriod}
	s := server.New(routes(health, drainer), options.MaxWait, log)
	ended := make(chan error, 2)
	go func() { ended <- s.Serve(listener) }()
	go func() {
		if err := waitForAPIServer(ctx, ping, &apiServerAnswered); err != nil {
			ended <- fmt.Errorf("cannot start without the API server %s: %w", config.Host, err)
		}
	}()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	return drain(s, drainer, log)
}

// drain shuts the server down without losing an event. The requests in which roll-fn only waited for the next step of a
// rollout have ended with the context. drain waits until no new requests arrive, and gives the last ones time to finish.
func drain(server *http.Server, drainer *handlers.Drainer, log *slog.Logger) error {
	log.Info("shutting down")
	drainer.Drain()
	ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
	defer cancel()
	if err := server.Shutdown(ctx); err != nil {
		return fmt.Errorf("requests were still under way after %s: %w", shutdownTimeout, err)
	}
	return nil
}

// newHandler connects the parts of roll-fn.
func newHandler(options Options, api fn.API, log *slog.Logger, checkpoint fn.Checkpoint, stopping <-chan struct{}) (*fn.Handler, error) {
	host, _ := os.Hostname()
	h := &fn.Handler{
		Observer: observe.Observer{
			API: api, Clock: time.Now, Log: log, Unauthenticated: options.Senders.Anyone, Rehearse: options.Rehearse,
			NewEtcdAPI: func(l snapshot.Limits) members.API { return probe.Prober{MaxLag: l.MaxLag, MetricsOnDemand: true} },
			Resolve:    clusterdns.OfThisPod().Resolve,
		},
		Actor:      fn.Actor{API: api, Checkpoint: checkpoint, Home: server.PodNamespace()},
		Namespaces: options.Namespaces, Senders: options.Senders, MaxWait: options.MaxWait,
		Clock: time.Now, Log: log, Instance: cmp.Or(host, "roll-fn"), Stopping: stopping, Started: time.Now(),
	}
	if options.ToSink {
		sender, err := events.NewSender(events.SinkFromEnv(options.Getenv))
		if err != nil {
			return nil, fmt.Errorf("--continue=sink: %w", err)
		}
		h.Sink = sender
	}
	return h, nil
}

// waitForAPIServer tries until the API server answers. It returns the last error after
// apiServerTimeout.
func waitForAPIServer(ctx context.Context, ping func(context.Context) error, answered *atomic.Bool) error {
	ctx, cancel := context.WithTimeout(ctx, apiServerTimeout)
	defer cancel()
	for {
		oneTry, cancel := context.WithTimeout(ctx, apiServerTimeout/2) // leaves time for another try if this one hangs
		err := ping(oneTry)
		cancel()
		if err == nil {
			answered.Store(true)
			return nil
		}
		select {
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.Canceled) {
				return nil // the process is shutting down
			}
			return err
		case <-time.After(apiServerRetry):
		}
	}
}

// healthHandler answers /healthz and /readyz. roll-fn is ready after the API server has answered once, and until ctx ends.
func healthHandler(ctx context.Context, apiServerAnswered *atomic.Bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		switch {
		case ctx.Err() != nil:
			http.Error(w, "shutting down", http.StatusServiceUnavailable)
		case r.URL.Path == "/readyz" && !apiServerAnswered.Load():
			http.Error(w, "the API server has not answered yet", http.StatusServiceUnavailable)
		default:
			w.WriteHeader(http.StatusOK)
		}
	}
}

// routes gives all requests but the health probes to the drainer. At shutdown, the drainer waits until no more requests
// arrive. Health probes never stop, so they must not reach it.
func routes(health, drainer http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /healthz", health)
	mux.Handle("GET /readyz", health)
	mux.Handle("/", drainer)
	return mux
}
