package main

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

const (
	members            = 3
	writesOfEachClient = 20
	clientsPort        = "8080"
	// The leader starts in the pod that is replaced first, which is the hardest case with etcdroll and without.
	firstLeader = members - 1
	// startTimeout includes the download of etcd's image.
	startTimeout = 15 * time.Minute
)

// What the story asks of the clients. The answer to each is a measurement.
const (
	askBegin = "begin"
	askLook  = "look"
	askEnd   = "end"
)

// measurement is what has happened to one etcd since askBegin.
type measurement struct {
	From, To           time.Time
	Restarts           int
	Planned, Unplanned int
	FailedWrites       int
	Pauses             []writer.Pause
	LongestPause       time.Duration
	// LastError is the answer to the latest failed write.
	LastError string
	// Settled says that all pods are Ready on the latest template, and that every client writes.
	Settled bool
	// Acknowledged counts all writes, also those before askBegin.
	Acknowledged int

	// stillPaused says that the story has not waited for the end of the longest pause.
	stillPaused bool
}

// clientsPod writes to one etcd, and watches its members.
type clientsPod struct {
	clients writer.Clients
	members *observer.Observer

	mu   sync.Mutex
	mark observer.Mark
}

// serveClients opens its port only when the clients write, so that the pod is Ready then.
func serveClients(ctx context.Context, namespace string) error {
	config, err := rest.InClusterConfig()
	if err != nil {
		return err
	}
	api, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	set := &etcdset.Set{Client: api, Options: etcdset.Options{Namespace: namespace, Name: "etcd", Replicas: members}}
	pod := &clientsPod{}
	if pod.members, err = observer.StartCheap(ctx, api, namespace, set.Name); err != nil {
		return err
	}
	if err := pod.members.Until(ctx, startTimeout, "the members do not start", observer.View.AllUp); err != nil {
		return err
	}
	// This also outlasts a DNS cache that still says that the names of the pods do not exist.
	if pod.clients, err = writer.StartClients(ctx, set, writesOfEachClient); err != nil {
		return err
	}
	if err := set.MoveLeader(ctx, firstLeader); err != nil {
		return err
	}
	endpoints, err := set.Endpoints(ctx)
	if err != nil {
		return err
	}
	if err := writer.Fill(ctx, slices.Collect(maps.Values(endpoints)), 1, 30<<10); err != nil {
		return err
	}
	return http.ListenAndServe(":"+clientsPort, pod)
}

func (p *clientsPod) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m, err := p.answer(r.Context(), r.URL.Path)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_ = json.NewEncoder(w).Encode(m)
}

// answer fails at askEnd if etcd has lost an acknowledged write.
func (p *clientsPod) answer(ctx context.Context, path string) (measurement, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch path {
	case "/" + askBegin:
		p.mark = p.members.Mark()
	case "/" + askEnd:
		if err := p.clients.Stop(ctx); err != nil {
			return measurement{}, err
		}
	}
	report, err := p.members.Report(p.mark)
	if err != nil {
		return measurement{}, err
	}
	writes := p.clients.Stats(report.From)
	rolledOut := report.Final.AllUpdated() && report.Final.AllUp()
	m := measurement{
		From: report.From, To: report.To, Restarts: len(report.Replaced), Planned: report.Planned, Unplanned: report.Unplanned,
		FailedWrites: writes.Failed, LongestPause: writes.LongestPause.Took, Acknowledged: writes.Acked,
		Pauses:  slices.DeleteFunc(writes.Pauses, func(p writer.Pause) bool { return p.Took < shortestDrawn }),
		Settled: rolledOut && p.clients.Writing(report.To.Add(-time.Second)),
	}
	if len(writes.Failures) > 0 {
		m.LastError = slices.MaxFunc(writes.Failures, func(a, b writer.Failure) int { return a.At.Compare(b.At) }).Err.Error()
	}
	return m, nil
}
