package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
)

// OutlastsTemplate says that a pod of another template would meet the same fault.
func (c Cause) OutlastsTemplate() bool {
	return slices.Contains([]Cause{Disowned, Held, VolumeOutOfReach, MajorityLost, NotFollowing, Busy, OutdatedCA}, c)
}

// AnyAnswers says that the silence of a member means something. If no member answers, it is more likely that this
// machine cannot reach them.
func AnyAnswers(s snapshot.Snapshot) bool {
	return slices.ContainsFunc(s.Members, func(m snapshot.Member) bool { return m.Reached })
}

// WhyDown is "" if nothing shows that the pod or its member is down.
func WhyDown(s snapshot.Snapshot, i int) string {
	switch pod, m := s.Pod(i), s.Member(i); {
	case !pod.Exists:
		return "does not exist"
	case pod.HeldBy != "":
		return "has stopped, and the finalizer " + pod.HeldBy + " keeps it"
	case pod.Terminating:
		return safetext.WithDetail("is terminating", pod.Disruption)
	case s.Busy(i) != "":
		return s.Busy(i)
	case !pod.Ready:
		return safetext.WithDetail("is not Ready", pod.Detail)
	case !AnyAnswers(s):
	case !m.Reached:
		return safetext.WithDetail("does not answer", m.Detail)
	case m.Leader == 0:
		return "has no leader"
	}
	return ""
}

// symptomWidth has room for an error, and for the words that lead to it.
const symptomWidth = ErrorWidth + 30

// Troubles has a finding for each pod that is down, the one to begin with first. Findings come before them, because
// these remedies restart members.
func (c Cluster) Troubles() []Finding {
	first, later := c.outdatedCAs(), []Finding(nil)
	for _, r := range c.Rows {
		if !c.isDown(r) || c.IsRestarting(r.Index) {
			continue
		}
		if c.hasOutdatedCA(r) || c.isKeptOut(r) {
			continue
		}
		f := Finding{Subject: r.Name, Evidence: safetext.EachCause(c.symptom(r), symptomWidth)}
		f.Cause, f.Remedy = c.remedy(r)
		f.Remedy = c.orNewTemplate(r, f.Cause, f.Remedy)
		f.Remedy.Advice = f.Remedy.For(advice.Subject{Set: c.Set, Pod: r.Name, Node: cmp.Or(r.Claim.Node, r.Pod.Node)})
		if c.needsOthersFirst(r, f.Cause) {
			later = append(later, f)
		} else {
			first = append(first, f)
		}
	}
	return append(first, later...)
}

func (c Cluster) isDown(r Row) bool {
	return (WhyDown(c.Snapshot, r.Index) != "" || r.isCutOff()) && !c.onlySuffers(r)
}

// needsOthersFirst knows that a replacement needs a quorum, and that many start scripts give up without peers.
func (c Cluster) needsOthersFirst(r Row, cause Cause) bool {
	lacksNode := func(other Row) bool { return other.Pod.Trouble == snapshot.Unschedulable }
	isHeldBack := func(other Row) bool { return c.awaitedBefore(other) == r.Name }
	if cause == CutOff {
		return slices.ContainsFunc(c.Rows, isHeldBack)
	}
	return cause == Crashes && (r.hasLostData() || c.QuorumLost && slices.ContainsFunc(c.Rows, lacksNode))
}

// onlySuffers says that the member runs, and is down only because of an alarm or of the others.
func (c Cluster) onlySuffers(r Row) bool {
	runs := func(r Row) bool { return r.Member.Reached || r.Run.Joining }
	outOfSpace := slices.ContainsFunc(c.Alarms, func(a snapshot.Alarm) bool { return a.Kind == snapshot.AlarmNoSpace })
	// Under OrderedReady, the others may be missing because this pod is not Ready.
	holdsOthersBack := !r.Member.Reached && c.Set.Management == snapshot.OrderedReady && !c.Pod(len(c.Rows)-1).Exists
	tooFewRun := c.QuorumLost && len(lookup.Where(c.Rows, runs)) < quorum.OfPods(len(c.Rows))
	return r.Member.Reached && outOfSpace || runs(r) && tooFewRun && !holdsOthersBack
}

// busyWith is "" once etcdroll has waited long enough for the work of this member.
func (c Cluster) busyWith(r Row) string { return c.Deletion.Pod(r.Name).Busy }

