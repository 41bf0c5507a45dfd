package writer

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdroll/etcdroll/test/e2e/access"
)

// serialTimeout outlasts the 7 s for which etcd waits for a proposal that raft has dropped.
const serialTimeout = 10 * time.Second

// Put creates a key whose value is its name.
type Put func(ctx context.Context, kv clientv3.KV, key string) error

// PlainPut sends one request, and waits for its answer.
func PlainPut(ctx context.Context, kv clientv3.KV, key string) error {
	_, err := kv.Put(ctx, key, key)
	return err
}

// RecipePut writes as docs/operations.md recommends.
func RecipePut(ctx context.Context, kv clientv3.KV, key string) error {
	written, err := update(ctx, kv, key, key, 0)
	if err == nil && !written {
		return errors.New("the key has another value")
	}
	return err
}

// StartSerial starts a writer that begins a write only after the last one has ended, so one that hangs is a pause.
func StartSerial(ctx context.Context, endpoints []string, perSecond int, put Put) (*Writer, error) {
	client, err := connectAnd(ctx, endpoints, access.Access{}, func(ctx context.Context, c *clientv3.Client) error {
		_, err := c.Get(ctx, "any")
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("start a serial writer: %w", err)
	}
	return startTicks(client, endpoints, access.Access{}, perSecond, func(w *Writer, n int) { w.put(n, put, serialTimeout) }), nil
}
