package roll

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// podFacts is all that the classifier knows about one pod. By default, ReplaceWindow is 10 seconds, HealthTimeout a
// minute, and ReadyTimeout five minutes.
type podFacts struct {
	// Of a pod that does not exist. Its time counts only while Kubernetes should create it from an old template.
	heldBack                bool // under OrderedReady, by a lower pod that is not Ready
	missingForReplaceWindow bool
	missingForReadyTimeout  bool
	missingBeforeTemplate   bool // the new template was applied after the pod went missing

	// What Kubernetes says.
	exists                  bool
	deletionChangesNothing  bool // it is terminating, its node does not report, or the StatefulSet does not own it
	ready                   bool
	reportsTrouble          bool // in any container: a crash loop, or no node, image or Secret
	keepsCrashing           bool // a container has failed again soon after a restart; asked only if it keeps etcd from running
	hasNoNode               bool
	etcdMayRun              bool
	unreadyForHealthTimeout bool
	triedForHealthTimeout   bool // since its chance to start
	triedForReadyTimeout    bool // since its chance to start

	// What the members say.
	seemsWell              bool // the pod is Ready, and its member serves or was not asked
	someMemberServes       bool // so etcd has a quorum, and the network of etcdroll works
	outOfSpace             bool
	serves                 bool
	waitsForPeers          bool // it answers, but no member serves
	saysItHasNoLeader      bool
	namedAsLeader          bool // by a member that serves
	silenceConfirmed       bool // it has served at no check for ten seconds, so at least two have failed
	silentForHealthTimeout bool // the same, for HealthTimeout
	onlyEtcdrollSeesAFault bool // the pod is Ready, or a sidecar or NOSPACE would keep it unready anyway

	busyWith string // see busy.go

	// What the owner has done with the template. All are false unless the pod is outdated.
	reverted         bool // has gone back to the template of the last finished rollout
	givenUp          bool // has replaced the pod's template before its rollout finished, or has undone that rollout since
	placementChanges bool // the new template is known to differ from the pod's in what the scheduler reads
	placementUnknown bool // the pod's template was replaced before this version of etcdroll wrote a record
}

// stranded says that the pod has no node, and that the new template may give it one, as when its node pool is going away.
// It runs no member, so waiting for the ready timeout would protect nothing.
func (f podFacts) stranded() bool {
	return f.hasNoNode && !f.deletionChangesNothing && (f.placementChanges || f.placementUnknown)
}

func (o *Observed) isStranded(i int) bool {
	return o.Pod(i).Trouble == snapshot.Unschedulable && o.factsOf(i).stranded()
}

func (o *Observed) factsOf(i int) podFacts {
	pod, member := o.Pod(i), o.Member(i)
	if !pod.Exists {
		since, getsOldTemplate := o.Record.MissingSince, !o.RecreatesWithNewTemplate()
		return podFacts{
			heldBack:                o.heldBack(i),
			missingForReplaceWindow: getsOldTemplate && o.IsOverdue(i),
			missingForReadyTimeout:  getsOldTemplate && o.hasLasted(since, o.Limits.ReadyTimeout),
			missingBeforeTemplate:   o.Record.Target != o.Set.UpdateRevision || !since.After(o.Record.Started),
		}
	}
	f := podFacts{exists: true, ready: pod.Ready, serves: serves(member)}
	f.deletionChangesNothing = pod.Terminating || !pod.Owned || pod.NodeSilent
	f.seemsWell = f.ready && (f.serves || !o.Probed)
	if f.seemsWell {
		return f // the usual case needs no more
	}

	f.reportsTrouble = pod.Trouble != snapshot.NoTrouble
	f.keepsCrashing = pod.Trouble == snapshot.CrashLoop
	f.hasNoNode = pod.Trouble == snapshot.Unschedulable
	f.etcdMayRun = member.Reached || etcdMayRunIn(pod)
	f.unreadyForHealthTimeout = !pod.Ready && o.Now.Sub(pod.ReadyChanged) >= o.Limits.HealthTimeout
	tried := o.Now.Sub(chanceToStart(pod))
	f.triedForHealthTimeout = tried >= o.Limits.HealthTimeout
	f.triedForReadyTimeout = tried >= o.Limits.ReadyTimeout

	f.busyWith = o.busyWith(i)
	f.someMemberServes = o.hasQuorum()
	f.outOfSpace = o.OutOfSpace()
	f.waitsForPeers = member.Reached && !f.someMemberServes
	f.saysItHasNoLeader = member.Reached && member.Leader == 0
	f.namedAsLeader = o.namedAsLeader(i)
	f.silenceConfirmed = o.silenceConfirmed(i)
	f.silentForHealthTimeout = f.silenceConfirmed && o.hasLasted(o.silentSince(pod.UID), o.Limits.HealthTimeout)
	f.onlyEtcdrollSeesAFault = pod.Ready || pod.SidecarFails || f.outOfSpace

	if o.Set.Outdated(pod) {
		target, base := o.Set.UpdateRevision, o.base()
		neverFinished := base != "" && pod.Revision != base
		f.reverted = target == base
		undone := target == o.Record.BeforeBase // the template that the last finished rollout had replaced is back
		f.givenUp = neverFinished || undone
		placement, known := o.Record.Placements[pod.Revision]
		f.placementChanges = known && placement != o.Template.Placement
		f.placementUnknown = !known && o.Template.Placement != ""
	}
	return f
}

