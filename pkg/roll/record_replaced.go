package roll

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// ReplacedMember says that a person has given the pod at Index a new, empty member. No decision depends on it.
type ReplacedMember struct {
	Index  int       `json:"index"`
	At     time.Time `json:"at"`
	Member guard.ID  `json:"member,omitempty"`
}

// WithReplacedMember returns the record with which the gate MembershipMatches expects the new member, and with which the
// history shows it. Between two rollouts, it is added to the summary of the last one. A second call changes nothing.
func (r Record) WithReplacedMember(replaced ReplacedMember) Record {
	r = r.clone()
	if _, isRecorded := r.Members[replaced.Index]; isRecorded {
		r.Members[replaced.Index] = replaced.Member
	}
	list := &r.Replaced
	if r.Done && len(r.History) > 0 {
		r.History = slices.Clone(r.History)
		list = &r.Last().Replaced
	}
	if !slices.ContainsFunc(*list, func(m ReplacedMember) bool { return m.Member == replaced.Member }) {
		*list = latest(guard.MaxReplicas, append(slices.Clone(*list), replaced))
	}
	return r
}
