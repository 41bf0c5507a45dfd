package rehearsal

import (
	"slices"

	batchv1 "k8s.io/api/batch/v1"

	"github.com/etcdroll/etcdroll/internal/safetext"
)

// Outlook says what admission would leave of a rehearsal. Each text is a cause, and empty if it does not apply.
type Outlook struct {
	Blocked string // the member's own pod would be refused
	Skipped string
	Dropped string // only the trial

	Lost []string // with the helpers that have no room
}

// Forecast takes the way of a rehearsal as far as admission. refusalOf makes a dry run, and returns "" if that passes.
func Forecast(f Facts, refusalOf func(batchv1.JobSpec) (string, error)) (o Outlook, err error) {
	_, always := JobSpec(f)
	const mostJobs = 10
	for range mostJobs {
		spec, notChecked := JobSpec(f)
		refusal, err := refusalOf(spec)
		if err != nil {
			return Outlook{}, err
		}
		r := &reading{Evidence: Evidence{Job: &batchv1.Job{Spec: spec}, Earlier: f.Earlier}, trial: trialIn(&spec.Template)}
		if refusal == "" && !r.triesOldTemplate() {
			if o.Dropped = f.Dropped(); o.Dropped == "" {
				o.Lost = slices.DeleteFunc(notChecked, func(text string) bool { return slices.Contains(always, text) })
			}
			return o, nil
		}
		result := r.conclude(r.judgeAdmission(safetext.OneLine(safetext.Foreign(refusal), 4*maxWords)))
		switch f.Earlier = result.Trial; result.State {
		case Undecided:
		case Skipped:
			return Outlook{Skipped: result.Words}, nil
		default:
			return Outlook{Blocked: result.Words}, nil
		}
	}
	return Outlook{Skipped: "the namespace refuses each pod for another cause"}, nil
}
