package writer

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdroll/etcdroll/test/e2e/access"
)

// Fill writes this many megabytes of data, in values of this size. Members keep the last thousands of writes in memory.
func Fill(ctx context.Context, endpoints []string, megabytes, valueSize int) error {
	client, err := connect(endpoints, access.Access{})
	if err != nil {
		return err
	}
	defer func() { _ = client.Close() }()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	value, keys := strings.Repeat("x", valueSize), make(chan int)
	var workers sync.WaitGroup
	for range 64 {
		workers.Go(func() {
			for key := range keys {
				if err := putAgainIfDropped(ctx, client, fmt.Sprintf("/data/%08d", key), value); err != nil {
					cancel(fmt.Errorf("fill the cluster: %w", err))
				}
			}
		})
	}
	for key := range megabytes << 20 / valueSize {
		keys <- key
	}
	close(keys)
	workers.Wait()
	return context.Cause(ctx)
}

// putAgainIfDropped repeats a write once if it times out. Until the leader has connected to a member that has just
// started, that member forwards writes through a queue of 64 messages, and drops those that do not fit.
func putAgainIfDropped(ctx context.Context, kv clientv3.KV, key, value string) error {
	_, err := kv.Put(ctx, key, value)
	if errors.Is(err, rpctypes.ErrTimeout) || errors.Is(err, rpctypes.ErrTimeoutDueToConnectionLost) {
		_, err = kv.Put(ctx, key, value)
	}
	return err
}