func (r Row) hasFailed() bool { return r.Failure.Container != "" }

func (r Row) hasLostData() bool {
	volumeIsGone := r.Claim.State == Lost || r.Claim.State == NodeGone
	return !r.Member.Reached && (r.Failure.Kind.IsOfData() || volumeIsGone)
}

// symptom says where the pod has stopped. The witnesses have the rest.
func (c Cluster) symptom(r Row) string {
	state := WhyDown(c.Snapshot, r.Index)
	switch {
	case r.Signs.LostLabels != "":
		return "lacks the labels by which its StatefulSet selects it"
	case c.awaitedBefore(r) != "":
		return state + ": under OrderedReady, Kubernetes waits until " + c.awaitedBefore(r) + " is Ready"
	case !r.Pod.Exists:
		return safetext.WithDetail(state, r.Signs.NotCreated)
	case r.Pod.Terminating:
	case c.busyWith(r) != "":
		return c.busyWith(r)
	case r.Pod.NodeSilent:
		return "is on node " + r.Pod.Node + ", which does not report"
	case r.waitsForVolume():
		return "cannot get its volume: " + r.Claim.String()
	case c.policyExplains(r):
		return "has no leader, and " + r.Signs.Policy.Gap
	case c.stage(r) == Edited:
		return state + "; its " + r.Signs.Edit + " differs from that of a pod that works on the same template"
	case r.Pod.Trouble == snapshot.ImageTrouble, r.Pod.Trouble == snapshot.ConfigTrouble && r.Failure.Error == "":
	case r.Failure.Kind == ProbeFailed:
		return "is killed: " + r.Failure.Error
	case r.Failure.Error != "" && (r.Pod.SidecarFails || r.Failure.IsBesideEtcd):
		return "has a container " + r.Failure.Container + " that crashes: " + r.Failure.Error
	case r.Failure.Error != "":
		return "crashes: " + r.Failure.Error
	case r.doesNotFollow():
		return "knows a leader, but has not caught up with it since its start"
	case r.isCutOff():
		return safetext.WithDetail("has no leader", r.Run.PeerError)
	case c.hangs(r):
		return safetext.WithDetail("runs, but no longer answers", r.Member.Detail)
	}
	return state
}

func (r Row) waitsForVolume() bool {
	return r.Claim.State != Usable && r.Pod.Trouble == snapshot.Unschedulable
}

func (r Row) isCutOff() bool {
	if r.Member.Reached {
		return r.Member.Leader == 0
	}
	return r.Run.Joining && !r.Run.HasLeader
}

func (r Row) doesNotFollow() bool { return !r.Member.Reached && r.Run.Joining && r.Run.HasLeader }

// IsSilent says that the member cannot be reached, or does not answer in time.
func (r Row) IsSilent() bool {
	return !r.Member.Reached && (r.Member.Problem == snapshot.Unreachable || r.Member.Problem == snapshot.TimedOut)
}

// settleTime lets an election end, and the peers of a new pod find its address.
const settleTime = 30 * time.Second

func (c Cluster) hasSettled(r Row) bool {
	return !r.Pod.Started.IsZero() && c.Now.Sub(r.Pod.Started) >= settleTime
}

// hangs needs a second witness, because this machine alone may be unable to reach the member.
func (c Cluster) hangs(r Row) bool {
	switch {
	case !r.IsSilent(), !AnyAnswers(c.Snapshot), !c.hasSettled(r):
		return false
	case r.Pod.Ready, r.Pod.SidecarFails:
		hasStarted := r.Run.HasServed || c.Now.Sub(r.Pod.Started) >= time.Hour // an old log may lack its beginning
		return hasStarted && !r.Run.Joining && slices.Contains(c.LeaderMisses, r.Entry.ID)
	}
	return r.Run.HasServed || WasReady(r.Pod) // so it is no slow start
}

// WasReady says that an unready pod has been Ready since etcd last started.
func WasReady(p snapshot.Pod) bool {
	delay := 40 * time.Second // after a restart, the pod can stay Ready until its probe has failed three times
	if p.FirstRun {
		delay = time.Second
	}
	return !p.Started.IsZero() && p.ReadyChanged.Sub(p.Started) > delay
}
