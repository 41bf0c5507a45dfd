package report

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Health is what the clients of etcd have.
type Health struct {
	State  string `json:"state"`
	Detail string `json:"detail"`
}

// The values of Health.State.
const (
	allUp         = "all members up"
	someDown      = "members down"
	noneToSpare   = "none to spare"
	writesRefused = "writes refused"
	membersDiffer = "members differ"
	noQuorum      = "no quorum"
	healthUnknown = "health unknown"
)

var healthColours = map[string]terminal.Colour{
	allUp: terminal.Good, someDown: terminal.Warning, noneToSpare: terminal.Warning, writesRefused: terminal.Bad, noQuorum: terminal.Bad,
	membersDiffer: terminal.Bad,
}

func (h Health) String() string { return h.State + ": " + h.Detail }

// Line is the first one of a report.
func (h Health) Line(style terminal.Style) string {
	return style.Paint(healthColours[h.State], h.String())
}

// healthOf takes a linearizable read as the proof of a quorum. Readiness proves nothing either way, and neither does
// the silence of all members, which this machine may be unable to reach.
func healthOf(o roll.Observed, ready int) Health {
	serving, running, voters, hasLeader := 0, 0, o.Set.Replicas, false
	for i, pod := range o.Pods {
		m := o.Member(i)
		hasLeader = hasLeader || m.Reached && m.Leader != 0
		if m.Reached || pod.Ready || !pod.Started.IsZero() {
			running++
		}
		if m.Reached && m.Read == snapshot.Yes && m.Leader != 0 && !m.Learner {
			serving++
			voters = cmp.Or(len(slices.DeleteFunc(slices.Clone(m.Peers), func(p snapshot.Peer) bool { return p.Learner })), voters)
		}
	}
	all := max(voters, o.Set.Replicas)
	switch up := fmt.Sprintf("writes work, with %d of %d members", serving, all); {
	case all == 0:
		return Health{noQuorum, "writes fail, because the StatefulSet is scaled to 0"}
	case serving == 0 && len(o.Pods) == all && running < quorum.OfPods(all):
		return Health{noQuorum, fmt.Sprintf("writes fail, because only %d of %d members run", running, all)}
	case anyAnswers(o) && !hasLeader:
		return Health{noQuorum, "writes fail, because no member that answers has a leader"}
	case len(o.Alarms) > 0:
		return Health{writesRefused, "etcd has the alarm " + o.Alarms[0].Text}
	case serving == 0:
		return Health{healthUnknown, fmt.Sprintf("%d of %d pods are Ready, and this command has read from none", ready, all)}
	case serving == all:
		return Health{allUp, "writes work"}
	case serving < quorum.OfList(voters):
		// The read has needed a quorum, so more members are up than this command has seen.
		return Health{noneToSpare, fmt.Sprintf("writes work, but this command could read only %d of %d members", serving, all)}
	case serving-1 < quorum.OfList(voters):
		return Health{noneToSpare, up}
	default:
		return Health{someDown, up}
	}
}
