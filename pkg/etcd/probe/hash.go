package probe

import (
	"context"
	"errors"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

const (
	hashTimeout  = time.Minute // for one hash, for which a member reads its whole database
	hashAttempts = 3

	neverCompacted = -1 // the compact revision that etcd reports before the first compaction
)

// Hashes asks members of one cluster for hashes of their data at one revision. A member applies no write while it
// hashes, so Hashes asks one at a time, and a second time only if a compaction has made its hash incomparable. The result
// lacks the members that gave none, and may still have some that cannot be compared.
func (p Prober) Hashes(ctx context.Context, endpoints []etcd.Endpoint, credentials etcd.Credentials) map[snapshot.ID]snapshot.Hash {
	p = p.withDefaults()
	sessions := newSessions(endpoints, credentials, p.CallTimeout)
	defer closeSessions(sessions)
	askAll(sessions, func(s *session) { s.identify(ctx) })
	answering := leaderFirst(sessions) // which gives the followers time to reach the revision

	hashes := map[snapshot.ID]snapshot.Hash{}
	revision, compacted := int64(0), int64(neverCompacted)
	isCompared := func(s *session) bool {
		return hashes[s.member.ID].ComparableTo(snapshot.Hash{Revision: revision, Compacted: compacted})
	}
	needsRevision := true
	for attempt := range hashAttempts {
		if !slices.ContainsFunc(answering, func(s *session) bool { return !isCompared(s) }) {
			break
		}
		time.Sleep(time.Duration(attempt) * p.PollEvery)
		if needsRevision {
			revision, needsRevision = commonRevision(ctx, answering), false
		}
		for _, s := range answering {
			if isCompared(s) {
				continue
			}
			switch h, failure := s.client.hash(ctx, revision); {
			case failure == nil:
				hashes[s.member.ID], compacted = h, max(compacted, h.Compacted)
				needsRevision = needsRevision || h.Revision != revision
			case errors.Is(failure, rpctypes.ErrCompacted):
				needsRevision = true
			case failure.Problem == snapshot.TimedOut: // the member may still hash, so the next would be the second to stall
				return hashes
			}
		}
	}
	return hashes
}

// commonRevision is the highest one that most members have reached. With the lowest, one member that is far behind
// would leave most of the others' data unchecked.
func commonRevision(ctx context.Context, sessions []*session) int64 {
	var revisions []int64
	for _, s := range sessions {
		if status, failure := s.client.status(ctx); failure == nil {
			s.member.First = toSample(status)
		}
		revisions = append(revisions, s.member.First.Revision)
	}
	slices.Sort(revisions)
	return revisions[(len(revisions)-1)/2]
}

// hash fails with ErrCompacted unless the revision lies above the member's compaction, or is its latest. For its compact
// revision, etcd would return the hash that it has cached at the compaction, whatever has happened to the file since.
func (c *memberClient) hash(ctx context.Context, revision int64) (snapshot.Hash, *Failure) {
	asked := revision
	_, failure := c.count(ctx, readKey, clientv3.WithSerializable(), clientv3.WithRev(revision-1))
	if failure != nil && errors.Is(failure, rpctypes.ErrCompacted) && c.isAt(ctx, revision) {
		asked = 0 // stands for the latest one, and is never answered from the cache
	} else if failure != nil {
		return snapshot.Hash{}, failure
	}
	defer func(usual time.Duration) { c.timeout = usual }(c.timeout)
	c.timeout = hashTimeout
	sum, failure := call(ctx, c, "HashKV", func(api etcdAPI, ctx context.Context) (*clientv3.HashKVResponse, error) {
		return api.HashKV(ctx, thisMember, asked)
	})
	if failure != nil {
		return snapshot.Hash{}, failure
	}
	if asked == 0 {
		revision = sum.Header.GetRevision()
	}
	keys, failure := c.count(ctx, "", clientv3.WithFromKey(), clientv3.WithSerializable(), clientv3.WithRev(revision))
	if failure != nil {
		return snapshot.Hash{}, failure
	}
	return snapshot.Hash{Sum: sum.Hash, Revision: revision, Compacted: sum.CompactRevision, Keys: keys}, nil
}

func (c *memberClient) isAt(ctx context.Context, revision int64) bool {
	status, failure := c.status(ctx)
	return failure == nil && status.Header.GetRevision() == revision
}
