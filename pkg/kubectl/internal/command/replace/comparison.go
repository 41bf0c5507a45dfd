package replace

import (
	"context"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
)

// retryIncomparable keeps a command that looks every second from making the members hash all the time.
const retryIncomparable = 10 * time.Second

// comparison has the hashes from one look to the next. A hash stalls the writes of a member that the quorum now needs.
// So the members are compared once before anything is destroyed, and once before the promotion.
type comparison struct {
	evidence.Comparison
	leader  snapshot.ID
	learner snapshot.ID // that had caught up by then, or 0
}

// isValid says that the hashes still tell what this look needs to know. f has been judged with them.
func (c *comparison) isValid(f *facts) bool {
	switch learner := f.readyLearner(); {
	case !c.Covers(f.joined), c.leader != f.leaderID():
		return false
	case learner != 0 && learner != c.learner:
		return false
	}
	return f.othersAreComparable() || c.Age() < retryIncomparable
}

func (c *comparison) renew(ctx context.Context, f *facts) {
	c.Renew(ctx, f.joined, f.Observation)
	c.leader, c.learner = f.leaderID(), f.readyLearner()
}

func (f *facts) othersAreComparable() bool {
	others := slices.DeleteFunc(f.joined.Hashable(), func(r diagnosis.Row) bool { return r.Index == f.index })
	return !slices.ContainsFunc(others, func(r diagnosis.Row) bool {
		return !f.joined.Hashes[r.Member.ID].ComparableTo(f.joined.Hashes[others[0].Member.ID])
	})
}
