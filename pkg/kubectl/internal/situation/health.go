package situation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/reach"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Members is how the pods and their members are now. The annotations do not show that, because Converged only says
// that all members were healthy when the rollout ended.
type Members struct {
	Health Health
	// Healthy says that all pods are Ready, all members have answered with a leader, and etcd has no alarm.
	Healthy bool
	// Down has each member that is down, and why.
	Down []string
	Counts
}

// Counts are of pods. UpdatedNotReady is a part of Updated, and is 0 unless the pods were read.
type Counts struct{ Ready, Updated, UpdatedNotReady int }

// countPods prefers the pods, because the counters in the status of the StatefulSet are updated late and include pods
// that are terminating.
func countPods(set *appsv1.StatefulSet, o roll.Observed) (c Counts) {
	if len(o.Pods) == 0 {
		return Counts{Ready: int(set.Status.ReadyReplicas), Updated: int(set.Status.UpdatedReplicas)}
	}
	for i := range o.Set.Replicas {
		p := o.Pod(i)
		if p.Usable() {
			c.Ready++
		}
		if !p.Missing() && !o.OutdatedAt(i) {
			c.Updated++
			if !p.Usable() {
				c.UpdatedNotReady++
			}
		}
	}
	return c
}

func (s *Situation) addMembers() {
	o := s.Observed
	s.Counts, s.Health = countPods(s.Set, o), HealthOf(s.Set, o)
	if !s.runsEtcd() || o.Set.Deleting {
		return
	}
	if len(o.Pods) == 0 { // only the counter of the StatefulSet is known
		if s.Ready < o.Set.Replicas {
			s.Down = []string{fmt.Sprintf("only %d of %d pods are Ready", s.Ready, o.Set.Replicas)}
		}
		return
	}
	for i := range o.Set.PodCount() {
		if why := diagnosis.WhyDown(o.Snapshot, i); why != "" {
			s.Down = append(s.Down, terminal.OneLine(o.Set.PodName(i)+" "+why))
		}
	}
	if why := reach.WhyNone(o.Snapshot); why != "" {
		s.addNote(advice.Say(terminal.OneLine(why)))
	}
	s.Healthy = anyAnswers(o) && len(s.Down) == 0 && len(o.Alarms) == 0
}

func spaceAdvice(observed roll.Observed) advice.Advice {
	if room := guard.JudgeGate(guard.DatabaseBelowQuota, observed.Snapshot, snapshot.HealthOnly); !room.Passed {
		return room.Advice
	}
	disarm := observed.Advice(rollout.ReasonOutOfSpace)
	disarm.Text = "Every database has room again."
	return disarm
}

func anyAnswers(observed roll.Observed) bool { return diagnosis.AnyAnswers(observed.Snapshot) }

// IsDegraded reports whether the rollout has finished, and a member is down all the same.
func (s Situation) IsDegraded() bool { return s.Converged && len(s.Down) > 0 }

// OnlyRestarts says that one member is down for an ordinary restart, and that nothing else is wrong.
func (s Situation) OnlyRestarts() bool {
	return s.Restarting != "" && len(s.Down) == 1 && !s.Cause.Exists()
}

// podInRestart is "" unless a pod is down for a restart that is within its time.
func podInRestart(c diagnosis.Cluster) string {
	restarts := func(r diagnosis.Row) bool {
		return diagnosis.WhyDown(c.Snapshot, r.Index) != "" && c.IsRestarting(r.Index)
	}
	return lookup.First(c.Rows, restarts).Name
}

// podsAreBack says that the function still reports a pod that is Ready by now. It writes again after the cool-down.
func (s Situation) podsAreBack() bool {
	return s.Reason == rollout.ReasonForming && s.Healthy && slices.Contains(s.Observed.Record.BlockedBy, string(guard.PodsReady))
}

// Health is what the clients of etcd have.
type Health struct {
	State  string `json:"state"`
	Detail string `json:"detail"`
}

// The values of Health.State.
const (
	AllUp         = "all members up"
	SomeDown      = "members down"
	NoneToSpare   = "none to spare"
	WritesRefused = "writes refused"
	MembersDiffer = "members differ"
	NoQuorum      = "no quorum"
	HealthUnknown = "health unknown"
)

func (h Health) String() string { return h.State + ": " + h.Detail }

// HealthOf takes a linearizable read as the proof of a quorum. Readiness proves nothing either way, and neither does
// the silence of all members, which this machine may be unable to reach.
func HealthOf(set *appsv1.StatefulSet, o roll.Observed) Health {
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
	case o.Set.Replicas == 0 && set.Status.Replicas > 0: // no pod above the replicas is observed
		return Health{HealthUnknown, "the StatefulSet is scaled to 0, but still has " + safetext.Counted(int(set.Status.Replicas), "pod")}
	case all == 0:
		return Health{NoQuorum, "writes fail, because the StatefulSet is scaled to 0"}
	case serving == 0 && len(o.Pods) == all && running < quorum.OfPods(all):
		return Health{NoQuorum, fmt.Sprintf("writes fail, because only %d of %d members run", running, all)}
	case anyAnswers(o) && !hasLeader:
		return Health{NoQuorum, "writes fail, because no member that answers has a leader"}
	case len(o.Alarms) > 0:
		return Health{WritesRefused, "etcd has the alarm " + o.Alarms[0].Text}
	case serving == 0:
		return Health{HealthUnknown, fmt.Sprintf("%d of %d pods are Ready, and this command has read from none", countPods(set, o).Ready, all)}
	case serving == all:
		return Health{AllUp, "writes work"}
	case serving < quorum.OfList(voters):
		// The read has needed a quorum, so more members are up than this command has seen.
		return Health{NoneToSpare, fmt.Sprintf("writes work (this command could read only %d of %d members)", serving, all)}
	case serving-1 < quorum.OfList(voters):
		return Health{NoneToSpare, up}
	default:
		return Health{SomeDown, up}
	}
}

// addServices qualifies the claim that writes work. The members are asked at the addresses of their pods, so they can
// all be healthy while no client reaches them.
func (s *Situation) addServices() {
	switch dead := s.Evidence.DeadServices; {
	case !slices.Contains([]string{AllUp, SomeDown, NoneToSpare}, s.Health.State):
	case s.Evidence.ServicesUnread:
		s.Health.Detail += " (Services not checked)"
	case len(dead) > 0:
		s.Health.Detail += ", but not through Service " + strings.Join(dead, " or ")
		for _, name := range dead {
			s.DeadServices = append(s.DeadServices, advice.Say("Service "+name+" has no endpoint at which etcd serves clients.").
				Run("To compare its selector and its targetPort with the pods", "kubectl -n "+s.Set.Namespace+" describe service "+name))
		}
		s.addNote(s.DeadServices...)
	}
}
