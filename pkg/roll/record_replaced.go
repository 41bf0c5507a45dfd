package roll

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// WithReplacedMember returns the record with which the gate MembershipMatches expects the new member, and with which the
// history shows it. Between two rollouts, it is added to the summary of the last one. A second call changes nothing.
func WithReplacedMember(r rollout.Record, replaced rollout.ReplacedMember) rollout.Record {
	r = r.Clone()
	if _, isRecorded := r.Members[replaced.Index]; isRecorded {
		r.Members[replaced.Index] = replaced.Member
	}
	list := &r.Replaced
	if r.Done && len(r.History) > 0 {
		r.History = slices.Clone(r.History)
		list = &r.Last().Replaced
	}
	if !slices.ContainsFunc(*list, func(m rollout.ReplacedMember) bool { return m.Member == replaced.Member }) {
		*list = latest(snapshot.MaxReplicas, append(slices.Clone(*list), replaced))
	}
	return r
}