// hasLasted is false for the zero time, which says that nothing has begun.
func (o *Observed) hasLasted(since time.Time, d time.Duration) bool {
	return !since.IsZero() && o.Now.Sub(since) >= d
}

// chanceToStart is when etcd began to run, or else when the pod's node could last begin to start it. So a wait for a
// node, or the reboot of one, uses up none of the pod's time. For a pod that still has no node, it is its creation.
func chanceToStart(p snapshot.Pod) time.Time {
	if p.Started.IsZero() {
		return latestOf(p.Created, p.CouldStart, p.ReadyChanged)
	}
	return latestOf(p.Created, p.Started)
}

// isStarting says that the pod is being replaced, or is so new that its member may not have joined yet.
func (o *Observed) isStarting(i int) bool {
	switch pod := o.Pod(i); {
	case !pod.Exists:
		return o.state(i) == podWaiting
	case pod.Terminating:
		return o.Now.Before(pod.StuckAt())
	default:
		return pod.Trouble == snapshot.NoTrouble && !o.hasLasted(chanceToStart(pod), o.Limits.HealthTimeout)
	}
}

// etcdMayRunIn is false if Kubernetes says that etcd has not started, or cannot. The trouble of a sidecar is not etcd's.
func etcdMayRunIn(p snapshot.Pod) bool {
	runs := !p.Started.IsZero() && p.Trouble == snapshot.NoTrouble
	return runs || p.Ready || p.SidecarFails
}

// serves says that the member answers linearizable reads, which proves that it is part of a quorum.
func serves(m snapshot.Member) bool { return m.Reached && m.Read == snapshot.Yes }

func (o *Observed) hasQuorum() bool { return slices.ContainsFunc(o.Members, serves) }

// namedAsLeader takes the ID of a member that does not answer from the record.
func (o *Observed) namedAsLeader(i int) bool {
	id := cmp.Or(o.Member(i).ID, o.Record.Members[i])
	return id != 0 && slices.ContainsFunc(o.Members, func(m snapshot.Member) bool { return serves(m) && m.Leader == id })
}

// surelyHasNoVote rests on what Kubernetes or the member says, and never on a missing answer.
func (o *Observed) surelyHasNoVote(i int) bool {
	if m := o.Member(i); m.Reached {
		return m.Leader == 0 && !serves(m)
	}
	return !etcdMayRunIn(o.Pod(i))
}

// runsNoMember also asks the member, because the status of a pod is a moment late.
func (o *Observed) runsNoMember(i int) bool { return o.Pod(i).NeverStarted && !o.hasAnswered(i) }

// isNoVoter is for evictions, which cannot wait for a second check. Beside a failed read, it takes the pod's failing
// probe as evidence.
func (o *Observed) isNoVoter(i int) bool {
	m := o.Member(i)
	keepsUp := m.Leader != 0 && snapshot.Lag(o.Snapshot, m) == 0
	switch f := o.factsOf(i); {
	case m.Learner, o.surelyHasNoVote(i):
		return true
	case f.serves, f.namedAsLeader, keepsUp:
		return false
	default:
		return !f.onlyEtcdrollSeesAFault
	}
}

func (o *Observed) readyButUnreachable(i int) bool { return o.Pod(i).Ready && !o.Member(i).Reached }

// runsUnready says that etcd runs in a pod that is not Ready, so that only its member can tell the state.
func runsUnready(p snapshot.Pod) bool {
	inPlace := !p.Missing() && p.Owned && !p.NodeSilent
	return inPlace && !p.Ready && !p.Started.IsZero()
}

// isDown says that the pod is down whatever its member would answer.
func isDown(p snapshot.Pod) bool { return !p.Usable() && !runsUnready(p) }
