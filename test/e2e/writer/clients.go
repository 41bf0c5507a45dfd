package writer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdroll/etcdroll/test/e2e/access"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

const (
	// LeaseTTL is the time to live of each client's lease.
	LeaseTTL = 10 * time.Second
	// watchTimeout is how late a watch event may be. It outlasts a dial to an old address.
	watchTimeout = 30 * time.Second
)

// Client is one application: over the same connections, it writes, watches its keys, and keeps a lease alive.
type Client struct {
	*Writer
	Kind string // how it finds the members

	lease      clientv3.LeaseID
	leaseEnded chan struct{} // closed when the etcd client gives up the lease
	watched    sync.Map      // the keys for which the watch has delivered an event
}

// Clients has one client for each way to find the members. A rollout can stop one and leave the others alone.
type Clients []*Client

// StartClients starts the three clients of a StatefulSet that has the option ClusterIP. Each writes this many
// keys per second.
func StartClients(ctx context.Context, set *etcdset.Set, perSecond int) (Clients, error) {
	pods, err := set.Endpoints(ctx)
	if err != nil {
		return nil, err
	}
	members := slices.Sorted(maps.Values(pods))
	var clients Clients
	for _, kind := range []struct {
		name      string
		endpoints []string
	}{
		{"pod names", members},
		{"headless Service", []string{set.HeadlessEndpoint()}},
		{"ClusterIP Service", []string{set.ClusterIPEndpoint()}},
	} {
		c := &Client{Kind: kind.name, leaseEnded: make(chan struct{})}
		if err := c.start(ctx, kind.endpoints, members, set.Access, perSecond); err != nil {
			return nil, errors.Join(fmt.Errorf("start the client that uses the %s: %w", kind.name, err), clients.Stop(ctx))
		}
		clients = append(clients, c)
	}
	return clients, nil
}

func (c *Client) start(ctx context.Context, endpoints, members []string, a access.Access, perSecond int) error {
	var lease *clientv3.LeaseGrantResponse
	client, err := connectAnd(ctx, endpoints, a, func(ctx context.Context, client *clientv3.Client) (err error) {
		lease, err = client.Grant(ctx, int64(LeaseTTL.Seconds()))
		return err
	})
	if err != nil {
		return err
	}
	// The keep-alive and the watch end when Stop closes the client.
	renewals, err := client.KeepAlive(client.Ctx(), lease.ID)
	if err != nil {
		return errors.Join(err, client.Close())
	}
	go func() {
		for range renewals {
		}
		close(c.leaseEnded)
	}()
	c.lease, c.Writer = lease.ID, start(client, members, a, perSecond)
	go func() {
		for batch := range client.Watch(client.Ctx(), c.prefix, clientv3.WithPrefix(), clientv3.WithRev(lease.Revision+1)) {
			for _, event := range batch.Events {
				c.watched.Store(string(event.Kv.Key), true)
			}
		}
	}()
	return nil
}

// Stats has the longest pause of the worst client, and the pauses, writes and failures of all.
func (clients Clients) Stats(from time.Time) Stats {
	all := Stats{Errors: map[string]int{}}
	for _, c := range clients {
		s := c.Stats(from)
		all.Sent, all.Acked, all.Failed = all.Sent+s.Sent, all.Acked+s.Acked, all.Failed+s.Failed
		all.SlowestWrite = max(all.SlowestWrite, s.SlowestWrite)
		all.addPauses(s.Pauses...)
		all.Failures = append(all.Failures, s.Failures...)
		for text, n := range s.Errors {
			all.Errors[text] += n
		}
	}
	return all
}

// Writing says whether each client has had a write acknowledged after this time.
func (clients Clients) Writing(after time.Time) bool {
	return !slices.ContainsFunc(clients, func(c *Client) bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		return !c.last.After(after)
	})
}

// Losses is what the clients have lost besides writes.
type Losses struct {
	WatchEvents int // for acknowledged writes
	Leases      int
}

// Losses waits until the watches have caught up with the writes until now. Call it before Stop.
func (clients Clients) Losses(ctx context.Context) (lost Losses) {
	deadline := time.Now().Add(watchTimeout)
	for _, c := range clients {
		missing := c.ackedKeys()
		for ; ; time.Sleep(50 * time.Millisecond) {
			missing = slices.DeleteFunc(missing, func(key string) bool { _, seen := c.watched.Load(key); return seen })
			if len(missing) == 0 || time.Now().After(deadline) || ctx.Err() != nil {
				break
			}
		}
		lost.WatchEvents += len(missing)
		if c.hasLostLease(ctx) {
			lost.Leases++
		}
	}
	return lost
}

// hasLostLease also asks etcd, because the client learns of an expiry only with its next renewal.
func (c *Client) hasLostLease(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, WriteTimeout)
	defer cancel()
	left, err := c.client.TimeToLive(ctx, c.lease)
	select {
	case <-c.leaseEnded:
		return true
	default:
		return err == nil && left.TTL < 0
	}
}

// Stop ends the clients. It returns an error if an acknowledged write is lost.
func (clients Clients) Stop(ctx context.Context) error {
	errs := make([]error, len(clients))
	var stopped sync.WaitGroup
	for i, c := range clients {
		stopped.Go(func() {
			if err := c.Stop(ctx); err != nil {
				errs[i] = fmt.Errorf("the client that uses the %s: %w", c.Kind, err)
			}
		})
	}
	stopped.Wait()
	return errors.Join(errs...)
}
