package guard

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// caughtUp passes when every member has applied all entries that the leader had committed
// when the members were first asked. Since then, the probe has given them two seconds to
// catch up.
func caughtUp(s snapshot.Snapshot, p snapshot.Plan) Finding {
	problems := memberProblems(s, p, func(_ int, m snapshot.Member) string {
		switch {
		case s.Commit == 0:
			return "cannot be compared: the leader's commit index is unknown"
		case !m.Reached || m.Last.Applied == 0:
			return "did not say what it has applied"
		case snapshot.Lag(s, m) > 0:
			return fmt.Sprintf("is %d entries behind", snapshot.Lag(s, m))
		}
		return ""
	})
	return failIfAny(s, problems, fmt.Sprintf("0 entries behind commit index %d", s.Commit), "0 behind the leader's commit index within 2s")
}

// revisionsConsistent passes when no two members contradict each other, and none have done so without agreeing since.
func revisionsConsistent(s snapshot.Snapshot, p snapshot.Plan) Finding {
	const threshold = "equal applied index has equal revision"
	problems := contradictions(s, p)
	// The memory alone holds no drain: the member keeps its data, and its node may be about to go anyway.
	pods := s.Baseline.Differed
	if len(problems) > 0 || len(pods) != 2 || p.Evicts || slices.ContainsFunc(pods, p.MayBeDown) {
		return failIfAny(s, problems, "no contradiction", threshold)
	}
	text := fmt.Sprintf("the revisions of %s and %s have contradicted each other, and were not seen to agree since",
		s.Set.PodName(pods[0]), s.Set.PodName(pods[1]))
	return failIfAny(s, []fault{{text: text, pods: snapshot.PodSetOf(pods...)}}, "", threshold)
}

// contradictions names the members that contradict the most others.
func contradictions(s snapshot.Snapshot, p snapshot.Plan) (problems []fault) {
	most := 1
	for i := range s.Set.PodCount() {
		var others []string
		a := s.Member(i)
		for j := range s.Set.PodCount() {
			if b := s.Member(j); !p.MayBeDown(i) && !p.MayBeDown(j) && snapshot.Contradict(a, b) {
				others = append(others, fmt.Sprintf("%s at %d", s.Set.PodName(j), b.Last.Revision))
			}
		}
		if len(others) > most {
			most, problems = len(others), nil
		}
		if len(others) == most {
			problems = append(problems, fault{text: fmt.Sprintf("%s is at revision %d after index %d, but %s",
				s.Set.PodName(i), a.Last.Revision, a.Last.Applied, strings.Join(others, " and ")), pods: snapshot.PodSetOf(i)})
		}
	}
	return problems
}
