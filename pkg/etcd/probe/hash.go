package probe

import (
	"context"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

const (
	hashTimeout  = time.Minute // for all attempts; a member reads its whole database for each hash
	hashAttempts = 3
)

// Hashes asks members of one cluster for hashes of their data, and tries again if a write or a compaction has made them
// incomparable. The result lacks the members that gave none, and may still have some that cannot be compared.
func (p Prober) Hashes(ctx context.Context, endpoints []etcd.Endpoint, credentials etcd.Credentials) map[guard.ID]etcd.Hash {
	ctx, cancel := context.WithTimeout(ctx, hashTimeout)
	defer cancel()
	p = p.withDefaults()
	sessions := newSessions(endpoints, credentials, p.CallTimeout)
	defer closeSessions(sessions)
	askAll(sessions, func(s *session) { s.identify(ctx) })
	answering := leaderFirst(sessions)
	for _, s := range answering {
		s.client.timeout = hashTimeout
	}

	hashes := map[guard.ID]etcd.Hash{}
	for attempt := range hashAttempts {
		time.Sleep(time.Duration(attempt) * p.PollEvery)
		// Revision 0 stands for the latest one, and is never answered from etcd's cache.
		hashInto(ctx, hashes, answering, 0)
		common := commonRevision(hashes)
		// For its compact revision, etcd returns the hash that it has cached at the compaction, whatever has happened to
		// the file since.
		others := slices.DeleteFunc(slices.Clone(answering), func(s *session) bool {
			h := hashes[s.member.ID]
			return h.Revision == 0 || h.Revision == common || h.Compacted >= common
		})
		hashInto(ctx, hashes, others, common)
		isOdd := func(s *session) bool { return !hashes[s.member.ID].ComparableTo(hashes[answering[0].member.ID]) }
		if !slices.ContainsFunc(answering, isOdd) {
			break
		}
	}
	return hashes
}

// commonRevision is the highest one that most members have reached. With the lowest, one member that is far behind
// would leave most of the others' data unchecked.
func commonRevision(hashes map[guard.ID]etcd.Hash) int64 {
	var revisions []int64
	for _, h := range hashes {
		revisions = append(revisions, h.Revision)
	}
	if len(revisions) == 0 {
		return 0
	}
	slices.Sort(revisions)
	return revisions[(len(revisions)-1)/2]
}

func hashInto(ctx context.Context, hashes map[guard.ID]etcd.Hash, sessions []*session, revision int64) {
	var mu sync.Mutex
	askAll(sessions, func(s *session) {
		if h, failure := s.client.hash(ctx, revision); failure == nil {
			mu.Lock()
			defer mu.Unlock()
			hashes[s.member.ID] = h
		}
	})
}

func (c *memberClient) hash(ctx context.Context, revision int64) (etcd.Hash, *Failure) {
	sum, failure := call(ctx, c, "HashKV", pb.NewMaintenanceClient(c.conn).HashKV, &pb.HashKVRequest{Revision: revision})
	if failure != nil {
		return etcd.Hash{}, failure
	}
	if revision == 0 {
		revision = sum.Header.GetRevision()
	}
	// A count comes from the index in memory. Reading the keys would end a member that cannot decode one.
	all := &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}, Revision: revision, CountOnly: true, Serializable: true}
	keys, failure := call(ctx, c, "Range", pb.NewKVClient(c.conn).Range, all)
	if failure != nil {
		return etcd.Hash{}, failure
	}
	return etcd.Hash{Sum: sum.Hash, Revision: revision, Compacted: sum.CompactRevision, Keys: keys.Count}, nil
}
