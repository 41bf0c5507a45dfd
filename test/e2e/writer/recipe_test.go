package writer

import (
	"context"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

// lossyStore has one key. It drops the first proposals, and answers the others after a delay.
type lossyStore struct {
	pb.KVClient
	drops    int
	delay    time.Duration
	value    []byte
	revision int64
}

func (s *lossyStore) Txn(ctx context.Context, r *pb.TxnRequest, _ ...grpc.CallOption) (*pb.TxnResponse, error) {
	if s.drops--; s.drops >= 0 {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	answer := &pb.TxnResponse{Succeeded: r.Compare[0].GetModRevision() == s.revision, Responses: []*pb.ResponseOp{{}}}
	if answer.Succeeded {
		s.value, s.revision = r.Success[0].GetRequestPut().Value, s.revision+1
	} else {
		answer.Responses[0].Response = &pb.ResponseOp_ResponseRange{ResponseRange: &pb.RangeResponse{Kvs: []*mvccpb.KeyValue{{Value: s.value}}}}
	}
	select {
	case <-time.After(s.delay):
		return answer, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func TestTheRecipeWritesAtMostOnce(t *testing.T) {
	for name, c := range map[string]struct {
		store    lossyStore
		written  bool
		revision int64
	}{
		"dropped proposals":                {lossyStore{drops: 3}, true, 1},
		"answers after the first deadline": {lossyStore{delay: 50 * time.Millisecond}, true, 1},
		"another writer was first":         {lossyStore{value: []byte("other"), revision: 1}, false, 1},
		"no quorum":                        {lossyStore{drops: 1000}, false, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 250*time.Millisecond)
			defer cancel()
			written, err := update(ctx, clientv3.NewKVFromKVClient(&c.store, nil), "key", "value", 0)
			if written != c.written || c.store.revision != c.revision || (err != nil) != (c.revision == 0) {
				t.Errorf("%s: written %t, revision %d, %v", name, written, c.store.revision, err)
			}
		})
	}
}

func TestTheManualShowsTheRecipeThatIsTested(t *testing.T) {
	code, _ := os.ReadFile("recipe.go")
	page, _ := os.ReadFile("../../../docs/operations.md")
	if _, recipe, found := strings.Cut(string(code), "// update "); !found || !strings.Contains(string(page), recipe) {
		t.Error("docs/operations.md has another recipe than recipe.go")
	}
}
