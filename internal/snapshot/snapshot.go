package snapshot

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// Baseline is what etcdroll remembers about the cluster from the beginning of the rollout. No pod is replaced if
// a member has another ID now, or shortly after an unplanned election.
type Baseline struct {
	Cluster     ID
	Members     map[int]ID    // member id by index
	UnplannedAt time.Time     // when the last unplanned election was noticed
	DNSCache    time.Duration // the last DNS.CacheTime that was known; 0 when there was none
	Differed    []int         // two pods whose members have contradicted each other, and have not agreed since
}

// Snapshot is everything that the gates, the checks before a pod is replaced, look at. It is read from
// the live cluster for every decision.
type Snapshot struct {
	Now     time.Time // by the clock of the API server
	Set     Set
	Pods    []Pod    // by index
	Probed  bool     // the members were asked
	Members []Member // by index
	Commit  uint64   // the leader's commit index, read before Member.Last; 0 when unknown
	DNS     DNS
	Serving []int // pods that are not Ready, and count as up because their members serve

	AlarmsRead Answer
	Alarms     []Alarm
	Auth       Answer // authentication is enabled in etcd
	Budget     Budget
	Claims     Claims
	Template   Template
	Successors []Successor // by index; nil if no pod was compared with its successor
	Baseline   Baseline    // the cluster as it was when the rollout began
	Limits     Limits
	Overrides  []Override // failed gates that the user accepts
}

// Pod gives the pod at index i, or the zero Pod when it was not read.
func (s Snapshot) Pod(i int) Pod { return lookup.At(s.Pods, i) }

// Up says that clients and peers can count on pod i: it is usable, or among Serving.
func (s Snapshot) Up(i int) bool { return s.Pod(i).Usable() || slices.Contains(s.Serving, i) }

// Member gives the member at index i, or the zero Member when it was not read.
func (s Snapshot) Member(i int) Member { return lookup.At(s.Members, i) }

// LeaderIndex is the index of the pod whose member leads; -1 when it is not known. Every
// member that answered must name the same leader, and exactly one pod must answer as that
// leader.
func (s Snapshot) LeaderIndex() int { return s.LeaderDespite(HealthOnly) }

// LeaderDespite is LeaderIndex without the members that have lost their peers, if the plan lets them be down. Such a
// member cannot know who leads, and does not lead.
func (s Snapshot) LeaderDespite(p Plan) int {
	leader, found := ID(0), -1
	for i, m := range s.Members {
		if !m.Reached || p.MayBeDown(i) && m.Leader == 0 && m.Read != Yes {
			continue
		}
		if m.Leader == 0 || (leader != 0 && m.Leader != leader) {
			return -1
		}
		leader = m.Leader
		if m.ID == m.Leader {
			if found >= 0 {
				return -1 // two pods answer as the leader
			}
			found = i
		}
	}
	return found
}

// AgreedTerm is the raft term if all members that answered report the same one; 0
// otherwise.
func (s Snapshot) AgreedTerm() uint64 {
	term := uint64(0)
	for _, m := range s.Members {
		if !m.Reached {
			continue
		}
		if term != 0 && m.Term != term {
			return 0
		}
		term = m.Term
	}
	return term
}
