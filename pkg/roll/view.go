package roll

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// view is what the rules read to make a decision. They change nothing in it.
type view struct {
	o   Observed
	rec Record // o.Record, updated with what the observation shows; not written yet

	alarmed []int // pods that o shows as Ready although they are not; see withAlarmedPodsReady
}

// newView builds the input of the rules. It updates the record of the rollout with the observation.
// From the record, the safety checks (gates) learn what has changed, such as an election since the last step.
func newView(o Observed) *view {
	o, alarmed := withAlarmedPodsReady(o)
	rec := o.Record.updated(o)
	o.Baseline = rec.baseline()
	return &view{o, rec, alarmed}
}

// target is the revision that is rolled out.
func (v *view) target() string { return v.o.Set.UpdateRevision }

// highestOutdated is the index of the highest outdated pod; -1 when no pod is outdated.
// Kubernetes replaces all outdated pods from the partition up, so this is the only pod
// that it can replace alone.
func (v *view) highestOutdated() int {
	outdated := v.o.Outdated()
	if len(outdated) == 0 {
		return -1
	}
	return outdated[len(outdated)-1]
}

// nextPod is the index of the pod to replace next; -1 when no pod is outdated. It depends
// only on the pods, so a pod that was created again on the old revision is chosen again.
// If etcdroll deletes the pods itself, the leader's pod comes last, so that the leadership moves only once.
func (v *view) nextPod() int {
	if v.o.Set.Strategy == guard.OnDelete || len(v.alarmed) > 0 {
		recreated := slices.DeleteFunc(v.o.Outdated(), v.heldBackByAlarm)
		for _, i := range slices.Backward(recreated) {
			if i != v.o.LeaderIndex() || len(recreated) == 1 {
				return i
			}
		}
	}
	return v.highestOutdated()
}

// judge evaluates the gates that must pass before a pod gets the new template.
func (v *view) judge(p guard.Plan) guard.Verdict {
	return guard.Judge(v.o.Snapshot, p).For(guard.ForReplace)
}

// allOnTarget says that every pod exists, is not terminating, and runs the new revision.
func (v *view) allOnTarget() bool {
	for i := range v.o.Set.PodCount() {
		if v.o.Pod(i).Missing() || v.o.OutdatedAt(i) {
			return false
		}
	}
	allRead := v.o.Set.Replicas == v.o.Set.PodCount() // pods above MaxReplicas are not read
	return v.o.Set.Replicas > 0 && allRead && v.target() != ""
}

// failedGateNames names the gates that block the step.
func failedGateNames(verdict guard.Verdict) []string {
	var names []string
	for _, f := range verdict.Objections() {
		names = append(names, string(f.Gate))
	}
	return names
}

// findingKeys names the blocking causes of the gates that have several.
func findingKeys(verdict guard.Verdict) (keys []string) {
	for _, f := range verdict.Objections() {
		if f.Key != "" {
			keys = append(keys, f.Key)
		}
	}
	return keys
}

// explain describes the gates that block the step.
func explain(verdict guard.Verdict) string {
	var parts []string
	for _, f := range verdict.Causes() {
		parts = append(parts, f.String())
	}
	return cmp.Or(strings.Join(parts, "; "), "all gates pass")
}

// Every decision is made by one of the functions below. index is that of the pod that
// the decision is about, or noPod.

// noPod is the index in a decision that is about no particular pod.
const noPod = -1

// done does nothing until the StatefulSet or a pod changes.
func (v *view) done(r Reason, message string) Decision {
	return Decision{Outcome: Done, Reason: r, Message: message, Pod: noPod}
}

// wait does nothing now, and checks again after this time.
func (v *view) wait(r Reason, index int, after time.Duration, message string) Decision {
	return Decision{Outcome: Waiting, Reason: r, Message: message, Pod: index, After: after}
}

// readFirst decides nothing yet. The caller reads the missing data and calls Next again.
func (v *view) readFirst(missing MissingData) Decision {
	return Decision{Outcome: Waiting, Needs: missing, Message: "not read yet: " + string(missing), Pod: noPod, After: soon}
}

// step is a decision that writes to the StatefulSet. The caller then changes the record and
// the status that this function prepares.
func (v *view) step(kind StepKind, r Reason, index int, message string) Decision {
	return Decision{
		Outcome: Stepped, Step: kind, Reason: r, Message: message, Pod: index, After: soon,
		Write: &Write{Record: v.rec.clone(), Status: Status{Phase: PhaseRolling, Reason: r, Message: message, Unauthenticated: v.o.Unauthenticated}},
	}
}

// lock raises the partition, so that Kubernetes replaces no more pods. If a pod is
// missing at this moment, Kubernetes creates it on the old revision.
func (v *view) lock(r Reason, index int, message string) Decision {
	d := v.step(StepLock, r, index, message)
	d.Write.Partition, d.Write.SetPartition = v.o.Set.Replicas, true
	step := d.Write.Record.Step
	switch {
	case step == nil: // no step is running
	case step.Kind == StepAwaitMissingPod:
		d.Write.Record.Step = nil // it has only waited until etcdroll can lock
	default:
		step.PartitionChanged = true
	}
	return v.keepStatus(d)
}

