package writer

import (
	"context"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcdroll/etcdroll/test/e2e/access"
)

const (
	// connectTimeout is long enough for a new cluster, which may have no leader and no DNS names yet.
	connectTimeout = 90 * time.Second
	// attemptTimeout lets a dial of the headless Service give up one dead address and try the next.
	attemptTimeout = 10 * time.Second
)

// connect returns a client with the default dial options, as most applications have. Keep-alives or a shorter
// backoff would hide pauses that those applications see.
func connect(endpoints []string, a access.Access) (*clientv3.Client, error) {
	return clientv3.New(a.ClientConfig(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop(), DialTimeout: WriteTimeout}))
}

// connectAnd returns a client with which the call has succeeded. Each attempt has a new client, because a
// connection to a dead address can hang for minutes.
func connectAnd(ctx context.Context, endpoints []string, a access.Access, call func(context.Context, *clientv3.Client) error) (*clientv3.Client, error) {
	for deadline := time.Now().Add(connectTimeout); ; time.Sleep(200 * time.Millisecond) {
		client, err := connect(endpoints, a)
		if err == nil {
			attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
			err = call(attempt, client)
			cancel()
			if err == nil {
				return client, nil
			}
			_ = client.Close()
		}
		if ctx.Err() != nil || time.Now().After(deadline) {
			return nil, err
		}
	}
}
