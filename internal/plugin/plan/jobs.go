package plan

import (
	"github.com/etcdroll/etcdroll/internal/plugin/status"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// jobsToRun describes the Jobs of a rollout, in their order.
func jobsToRun(observed *observe.Observation) (jobs []string) {
	limits := observed.Limits
	if limits.Rehearse {
		jobs = append(jobs, "a rehearsal before each member")
	}
	if limits.BeforeHook != "" {
		jobs = append(jobs, "CronJob "+limits.BeforeHook+" before the first member")
	}
	if limits.AfterEachHook != "" {
		jobs = append(jobs, "CronJob "+limits.AfterEachHook+" after each member")
	}
	return jobs
}

// notChecked prefers what the function has recorded, because the user may be unable to read what the function can.
func notChecked(observed *observe.Observation, s status.Status) []string {
	if len(s.NotChecked) == 0 && observed.Draft != nil {
		return observed.Draft.NotChecked
	}
	return s.NotChecked
}
