package trigger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"runtime/debug"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/util/workqueue"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/server"
	"github.com/etcdroll/etcdroll/pkg/events"
)

const (
	// preflightTimeout limits the first requests to the API server.
	preflightTimeout = 10 * time.Second
	// shutdownTimeout is how long the trigger waits at shutdown for responses of roll-fn.
	shutdownTimeout = 10 * time.Second
	// gcPercent is the value of GOGC, unless the user has set it. The default of 100 would double the memory of this process.
	// A value of 20 costs a few milliseconds of CPU time every few seconds during rollouts, and almost nothing otherwise.
	gcPercent = 20
)

// refusalGrace is how long the trigger waits after a refused request before it checks its permissions again. An API server
// that has just started refuses everything for a moment, until it has read its RBAC rules.
var refusalGrace = 30 * time.Second

// Run runs the trigger until ctx ends, and then returns nil. It returns an error if the trigger cannot continue.
func Run(ctx context.Context, options Options, log *slog.Logger) error {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	health, metrics := &Health{reviewsEvictions: options.ListenEvictions != ""}, NewMetrics()
	stopServer, err := listen(options.Listen, health, metrics, log)
	if err != nil {
		return err
	}
	defer stopServer()
	sender, err := events.NewSender(options.Sink)
	if errors.Is(err, events.ErrNoSink) { // wait until a SinkBinding sets the sink, which restarts this pod
		health.SetSinkProblem(err.Error())
		log.Error(err.Error())
		<-ctx.Done()
		return nil
	}
	if err != nil {
		return err
	}
	clients, err := connect(options, metrics)
	if err != nil {
		return err
	}
	watching, stopWatching := context.WithCancel(context.WithoutCancel(ctx)) // the last reviews of evictions still need the cache
	defer stopWatching()
	store := newCache(watching, clients, options.Scope)
	t := New(store, sender, options, health, metrics, log)
	defer t.queue.ShutDown()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if options.ListenEvictions != "" {
		t.review(clients.reviews, newPermits(options, clients))
	}
	if err := store.Sync(ctx, options.SyncTimeout, t.Changed); err != nil {
		return nilIfStopped(ctx, err)
	}
	if t.reviewer != nil {
		stopReviewing, err := t.reviewer.Serve(ctx, options.ListenEvictions, options.leaseNamespace(), options.Scope.Namespaces, clients.dynamic)
		if err != nil {
			return err
		}
		defer stopReviewing()
	}
	health.SetSynced()
	debug.FreeOSMemory() // filling the caches needs much more memory than keeping them
	t.mu.Lock()
	sets := len(t.states)
	t.mu.Unlock()
	log.Info("watching", "version", options.Version, "sets", sets, "sink", sender.URL(), "namespaces", options.Scope.Namespaces)
	var checking sync.WaitGroup
	for _, n := range store.namespaces {
		checking.Go(func() { cancel(t.followNamespace(ctx, store, n, options.SyncTimeout)) })
	}
	err = t.sendEvents(ctx, options, clients)
	cancel(nil)
	checking.Wait()
	return cmp.Or(err, nilIfStopped(ctx, context.Cause(ctx))) // ctx ends with a signal, or with the last namespace
}

// New returns a trigger that does not send events yet.
func New(store Store, sink Poster, options Options, health *Health, metrics *Metrics, log *slog.Logger) *Trigger {
	t := &Trigger{
		Store: store, Sink: sink, Limits: options.Limits, Health: health, Metrics: metrics, Log: log, Spans: options.Spans,
		Unauthenticated: options.Authentication == keys.AuthenticationNone,
		queue:           &leaderQueue{TypedDelayingInterface: workqueue.NewTypedDelayingQueue[string]()},
		delay:           workqueue.NewTypedItemExponentialFailureRateLimiter[string](firstDelay, maxDelay),
		states:          map[string]*setState{},
		vanished:        map[string]vanished{},
		deleted:         cache.NewExpiring(),
	}
	metrics.Registry.MustRegister(t)
	return t
}

// sendEvents sends events until ctx ends. With leader election, it sends them only while it holds the lease.
func (t *Trigger) sendEvents(ctx context.Context, options Options, clients apiClients) error {
	work := func(ctx context.Context) {
		t.Metrics.SetLeading()
		t.Log.Info("sending", "workers", options.Workers)
		t.runWorkers(ctx, options.Workers)
	}
	if !options.LeaderElect {
		work(ctx)
		return nil
	}
	return Lease{
		Client: clients.coordination, Namespace: options.leaseNamespace(), Name: options.LeaseName, Identity: identity(), Owner: clients.leaseOwner,
		Duration: 15 * time.Second, Renew: 10 * time.Second, Retry: 2 * time.Second,
	}.Lead(ctx, work)
}

// runWorkers sends events about the StatefulSets in the queue, until ctx ends. Then it waits for the last responses, but not
// longer than shutdownTimeout.
func (t *Trigger) runWorkers(ctx context.Context, workers int) {
	sending, cancel := context.WithCancel(context.WithoutCancel(ctx)) // for requests that are under way when ctx ends
	defer cancel()
	stop := context.AfterFunc(ctx, func() {
		t.queue.ShutDown()
		time.AfterFunc(shutdownTimeout, cancel)
	})
	defer stop()
	t.takeOver()
	var all sync.WaitGroup
	all.Go(func() { t.followSettings(ctx) })
	for range workers {
		all.Go(func() {
			for {
				key, shutdown := t.queue.Get()
				if shutdown || ctx.Err() != nil { // a queue that is shut down still hands out what it has
					return
				}
				t.sendIfDue(sending, key)
				t.queue.Done(key)
			}
		})
	}
	all.Wait()
}

// listen serves health probes, metrics and dead letters. It is called first, so that /readyz can say why the trigger is not
// ready yet.
func listen(address string, health *Health, metrics *Metrics, log *slog.Logger) (stop func(), err error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("--listen: %w", err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", statusHandler(func() string { return "" })) // if only a restart can help, the process ends by itself
	mux.HandleFunc("GET /readyz", statusHandler(health.WhyNotReady))
	mux.HandleFunc("POST /dead-letters", deadLetters(metrics, log))
	mux.Handle("GET /metrics", metrics.Handler())
	const maxWait = 0 // all these requests are answered at once
	s := server.New(mux, maxWait, log)
	go func() { _ = s.Serve(listener) }()
	return func() { _ = s.Close() }, nil
}

// nilIfStopped returns nil instead of an error that was caused by the shutdown.
func nilIfStopped(ctx context.Context, err error) error {
	if errors.Is(context.Cause(ctx), context.Canceled) {
		return nil
	}
	return err
}

// identity names this replica in the lease.
func identity() string {
	host, _ := os.Hostname()
	return fmt.Sprintf("%s-%d", cmp.Or(host, "unknown"), os.Getpid())
}
