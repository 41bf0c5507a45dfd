package roll

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// view is what the rules read to make a decision. They change nothing in it.
type view struct {
	o    Observed
	rec  rollout.Record // o.Record, updated with what the observation shows; not written yet
	next task

	heldBy wait // in the copy with which a rule judges the template during that wait
}

// newView builds the input of the rules. It updates the record of the rollout with the observation.
// From the record, the safety checks (gates) learn what has changed, such as an election since the last step.
func newView(o Observed) *view {
	o.Serving = o.servingPods()
	if o.SkipsWindows() {
		o.Schedule.Opens = time.Time{}
	}
	v := &view{o: o, rec: updatedRecord(o.Record, o)}
	v.o.Baseline = v.rec.Baseline()
	if v.rec.CountOf(o.resumeAim()).IsLoop() {
		v.o.ResumeToken = ""
	}
	v.next = v.nextTask()
	v.rec.HeldMove = v.heldMove()
	v.rec.InsistedAt = v.insistedAt()
	if p := v.rec.Promotion; p != nil && v.promotionIsOver(*p) {
		v.rec.Promotion = nil
	}
	return v
}

// target is the revision that is rolled out.
func (v *view) target() string { return v.o.Set.UpdateRevision }

// judge evaluates the gates that must pass before a pod gets the new template. A plan can leave silent members out, but
// no refusal is final that their answer could end.
func (v *view) judge(p snapshot.Plan) guard.Verdict {
	if v.movesBlindly(p.Pod) {
		return v.withUnseenUpgrade(v.withEarlierRefusal(guard.Judge(onTrust(v.o.Snapshot), p).Only(gatesOnTrust...)))
	}
	verdict := guard.Judge(v.o.Snapshot, p).For(guard.ForReplace)
	for i := range verdict {
		if f := &verdict[i]; f.Final && f.Gate == guard.UpgradeSupported {
			f.Final = !v.o.downgradeIsInDoubt()
		}
	}
	return v.withEarlierRefusal(verdict)
}

// explain describes the gates that block the step.
func explain(verdict guard.Verdict) string {
	parts := lookup.Map(verdict.Causes(), guard.Finding.String)
	return cmp.Or(strings.Join(parts, "; "), "all gates pass")
}

// inWords is explain for people who have started no rollout, and know nothing of the gates. It names only the first one.
func inWords(verdict guard.Verdict) string {
	causes := verdict.Causes()
	if len(causes) == 0 {
		return explain(verdict)
	}
	var parts []string
	for _, f := range causes {
		if f.Gate == guard.ReadyLongEnough {
			f.Measured += ", and must be " + f.Threshold
		}
		parts = append(parts, f.Measured)
	}
	return strings.Join(parts, "; ") + " (" + string(causes[0].Gate) + ")"
}

// Every decision is made by one of the functions below. index is that of the pod that
// the decision is about, or noPod.

// noPod is the index in a decision that is about no particular pod.
const noPod = -1

// done does nothing until the StatefulSet or a pod changes.
func (v *view) done(r rollout.Reason, message string) Decision {
	return Decision{Outcome: Done, Reason: r, Message: message, Pod: noPod}
}

// wait does nothing now, and checks again after this time.
func (v *view) wait(r rollout.Reason, index int, after time.Duration, message string) Decision {
	return Decision{Outcome: Waiting, Reason: r, Message: message, Pod: index, After: after}
}

// waitVisibly is a wait that the status shows.
func (v *view) waitVisibly(r rollout.Reason, index int, after time.Duration, message string) Decision {
	d := v.step(rollout.StepNote, r, index, message)
	d.Outcome, d.After, d.Write.Record.BlockedBy, d.Write.Record.About = Waiting, after, nil, v.about(r, index, nil)
	return d
}

// readFirst decides nothing yet. The caller reads the missing data and calls Next again.
func (v *view) readFirst(missing MissingData) Decision {
	return Decision{Outcome: Waiting, Needs: missing, Message: "not read yet: " + string(missing), Pod: noPod, After: soon}
}

// step is a decision that writes to the StatefulSet. The caller then changes the record and
// the status that this function prepares.
func (v *view) step(kind rollout.StepKind, r rollout.Reason, index int, message string) Decision {
	return Decision{
		Outcome: Stepped, Step: kind, Reason: r, Message: message, Pod: index, After: soon,
		Write: &rollout.Write{Record: v.rec.Clone(), Status: rollout.Status{Phase: rollout.PhaseRolling, Reason: r, Message: message, Unauthenticated: v.o.Unauthenticated}},
	}
}

