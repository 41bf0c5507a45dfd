package roll

import (
	"slices"
	"strconv"
	"strings"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// A blind function takes Ready pods on trust (blind.go), and a drain asks until it is allowed. So without a memory, one
// lost reading would let a pod go that a hundred readings before it have held. This file is that memory. Each entry lasts
// until a reading shows the opposite, and a reading that shows nothing about it changes nothing.

// faultReadings says for each fault whether a reading shows it, shows its absence, or cannot tell.
var faultReadings = []struct {
	fault rollout.ClusterFault
	words string
	shows func(*Observed) snapshot.Answer
}{
	{rollout.DataAlarm, "etcd had an alarm about its data", (*Observed).showsDataAlarm},
	{rollout.DifferentData, "two members had different data", (*Observed).showsDifferentData},
	{rollout.WrongMembers, "the members of etcd did not match the pods", (*Observed).showsWrongMembers},
	{rollout.OldCertificate, "a certificate of etcd was out of date", (*Observed).showsOldCertificate},
}

// noteDoubt ends the Doubt that a person has resumed, and adds what the reading shows.
func noteDoubt(r *rollout.Record, o *Observed) {
	if o.ResumesDoubt() || o.forgetsMismatch() {
		r.Doubt = nil
	}
	if !o.Probed {
		return
	}
	var before rollout.Doubt
	if r.Doubt != nil {
		before = *r.Doubt
	}
	now := rollout.Doubt{ID: "doubt-" + strconv.FormatInt(r.Seq, 10)}
	for i, pod := range o.Pods {
		against := o.evidenceAgainst(i, evidenceIn(before, pod.UID))
		if against != noEvidence {
			now.Sick = append(now.Sick, pod.UID)
		}
		if against == onlySilence {
			now.Silent = append(now.Silent, pod.UID)
		}
	}
	for _, f := range faultReadings {
		if shows := f.shows(o); shows == snapshot.Yes || shows == snapshot.Unknown && slices.Contains(before.Faults, f.fault) {
			now.Faults = append(now.Faults, f.fault)
		}
	}
	switch {
	case len(now.Sick)+len(now.Faults) == 0:
		r.Doubt = nil
	case !slices.Equal(now.Sick, before.Sick), !slices.Equal(now.Silent, before.Silent), !slices.Equal(now.Faults, before.Faults):
		r.Doubt = &now
	}
}

// evidence is what the readings have shown against one member, the weakest first.
type evidence uint8

const (
	noEvidence  evidence = iota
	onlySilence          // it has not answered, while others have
	seenSick             // its own answer has shown a fault
)

func evidenceIn(d rollout.Doubt, podUID string) evidence {
	switch {
	case slices.Contains(d.Silent, podUID):
		return onlySilence
	case slices.Contains(d.Sick, podUID):
		return seenSick
	}
	return noEvidence
}

// evidenceAgainst adds this reading to what the earlier ones have shown against the member.
func (o *Observed) evidenceAgainst(i int, earlier evidence) evidence {
	if earlier == onlySilence && o.hasAnswered(i) {
		earlier = noEvidence
	}
	m := o.Member(i)
	keepsUp := snapshot.Lag(o.Snapshot, m) == 0
	switch {
	case o.isSeenHealthy(i):
		return noEvidence
	case rejectsCredentials(m) && (!m.Reached || m.Leader != 0 && keepsUp):
		// A member that is cut off can reject credentials too, so this shows no recovery from a fault that was seen.
		return earlier
	case serves(m) && !m.Learner && keepsUp: // only the leader's index is missing, to compare with
		return earlier
	case m.Reached && m.Leader == 0 && !o.Pod(i).Missing():
		// etcd answers no client before it has joined. So however new its pod is, this member has lost its peers since.
		return seenSick
	case !o.hasHadTimeToJoin(i):
		return earlier
	case o.hasAnswered(i):
		return seenSick
	case o.silenceIsOurs():
		return earlier
	}
	return max(earlier, onlySilence)
}

// silenceIsOurs says that the missing answers show a fault on the way to the members: nobody answers, or one member
// serves, which it could not if all the silent ones were down.
func (o *Observed) silenceIsOurs() bool {
	answering := len(o.podsWhere(o.hasAnswered))
	return answering == 0 || o.hasQuorum() && answering < quorum.OfPods(o.Set.Replicas)
}

func (o *Observed) isSeenHealthy(i int) bool {
	m := o.Member(i)
	return serves(m) && !m.Learner && o.Commit > 0 && snapshot.Lag(o.Snapshot, m) == 0
}

func rejectsCredentials(m snapshot.Member) bool {
	return m.Problem == snapshot.CertificateRefused || m.Problem == snapshot.Unauthenticated || m.Problem == snapshot.PermissionDenied
}

func (o *Observed) hasAnswered(i int) bool {
	return o.hasShownLife(i) || rejectsCredentials(o.Member(i))
}

// hasHadTimeToJoin leaves out the pods whose members are down by plan, so that a healthy rollout causes no Doubt. Kubernetes
// shows a blind function that a pod stops, or has not become Ready since its start.
func (o *Observed) hasHadTimeToJoin(i int) bool {
	pod := o.Pod(i)
	hasBeenReady := pod.Ready || runsUnready(pod) && pod.ReadyChanged.After(pod.Started)
	return !pod.Missing() && hasBeenReady && o.Now.Sub(latestOf(pod.Created, pod.Started)) >= o.Limits.HealthTimeout
}

// seenOrExcluded turns what a reading has found into an answer. isComplete says that it would have found the fault.
func seenOrExcluded(isSeen, isComplete bool) snapshot.Answer {
	switch {
	case isSeen:
		return snapshot.Yes
	case isComplete:
		return snapshot.No
	}
	return snapshot.Unknown
}

func (o *Observed) showsDataAlarm() snapshot.Answer {
	wasRead := o.AlarmsRead == snapshot.Yes && o.anyPod(o.hasShownLife)
	return seenOrExcluded(wasRead && slices.ContainsFunc(o.Alarms, isAboutData), wasRead)
}

// isAboutData is false for a full database, which puts no copy in doubt.
func isAboutData(a snapshot.Alarm) bool { return a.Kind != snapshot.AlarmNoSpace }

// showsDifferentData covers the time until a second reading confirms a Mismatch, because that one may be lost.
func (o *Observed) showsDifferentData() snapshot.Answer {
	contradictsAnother := func(i int) bool {
		return slices.ContainsFunc(o.Members[:min(i, len(o.Members))], func(m snapshot.Member) bool { return snapshot.Contradict(m, o.Member(i)) })
	}
	return seenOrExcluded(o.anyPod(contradictsAnother), o.everyPod(o.isSeenHealthy))
}

// showsWrongMembers finds a voter without a pod, and a pod that serves a cluster of its own. It needs the lists of all
// members, because the gate also fails for a missing answer.
func (o *Observed) showsWrongMembers() snapshot.Answer {
	if !o.everyPod(func(i int) bool { return serves(o.Member(i)) && o.Member(i).Peers != nil }) {
		return snapshot.Unknown
	}
	verdict := guard.JudgeGate(guard.MembershipMatches, withoutHarmless(o.Snapshot, false), snapshot.HealthOnly)
	return seenOrExcluded(!verdict.Passed, true)
}

func (o *Observed) showsOldCertificate() snapshot.Answer {
	return seenOrExcluded(slices.ContainsFunc(o.Members, hasOldCertificate), o.everyPod(o.hasAnswered))
}

func hasOldCertificate(m snapshot.Member) bool { return m.CertificateExpired || m.OutdatedCA }

func (o *Observed) everyPod(match func(i int) bool) bool {
	return len(o.Pods) > 0 && len(o.podsWhere(match)) == len(o.Pods)
}

// DoubtID is the value with which a resume ends the Doubt; "" if there is none.
func (o Observed) DoubtID() string {
	if o.Record.Doubt == nil || !o.ownsRecord() {
		return ""
	}
	return o.Record.Doubt.ID
}

// ResumesDoubt says that the annotation etcdroll.dev/resume or the event names the present Doubt.
func (o Observed) ResumesDoubt() bool {
	id := o.DoubtID()
	return id != "" && (o.ResumeToken == id || o.Intent.Kind == Resume && o.Intent.HaltID == id)
}

// doubtChanged asks for a write of the record, because the next reading may be lost. Only an eviction or a resume
// is a reason to write to an idle StatefulSet.
func (v *view) doubtChanged() bool {
	if v.rec.Doubt == v.o.Record.Doubt || !v.o.Set.Managed || v.o.Set.Deleting {
		return false
	}
	return !v.o.Converged() || v.o.Intent.Kind == Evict || v.o.ResumesDoubt()
}

// whyDoubted says what an earlier reading has against the eviction, and the present one cannot show; "" if nothing. A
// function that sees has its gates for all but an alarm, which takes a call of its own.
func (v *view) whyDoubted(index int) string {
	doubt, blind := v.rec.Doubt, v.o.isBlind()
	if doubt == nil || v.o.surelyHasNoVote(index) {
		return ""
	}
	var seen []string
	for _, f := range faultReadings {
		isUnseen := blind || f.fault == rollout.DataAlarm && f.shows(&v.o) == snapshot.Unknown
		if isUnseen && slices.Contains(doubt.Faults, f.fault) {
			seen = append(seen, f.words)
		}
	}
	// The only sick member may go, because all others were healthy. Of two, one may still be needed for the quorum.
	for i, pod := range v.o.Pods {
		if blind && i != index && slices.Contains(doubt.Sick, pod.UID) {
			seen = append(seen, v.o.Set.PodName(i)+" was not healthy")
		}
	}
	if len(seen) == 0 {
		return ""
	}
	return "when etcdroll could last check it, " + strings.Join(seen, ", and ") +
		"; if you know that this is over, run: " + v.pluginCommand("resume") + " --halt-id=" + doubt.ID
}
