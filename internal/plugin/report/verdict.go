package report

import "github.com/etcdroll/etcdroll/pkg/roll"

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