// lock raises the partition, so that Kubernetes replaces no more pods. If a pod is
// missing at this moment, Kubernetes creates it on the old revision.
func (v *view) lock(r rollout.Reason, index int, message string) Decision {
	d := v.step(rollout.StepLock, r, index, message)
	d.Write.Partition, d.Write.SetPartition = v.o.Set.Replicas, true
	if step := d.Write.Record.Step; step.Is(rollout.StepAwaitMissingPod) {
		d.Write.Record.Step = nil // it has only waited until etcdroll can lock
	} else if step != nil {
		step.PartitionChanged = true
	}
	return v.keepStatus(d)
}

// halt stops the rollout until a person resumes it or the template changes. It locks an
// unlocked StatefulSet in the same write. The running step is dropped, because a resume plans
// everything again.
func (v *view) halt(r rollout.Reason, index int, message string) Decision {
	d := v.step(rollout.StepNote, r, index, message)
	if v.o.Set.Unlocked() {
		d.Step, d.Write.Partition, d.Write.SetPartition = rollout.StepLock, v.o.Set.Replicas, true
	}
	d.Outcome, d.After = Halted, 0
	d.Write.Record.Reset(rollout.HaltChange)
	d.Write.Record.About = v.about(r, index, nil)
	d.Write.Status.Phase = rollout.PhaseHalted
	d.Write.Status.HaltedRevision = v.rec.Target
	return d
}

// block reports that the next step must wait, and why. It writes only when the report has changed, or when the
// old message names the wrong pod.
func (v *view) block(r rollout.Reason, index int, verdict guard.Verdict, message string) Decision {
	return v.unlessReported(v.report(r, index, verdict, message))
}

// report is a block that always writes. Its record names the gates that object, and says whether the refusal is final.
func (v *view) report(r rollout.Reason, index int, verdict guard.Verdict, message string) Decision {
	d := v.step(rollout.StepNote, r, index, message)
	d.Outcome, d.After, d.Verdict = Blocked, 2*time.Second, verdict
	rec := &d.Write.Record
	d.Write.Status.Phase, rec.About = rollout.PhaseBlocked, v.about(r, index, verdict)
	beginReport(rec)
	rec.BlockedBy = lookup.Map(verdict.Objections(), func(f guard.Finding) string { return string(f.Gate) })
	if v.trialRefuses() && r != rollout.ReasonRehearsalFailed { // another fault must not hide this from the tools that wait
		rec.RehearsalSays = safetext.EachCause(rec.Jobs.Rehearsal.Failure, rehearsalRoom)
	}
	if isFinal(verdict) || v.trialRefuses() {
		rec.Refused = v.o.OverrideDigest
	}
	for _, f := range verdict.Objections().ByCause(v.o.Snapshot, snapshot.Plan{Pod: index}).Objections() {
		if f.Key != "" { // the gate has several causes
			rec.Findings = append(rec.Findings, f.Key)
		}
	}
	if v.lastRolloutStaysFinished() { // tools may still wait for its end
		d.Write.Status.ConvergedRevision, d.Write.Status.ConvergedRelease = v.o.Status.ConvergedRevision, v.o.Status.ConvergedRelease
	}
	if v.heldBy != noWait {
		v.keepWait(&d)
	}
	return d
}

// isFinal says that waiting cannot make these gates pass.
func isFinal(verdict guard.Verdict) bool {
	return slices.ContainsFunc(verdict.Objections(), func(f guard.Finding) bool { return f.Final })
}

// withSameStatus keeps the status in a decision that is no news for people or for tools that wait.
func (v *view) withSameStatus(d Decision) Decision {
	d.Write.Status = v.o.Status
	return d
}

// lastRolloutStaysFinished says that tools must still see the end of the rollout to the present template, although something
// else is blocked now. This is so if the record was begun for an eviction, and not for a new template or after scaling.
func (v *view) lastRolloutStaysFinished() bool {
	newTemplate := v.o.Status.ConvergedRevision != v.target() || len(v.o.Outdated()) > 0
	scaled := v.o.Record.Done || len(v.rec.Members) > 0 && wasScaled(v.rec, v.o.Set) // none are recorded if one was down at the eviction
	return v.rec.Done || v.rec.Eviction != nil || !newTemplate && !scaled
}
