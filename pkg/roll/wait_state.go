package roll

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// A rollout that waits has its template judged meanwhile (rules_arrival.go). The annotations spread the result over
// several flags. This file reads them into named states, and writes those about the verdict. Reading needs only the
// StatefulSet, so the trigger and the function find the same.

// verdict is how far the present template has been judged.
type verdict uint8

const (
	// verdictDue says that the status must be written anew: it is about an earlier template or earlier overrides, or an
	// early trial has ended without a pass.
	verdictDue verdict = iota
	// verdictOpen says that nothing objects, but that the gates have not passed either, as when a member has not answered.
	verdictOpen
	verdictPassed  // the gates about the template have passed, and nothing objects
	verdictObjects // something objects, and may end by itself
	verdictRefused // only another template or an override ends the objection
)

// earlyTrial is how far the trial before a window has come.
type earlyTrial uint8

const (
	earlyNotRun    earlyTrial = iota // it has not begun, or was given up
	earlyRuns                        // also between two of its Jobs
	earlyNotPassed                   // it has failed, or its Job was lost
	earlyOver                        // it has passed or was skipped, or a rehearsal in a window has made it pointless
)

// storedWait names the window, or the hold by the last member or by another StatefulSet. It is empty if the rollout does
// not wait, or waits for a person.
func (o Observed) storedWait() rollout.Reason {
	switch o.Status.Phase {
	case rollout.PhasePending:
		return o.Status.Reason
	case rollout.PhaseBlocked:
		return o.Record.BlockedWhile
	}
	return ""
}

// storedVerdict is the verdict that etcdroll has last written, if it is about the present template and overrides.
func (o Observed) storedVerdict() verdict {
	switch r := &o.Record; {
	case !o.ownsRecord(), r.Target != o.Set.UpdateRevision, r.VerdictIsDue:
		return verdictDue
	case r.Refused != "" && r.Refused != o.OverrideDigest:
		return verdictDue
	case r.Refused != "":
		return verdictRefused
	case o.Blocked(), len(r.BlockedBy) > 0:
		return verdictObjects
	case r.GatesPassed:
		return verdictPassed
	}
	return verdictOpen
}

// earlyTrialOf names the state that the flags Early, Tried and Untried stand for.
func earlyTrialOf(j rollout.Jobs) earlyTrial {
	switch {
	case j.Early && j.UnderWay():
		return earlyRuns
	case !j.Tried.IsZero():
		return earlyOver
	case j.Early && j.Untried == "":
		return earlyNotPassed
	case j.Early:
		return earlyNotRun
	case j.Rehearsal != nil, j.Objects():
		return earlyOver
	}
	return earlyNotRun
}

// restsFor names the window or the hold until whose end the trigger may send no event. It is empty while there is
// something to look at: a template without a verdict, a trial, or an objection that may end by itself.
func (o Observed) restsFor() rollout.Reason {
	switch reason, verdict, trial := o.storedWait(), o.storedVerdict(), earlyTrialOf(o.Record.Jobs); {
	case trial == earlyRuns:
		return ""
	case verdict == verdictRefused:
		return reason
	case verdict != verdictPassed:
		return ""
	case trial == earlyNotPassed && (reason == rollout.ReasonWaitingForWindow || o.Record.Jobs.FailedForGood()):
		// The status does not show that failure yet.
		return ""
	default:
		return reason
	}
}

// blockedWhileWaiting says that the template has not passed, and that a window or a hold would stop the rollout anyway.
func (o Observed) blockedWhileWaiting() bool { return o.Blocked() && o.Record.BlockedWhile != "" }

// verdictMayChange says that the rollout waits in another phase than Pending, and that a change of a pod or an override
// could complete or end what the status says about the template.
func (o Observed) verdictMayChange() bool {
	if o.Status.Phase != rollout.PhasePaused {
		return o.blockedWhileWaiting()
	}
	// This is about what the status shows, even if that verdict is outdated.
	r := &o.Record
	trial, _ := trialResultOf(r.Jobs)
	showsObjection := len(r.BlockedBy) > 0 || r.Refused != ""
	return showsObjection || r.GatesPassed && trial == TrialPending
}

// beginReport prepares the record for a status that reports a wait or a block, and is thus about the present template.
func beginReport(r *rollout.Record) {
	r.Reset(rollout.BlockChange)
	r.VerdictIsDue = false
}

// encodeWait makes the flags of a write agree with its status. Each write passes here.
func (v *view) encodeWait(w *rollout.Write) {
	r, phase := &w.Record, w.Status.Phase
	r.GatesPassed = v.gatesPassed()
	// A new phase no longer shows the wait with the outdated verdict.
	if phase != v.o.Status.Phase {
		r.VerdictIsDue = false
	}
	// A pause can show an objection too.
	if phase != rollout.PhaseBlocked && phase != rollout.PhasePaused {
		r.Reset(rollout.BlockChange)
	}
	if !w.Status.WaitsForSchedule() && r.BlockedWhile == "" {
		r.WaitsUntil = time.Time{}
	}
}
