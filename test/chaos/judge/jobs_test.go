package judge

import (
	"fmt"
	"slices"
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// runJob creates a Job, lets its pod pass, and deletes it. Its name is for example "rehearsal 2".
func (b *historyBuilder) runJob(kind string, index int) {
	for _, j := range []observer.JobState{{}, {OfPod: true, Passed: true}, {Deleted: true}} {
		b.version++
		j.ResourceVersion, j.Name, j.Kind, j.Revision, j.Replaced = b.version, fmt.Sprint(kind, " ", index), kind, newRevision, index
		b.History.Jobs = append(b.History.Jobs, j)
	}
}

// rolloutWithJobs is a clean rollout with all Jobs. The function may change each state of the Job with this name.
func rolloutWithJobs(name string, change func(*observer.JobState)) Record {
	b := newHistory(three, 1)
	b.Plan.Features = plan.Features{Rehearse: true, Before: true, AfterEach: true}
	for n, index := range []int{2, 1, 0} {
		b.runJob(rehearsalJob, index)
		switch index {
		case 2:
			b.runJob(beforeJob, index)
		case 1:
			b.moveLeader(5, 2)
		}
		b.replace(float64(1+5*n), index)
		b.runJob(afterEachJob, index)
	}
	r := b.converge(15)
	for n, j := range r.History.Jobs {
		if j.Name == name {
			change(&r.History.Jobs[n])
		}
	}
	return r
}

func TestAStepBeforeItsJobHasPassedIsReported(t *testing.T) {
	checkFindings(t, rolloutWithJobs("", nil), "")
	fails := func(j *observer.JobState) { j.Passed = false }
	passesLate := func(j *observer.JobState) { j.ResourceVersion += 1000 }
	for name, text := range map[string]string{
		"rehearsal 2":  "pod 2 was unlocked before its rehearsal had passed",
		"rehearsal 1":  "pod 1 was unlocked before its rehearsal had passed",
		"before 2":     "pod 2 was unlocked before hooks.before had passed",
		"after-each 2": "pod 1 was unlocked before hooks.afterEach for pod 2 had passed",
		"after-each 0": "marked as converged before hooks.afterEach for pod 0 had passed",
	} {
		checkFindings(t, rolloutWithJobs(name, fails), text, "Jobs")
		checkFindings(t, rolloutWithJobs(name, passesLate), text, "Jobs")
	}
}

func TestAJobForAnotherTemplateOrAnEarlierPodDoesNotCount(t *testing.T) {
	checkFindings(t, rolloutWithJobs("before 2", func(j *observer.JobState) { j.Revision = oldRevision }), "hooks.before", "Jobs")
	for _, name := range []string{"rehearsal 2", "after-each 1"} {
		checkFindings(t, rolloutWithJobs(name, func(j *observer.JobState) { j.ResourceVersion = 1 }), "had passed", "Jobs")
	}
}

func TestAJobThatIsLeftIsReported(t *testing.T) {
	r := rolloutWithJobs("", nil)
	r.History.Jobs = slices.DeleteFunc(r.History.Jobs, func(j observer.JobState) bool { return j.Deleted && j.Name == "before 2" })
	checkFindings(t, r, "Job before 2 is left", "Jobs")
}

func TestAnEarlyTrialDoesNotCountAsARehearsal(t *testing.T) {
	announcing := func(job string) Record {
		r := rolloutWithJobs("", nil)
		r.History.Sets[1].Annotations[keys.AnnotationRollout] = `{"jobs": {"current": ` + job + `}}`
		return r
	}
	checkFindings(t, announcing(`{"name": "rehearsal 2"}`), "")
	checkFindings(t, announcing(`{"name": "another", "early": true}`), "")
	checkFindings(t, announcing(`{"name": "rehearsal 2", "early": true}`), "pod 2 was unlocked before its rehearsal had passed", "Jobs")
}
