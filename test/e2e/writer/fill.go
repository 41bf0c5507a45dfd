package writer

import (
	"context"
	"fmt"
	"strings"
	"sync"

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
				if _, err := client.Put(ctx, fmt.Sprintf("/data/%08d", key), value); err != nil {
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
