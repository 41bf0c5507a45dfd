package situation

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Verdict is what the gates say about the present template. The function judges it also while the rollout waits.
type Verdict struct {
	// Objects says that the function has reported a block, maybe under a pause.
	Objects   bool
	isRefused bool

	// Forecast is nil unless the members were asked.
	Forecast *roll.Forecast
	// Findings joins what this command finds now, and what only the function can know: whether it has its credentials.
	Findings []check.Finding
	// Open are those that stop the rollout now. If FindingsLead, they say it better than the function's message.
	Open         []check.Finding
	FindingsLead bool

	// Accepted is nil unless only a wait is left. Doubt says why it is nil, although the function has let the template pass.
	Accepted *Accepted
	Doubt    string
}

func (s *Situation) addVerdict() {
	o, r := s.Observed, s.Observed.Record
	objectsUnderPause := s.Phase == rollout.PhasePaused && (len(r.BlockedBy) > 0 || r.Refused != "")
	s.Objects = r.Target == o.Set.UpdateRevision && (s.Phase == rollout.PhaseBlocked || objectsUnderPause)
	s.isRefused = s.Objects && o.Set.StatusCurrent() && o.RecordUnfinished() && r.Refused == o.OverrideDigest && r.Refused != ""
	if !o.Set.Managed {
		return
	}
	s.addAccepted(o)
	if !o.Probed {
		return
	}
	if s.Forecast = new(Predict(o)); s.Objects || s.Phase == rollout.PhaseBlocked || s.Phase == rollout.PhaseHalted {
		s.Findings = check.OfGates(o, *s.Forecast, s.Report.Problem)
	}
	if s.Objects {
		s.addOpen(o)
	}
}

func (s *Situation) addOpen(o roll.Observed) {
	s.Open = lookup.Where(s.Findings, func(f check.Finding) bool {
		// Without the settings, the gates have judged by their defaults.
		isGuess := s.Reason == rollout.ReasonConfigInvalid && !f.Final
		isReported := f.Gate == "" || slices.Contains(o.Record.BlockedBy, string(f.Gate))
		return isReported || !isGuess && (anyAnswers(o) || f.IsLasting())
	})
	missesOne := slices.ContainsFunc(o.Record.Findings, func(key string) bool {
		return !slices.ContainsFunc(s.Findings, func(f check.Finding) bool { return f.Key == key })
	})
	isAboutGates := s.Reason == rollout.ReasonGatesFailed || s.Phase == rollout.PhasePaused || s.Report.Problem != nil && len(s.Open) > 1
	s.FindingsLead = isAboutGates && len(s.Open) > 0 && !missesOne
}

// Accepted says that the template has passed, and that only a window, a hold or an approval is left.
type Accepted struct {
	TrialPassed bool   `json:"trialPassed"`
	WhyNoTrial  string `json:"whyNoTrial,omitempty"`
}

// addAccepted takes the verdict of the function, unless something shows that it is out of date.
func (s *Situation) addAccepted(o roll.Observed) {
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
