package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/plugin/findings"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// addVerdict adds what the function has found about the present template. It does so also while the rollout waits.
func (s *Status) addVerdict(o roll.Observed) {
	r := o.Record
	if r.Target != o.Set.UpdateRevision {
		return
	}
	objectsUnderPause := s.Phase == roll.PhasePaused && (len(r.BlockedBy) > 0 || r.Refused != "")
	s.objects = s.Phase == roll.PhaseBlocked || objectsUnderPause
	s.Refused = s.objects && o.Set.StatusCurrent() && o.RecordUnfinished() && r.Refused == o.OverrideDigest && r.Refused != ""
	if s.objects || s.Phase != roll.PhasePending && s.Phase != roll.PhasePaused {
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
		isGuess := s.Reason == roll.ReasonConfigInvalid && !f.Final
		isReported := f.Gate == "" || slices.Contains(o.Record.BlockedBy, string(f.Gate))
		return isReported || !isGuess && (anyAnswers(o) || f.IsLasting())
	})
	missesOne := slices.ContainsFunc(o.Record.Findings, func(key string) bool {
		return !slices.ContainsFunc(s.Findings, func(f findings.Finding) bool { return f.Key == key })
	})
	isAboutGates := s.Reason == roll.ReasonGatesFailed || s.Phase == roll.PhasePaused || problem != nil && len(s.open) > 1
	s.findingsLead = isAboutGates && len(s.open) > 0 && !missesOne
}

// reportedProblem is the whole message of the function, or its end if the gates have findings too.
func (s Status) reportedProblem() *roll.ConfigProblem {
	for _, reason := range []roll.Reason{roll.ReasonConfigInvalid, roll.ReasonCredentialsInvalid, roll.ReasonForeignSecret} {
		_, end, isCut := strings.Cut(s.offer.Message, "; "+string(reason)+": ")
		if s.Reason == reason || isCut && slices.Contains(s.observed.Record.Findings, string(reason)) {
			return &roll.ConfigProblem{Reason: reason, Message: cmp.Or(end, s.offer.Message)}
		}
	}
	return nil
}