// halt stops the rollout until a person resumes it or the template changes. It locks an
// unlocked StatefulSet in the same write. The running step is dropped, because a resume plans
// everything again.
func (v *view) halt(r Reason, index int, message string) Decision {
	d := v.step(StepNote, r, index, message)
	if v.o.Set.Unlocked() {
		d.Step, d.Write.Partition, d.Write.SetPartition = StepLock, v.o.Set.Replicas, true
	}
	d.Outcome, d.After = Halted, 0
	d.Write.Record.Step, d.Write.Record.BlockedBy, d.Write.Record.About = nil, nil, v.about(r, index, nil)
	d.Write.Record.Recovery, d.Write.Record.PassingHalt = nil, false
	d.Write.Status.Phase = PhaseHalted
	d.Write.Status.HaltedRevision = v.rec.Target
	return d
}

// pause notes on the StatefulSet why the rollout waits for a person. The rules for this come after those that
// lock and that mark convergence, because a pause only forbids steps that interrupt a member.
// A leader move is watched to its end first, because etcdroll may have to undo it.
func (v *view) pause(r Reason, message string) Decision {
	if d, moving := movingLeader(v); moving && v.since(v.rec.Step.Started) < v.o.Limits.CallWindow {
		return d
	}
	d := v.step(StepNote, r, noPod, message)
	d.Outcome, d.After = Done, 0
	d.Write.Status.Phase = PhasePaused
	alreadyNoted := d.Write.Status.equalExceptMessage(v.o.Status)
	if alreadyNoted {
		d.Write, d.Step = nil, NoStep
	}
	return d
}

// block reports that the next step must wait, and why. It writes only when the report has changed, or when the
// old message names the wrong pod.
func (v *view) block(r Reason, index int, verdict guard.Verdict, message string) Decision {
	return v.unlessReported(v.report(r, index, verdict, message))
}

// withCommand ends the message of a report with a command for a person, and makes it a block.
func (v *view) withCommand(d Decision, purpose, command string) Decision {
	if command != "" {
		const room = 1000 // the annotation cuts a long message at its end
		if text := []rune(d.Message); len(text) > room {
			d.Message = string(text[:room]) + "..."
		}
		d.Message += "; " + purpose + ": " + command
		d.Write.Status.Message, d.Write.Record.Command = d.Message, command
	}
	return v.unlessReported(d)
}

// report is a block that always writes.
func (v *view) report(r Reason, index int, verdict guard.Verdict, message string) Decision {
	d := v.step(StepNote, r, index, message)
	d.Outcome, d.After, d.Verdict = Blocked, 2*time.Second, verdict
	d.Write.Status.Phase, d.Write.Record.Command = PhaseBlocked, ""
	d.Write.Record.BlockedBy, d.Write.Record.About = failedGateNames(verdict), v.about(r, index, verdict)
	d.Write.Record.Findings = findingKeys(verdict.Objections().ByCause(v.o.Snapshot, guard.Plan{Pod: index}))
	if v.lastRolloutStaysFinished() { // tools may still wait for its end
		d.Write.Status.ConvergedRevision, d.Write.Status.ConvergedRelease = v.o.Status.ConvergedRevision, v.o.Status.ConvergedRelease
	}
	return d
}

// unlessReported drops the write of a decision that only reports what the StatefulSet shows already.
func (v *view) unlessReported(d Decision) Decision {
	sameReport := d.Write.Status.equalExceptMessage(v.o.Status) && slices.Equal(d.Write.Record.BlockedBy, v.o.Record.BlockedBy)
	if d.Outcome == Blocked { // the message names the cause, and with a new template also new values
		sameReport = sameReport && slices.Equal(d.Write.Record.Findings, v.o.Record.Findings) && v.rec.Target == v.o.Record.Target &&
			d.Write.Record.Command == v.o.Record.Command
	}
	if sameReport && !aboutOtherPods(v.o.Record.About, d.Write.Record.About) {
		d.Write, d.Step = nil, NoStep
	}
	return d
}

// lastRolloutStaysFinished says that the rollout to the present template is finished, and
// something else is blocked now. For example, an evicted pod is still missing, or the annotation
// etcdroll.dev/release is invalid. Tools must still see that the rollout is finished.
func (v *view) lastRolloutStaysFinished() bool {
	return v.rec.Done || v.rec.Eviction != nil || v.onlyEvictionsSinceLastRollout()
}

// onlyEvictionsSinceLastRollout says that the present record was begun for an eviction, and not for
// a new template or after scaling. Then there is nothing to roll out.
func (v *view) onlyEvictionsSinceLastRollout() bool {
	newTemplate := v.o.Status.ConvergedRevision != v.target() || len(v.o.Outdated()) > 0
	// The stored record is finished, and the present one is not. Without a new template, only scaling causes this.
	justScaled := v.o.Record.Done
	scaled := len(v.rec.Members) > 0 && v.rec.scaled(v.o.Set) // there are no recorded members if one was down at the eviction
	return !newTemplate && !justScaled && !scaled
}
