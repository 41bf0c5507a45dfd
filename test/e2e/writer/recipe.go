package writer

import (
	"context"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// update sets a key that was read at modRevision, or 0 if it is new. It reports whether the key has the value.
func update(ctx context.Context, kv clientv3.KV, key, value string, modRevision int64) (bool, error) {
	unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", modRevision)
	for deadline := 25 * time.Millisecond; ; deadline += deadline / 4 {
		try, cancel := context.WithTimeout(ctx, deadline)
		r, err := kv.Txn(try).If(unchanged).Then(clientv3.OpPut(key, value)).Else(clientv3.OpGet(key)).Commit()
		if err == nil {
			cancel()
			found := r.Responses[0].GetResponseRange().GetKvs() // an earlier try may have arrived
			return r.Succeeded || len(found) > 0 && string(found[0].Value) == value, nil
		}
		<-try.Done()
		cancel()
		if ctx.Err() != nil {
			return false, err
		}
	}
}
