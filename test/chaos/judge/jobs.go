package judge

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// The values of the label etcdroll.dev/job.
const (
	rehearsalJob = "rehearsal"
	beforeJob    = "before"
	afterEachJob = "after-each"
)

// checkJobs checks that the Jobs have passed before each restart of a healthy member and before the end, and that none
// is left. It compares resourceVersions, because a step can follow a Job faster than two watches agree on the time.
func (c *analysis) checkJobs(v *Verdict) {
	restarts := c.routineRestarts()
	for n, p := range restarts {
		for _, missing := range c.missingJobs(p, restarts[:n]) {
			v.addFinding("Jobs", p.at, fmt.Sprintf("pod %d was %s before %s had passed", p.index, p.how, missing))
		}
	}
	const mark = keys.AnnotationConvergedRevision
	for _, e := range c.changes {
		if e.set == nil || !e.at().After(c.Started) || slices.Contains([]string{"", e.setBefore.Annotations[mark]}, e.set.Annotations[mark]) {
			continue
		}
		for _, missing := range c.missingAfterEach(e, e.set.Annotations[mark]) {
			v.addFinding("Jobs", e.at(), "marked as converged before "+missing+" had passed")
		}
	}
	if !c.Converged.IsZero() {
		c.checkNoJobIsLeft(v)
	}
}

func (c *analysis) missingJobs(p takenDownPod, earlier []takenDownPod) (missing []string) {
	f, now := c.Plan.Features, version(p.cause)
	// A rehearsal does not name its pod or its revision. It counts if it began after the template and the last member.
	since := c.firstVersion(func(e change) bool { return e.set != nil && e.set.UpdateRevision == p.target() })
	for _, other := range earlier {
		if other.index != p.index {
			since = max(since, version(other.cause))
		}
	}
	rehearses := func(j observer.JobState) bool { return j.Kind == rehearsalJob && !c.isEarlyTrial(j.Name) }
	if f.Rehearse && !c.jobPassed(since, now, rehearses) {
		missing = append(missing, "its rehearsal")
	}
	if f.Before && !c.jobPassed(0, now, func(j observer.JobState) bool { return j.Kind == beforeJob && j.Revision == p.target() }) {
		missing = append(missing, "hooks.before")
	}
	return append(missing, c.missingAfterEach(p.cause, p.target())...)
}

// missingAfterEach names the hooks that have not passed at this change, for the pods that were replaced to get this
// revision. A pod that a scale-up has added with it has replaced none.
func (c *analysis) missingAfterEach(now change, revision string) (missing []string) {
	for index := range c.Plan.Shape.Members {
		if !c.Plan.Features.AfterEach || now.podsBefore[index].Revision != revision {
			continue
		}
		first := c.firstVersion(func(e change) bool { return e.pod != nil && e.pod.Index == index })
		replaced := c.firstVersion(func(e change) bool { return e.pod != nil && e.pod.Index == index && e.pod.Revision == revision })
		follows := func(j observer.JobState) bool {
			return j.Kind == afterEachJob && j.Revision == revision && j.Replaced == index
		}
		if replaced != first && !c.jobPassed(replaced, version(now), follows) {
			missing = append(missing, fmt.Sprintf("hooks.afterEach for pod %d", index))
		}
	}
	return missing
}

// firstVersion is the resourceVersion of the first change for which the condition is true, or 0.
func (c *analysis) firstVersion(condition func(change) bool) uint64 {
	if n := slices.IndexFunc(c.changes, condition); n >= 0 {
		return version(c.changes[n])
	}
	return 0
}

// jobPassed says whether such a Job was created and has passed between these two resourceVersions.
func (c *analysis) jobPassed(from, to uint64, such func(observer.JobState) bool) bool {
	return slices.ContainsFunc(c.History.Jobs, func(j observer.JobState) bool {
		return j.Passed && j.ResourceVersion < to && such(j) &&
			!slices.ContainsFunc(c.History.Jobs, func(old observer.JobState) bool { return old.Name == j.Name && old.ResourceVersion < from })
	})
}

// checkNoJobIsLeft leaves out the pods of the Jobs, which Kubernetes deletes in its own time.
func (c *analysis) checkNoJobIsLeft(v *Verdict) {
	exists := map[string]bool{}
	for _, j := range c.History.Jobs {
		if !j.OfPod {
			exists[j.Name] = !j.Deleted
		}
	}
	for _, name := range slices.Sorted(maps.Keys(exists)) {
		if exists[name] {
			v.addFinding("Jobs", c.Report.To, "Job "+name+" is left")
		}
	}
}

// isEarlyTrial says that the Job was announced as a trial before the window. It tries no node, so it counts for no member.
func (c *analysis) isEarlyTrial(name string) bool {
	return slices.ContainsFunc(c.History.Sets, func(s observer.SetState) bool {
		var record struct {
			Jobs struct {
				Current struct {
					Name  string `json:"name"`
					Early bool   `json:"early"`
				} `json:"current"`
			} `json:"jobs"`
		}
		err := json.Unmarshal([]byte(s.Annotations[keys.AnnotationRollout]), &record)
		return err == nil && record.Jobs.Current.Name == name && record.Jobs.Current.Early
	})
}
