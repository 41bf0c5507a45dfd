package report

import (
	"slices"

	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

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
func stillWaits(o roll.Observed, reason roll.Reason) bool {
	switch reason {
	case roll.ReasonWaitingForWindow, roll.ReasonLastMemberHeld:
		return o.Scheduled()
	case roll.ReasonNotApproved:
		return o.Approved != o.Set.UpdateRevision
	}
	return o.Held()
}

// mayRestOnPermissions are the findings that this command can have only because its user may read less than the function.
var mayRestOnPermissions = []guard.Code{guard.CodePeerCertificateUnknown, guard.CodeValueUnknown}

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
