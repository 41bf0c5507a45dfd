package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/findings"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// addVerdict adds what the function has found about the present template. It does so also while the rollout waits.
func (s *Status) addVerdict(o roll.Observed) {
	r := o.Record
	if r.Target != o.Set.UpdateRevision {
		return
	}
	objectsUnderPause := s.Phase == rollout.PhasePaused && (len(r.BlockedBy) > 0 || r.Refused != "")
	s.objects = s.Phase == rollout.PhaseBlocked || objectsUnderPause
	s.Refused = s.objects && o.Set.StatusCurrent() && o.RecordUnfinished() && r.Refused == o.OverrideDigest && r.Refused != ""
	if s.objects || s.Phase != rollout.PhasePending && s.Phase != rollout.PhasePaused {
		return
	}
	switch a := o.Acceptance(); {
	case !a.GatesPassed:
	case a.Trial == roll.TrialPassed:
		s.checked = "the template has passed its gates and its trial; etcdroll checks again before a member stops"
	case a.Trial == roll.TrialNotRun:
		s.checked = "the template has passed its gates; no trial has run, because " + a.WhyNoTrial
	}
}

// addFindings joins what this command finds now, and what only the function can know: whether it has its credentials.
func (s *Status) addFindings(o roll.Observed, forecast roll.Forecast) {
	problem := s.reportedProblem()
	s.Findings = findings.List(s.Flags, o, forecast, problem)
	if !s.objects {
		return
	}
	s.open = lookup.Where(s.Findings, func(f findings.Finding) bool {
		// Without the settings, the gates have judged by their defaults.
		isGuess := s.Reason == rollout.ReasonConfigInvalid && !f.Final
		isReported := f.Gate == "" || slices.Contains(o.Record.BlockedBy, string(f.Gate))
		return isReported || !isGuess && (anyAnswers(o) || f.IsLasting())
	})
	missesOne := slices.ContainsFunc(o.Record.Findings, func(key string) bool {
		return !slices.ContainsFunc(s.Findings, func(f findings.Finding) bool { return f.Key == key })
	})
	isAboutGates := s.Reason == rollout.ReasonGatesFailed || s.Phase == rollout.PhasePaused || problem != nil && len(s.open) > 1
	s.findingsLead = isAboutGates && len(s.open) > 0 && !missesOne
}

// reportedProblem is the whole message of the function, or its end if the gates have findings too.
func (s Status) reportedProblem() *rollout.ConfigProblem {
	for _, reason := range []rollout.Reason{rollout.ReasonConfigInvalid, rollout.ReasonCredentialsInvalid, rollout.ReasonForeignSecret} {
		_, end, isCut := strings.Cut(s.offer.Message, "; "+string(reason)+": ")
		if s.Reason == reason || isCut && slices.Contains(s.observed.Record.Findings, string(reason)) {
			return &rollout.ConfigProblem{Reason: reason, Message: cmp.Or(end, s.offer.Message)}
		}
	}
	return nil
}

// Accepted says that the template has passed, and that only a window, a hold or an approval is left.
type Accepted struct {
	TrialPassed bool   `json:"trialPassed"`
	WhyNoTrial  string `json:"whyNoTrial,omitempty"`
}

// addAccepted takes the verdict of the function, unless something shows that it is out of date.
func (s *Status) addAccepted(o roll.Observed) {
	verdict := o.Acceptance()
	if verdict.OnlyWaitsFor == "" || !stillWaits(o, verdict.OnlyWaitsFor) || o.Set.Deleting || len(s.Down) > 0 {
		return
	}
	if s.Doubt = objectionToTemplate(o); s.Doubt == "" {
		s.Accepted = &Accepted{TrialPassed: verdict.Trial == roll.TrialPassed, WhyNoTrial: verdict.WhyNoTrial}
	}
}

// stillWaits is false if the window has opened or a person has answered, and the function has not reacted yet.
func stillWaits(o roll.Observed, reason rollout.Reason) bool {
	switch reason {
	case rollout.ReasonWaitingForWindow, rollout.ReasonLastMemberHeld:
		return o.Scheduled()
	case rollout.ReasonNotApproved:
		return o.Approved != o.Set.UpdateRevision
	}
	return o.Held()
}

// mayRestOnPermissions are the findings that this command can have only because its user may read less than the function.
var mayRestOnPermissions = []snapshot.Code{snapshot.CodePeerCertificateUnknown, snapshot.CodeValueUnknown}

// objectionToTemplate is what this command finds now. A ConfigMap, a Service or an override may have changed since the
// function has judged, and that does not wake it.
func objectionToTemplate(o roll.Observed) string {
	if !o.Probed || o.ConfigProblem != nil {
		return ""
	}
	forecast := roll.Predict(o)
	for _, f := range forecast.Verdict.Only(guard.TemplateSafe, guard.ChangeSafe).ByCause(o.Snapshot, forecast.Plan).Objections() {
		if !slices.Contains(mayRestOnPermissions, f.Code) {
			return f.Key + ": " + f.Measured
		}
	}
	return ""
}
