package roll

import (
	"cmp"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// TrialResult says what is known about the start of etcd on the new template, which a rehearsal tries.
type TrialResult string

// The results of the trial.
const (
	TrialPending TrialResult = "Pending" // it runs, or etcdroll has not said yet whether one will
	TrialPassed  TrialResult = "Passed"
	TrialFailed  TrialResult = "Failed"
	TrialNotRun  TrialResult = "NotRun" // and none will before the present wait ends
)

// Acceptance is how far etcdroll has judged the template of the present update revision.
type Acceptance struct {
	// GatesPassed says that the gates about the template passed when etcdroll last asked the members.
	GatesPassed bool

	Trial TrialResult
	// WhyNoTrial continues "no trial has run, because". It is set for TrialNotRun.
	WhyNoTrial string

	// OnlyWaitsFor names the window, the hold or the approval that is all that is left: the gates have passed, and the
	// trial has passed or will not run. Otherwise it is empty, also under a pause and while members are being replaced.
	OnlyWaitsFor rollout.Reason
}

// Acceptance reads only the StatefulSet's status and annotations. What these say about another template does not count.
// It is about a rollout that has not ended, so ask Converged first.
func (o Observed) Acceptance() Acceptance {
	if !o.Set.StatusCurrent() || o.Record.Done || o.storedVerdict() == verdictDue {
		return Acceptance{Trial: TrialPending}
	}
	a := Acceptance{GatesPassed: o.Record.GatesPassed}
	a.Trial, a.WhyNoTrial = trialResultOf(o.Record.Jobs)
	nothingObjects := a.GatesPassed && (a.Trial == TrialPassed || a.Trial == TrialNotRun)
	isHeld := o.Status.Phase == rollout.PhasePending || o.Status.Reason == rollout.ReasonNotApproved
	if nothingObjects && isHeld && !o.Paused {
		a.OnlyWaitsFor = o.Status.Reason
	}
	return a
}

// trialResultOf sums up the early trial and the rehearsals. whyNone is set for TrialNotRun.
func trialResultOf(j rollout.Jobs) (_ TrialResult, whyNone string) {
	whyNone = cmp.Or(j.Untried, j.Trial.LeftOut)
	switch {
	case j.Untried == "" && j.Objects():
		return TrialFailed, ""
	case earlyTrialOf(j) == earlyRuns:
		return TrialPending, ""
	case whyNone != "":
		return TrialNotRun, whyNone
	case j.Rehearsals > 0, !j.Tried.IsZero():
		return TrialPassed, ""
	case j.Skipped != "":
		return TrialNotRun, j.Skipped
	}
	return TrialPending, ""
}
