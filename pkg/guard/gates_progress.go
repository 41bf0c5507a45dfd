package guard

import (
	"fmt"
	"strings"
)

// caughtUp passes when every member has applied all entries that the leader had committed
// when the members were first asked. Since then, the probe has given them two seconds to
// catch up.
func caughtUp(s Snapshot, p Plan) Finding {
	problems := memberProblems(s, p, func(_ int, m Member) string {
		switch {
		case s.Commit == 0:
			return "cannot be compared: the leader's commit index is unknown"
		case !m.Reached || m.Last.Applied == 0:
			return "did not say what it has applied"
		case Lag(s, m) > 0:
			return fmt.Sprintf("is %d entries behind", Lag(s, m))
		}
		return ""
	})
	return failIfAny(s, problems, fmt.Sprintf("0 entries behind commit index %d", s.Commit), "0 behind the leader's commit index within 2s")
}

// Lag is how many raft entries the member is behind the leader's commit index. The commit
// index is read first, so the member may have applied more by now. Then the lag is 0.
func Lag(s Snapshot, m Member) uint64 { return s.Commit - min(m.Last.Applied, s.Commit) }

// revisionsConsistent passes when members with the same applied index have the same
// revision. A member does not read these two numbers at the same instant, so under load
// one reading may show a false difference. Only a difference in both readings counts.
func revisionsConsistent(s Snapshot, p Plan) Finding {
	var problems []fault // of the members that contradict the most others
	most := 1
	for i := range s.Set.PodCount() {
		var others []string
		a := s.Member(i)
		for j := range s.Set.PodCount() {
			if b := s.Member(j); !p.mayBeDown(i) && !p.mayBeDown(j) && contradict(a.First, b.First) && contradict(a.Last, b.Last) {
				others = append(others, fmt.Sprintf("%s at %d", s.Set.PodName(j), b.Last.Revision))
			}
		}
		if len(others) > most {
			most, problems = len(others), nil
		}
		if len(others) == most {
			problems = append(problems, fault{text: fmt.Sprintf("%s is at revision %d after index %d, but %s",
				s.Set.PodName(i), a.Last.Revision, a.Last.Applied, strings.Join(others, " and ")), pods: podSet(i)})
		}
	}
	return failIfAny(s, problems, "no contradiction", "equal applied index has equal revision")
}

// contradict says that two members have applied the same entries and have different data.
func contradict(a, b Sample) bool {
	return a.Applied != 0 && a.Applied == b.Applied && a.Revision != b.Revision
}
