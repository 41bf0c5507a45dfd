package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// withJobs is watched, while each Job that etcdroll creates is in this state at once. It counts the Jobs by their kind.
func withJobs(o Observed, d time.Duration, stateOf func(rollout.JobKind) JobState) (_ Observed, takesDown bool, jobs map[rollout.JobKind]int) {
	jobs = map[rollout.JobKind]int{}
	for end := o.Now.Add(d); !o.Now.After(end); o = with(o, later(time.Second)) {
		if job := o.Record.Jobs.Current; job != nil && job.Over {
			o = with(o, jobIs(JobAbsent, ""))
		} else if job != nil {
			o = with(o, jobIs(stateOf(job.Kind), "words of Kubernetes"))
		}
		decision := admitted(o)
		if o = with(o, written(decision)); decision.Effect.Kind == CreateJob {
			jobs[o.Record.Jobs.Current.Kind]++
		}
		if decision.Disruption() == InterruptsMember {
			return o, true, jobs
		}
	}
	return o, false, jobs
}

func allJobs(state JobState) func(rollout.JobKind) JobState {
	return func(rollout.JobKind) JobState { return state }
}

// Case SS-47 in test/checks/cases.
func TestARepairUsesNoTemplateThatFindsNoNode(t *testing.T) {
	rehearsing := with(jobSeen(with(outdated(3), rehearse, maySetRevision)), jobIs(JobRunning, "0/3 nodes match the selector"))
	for name, o := range map[string]Observed{
		"the scheduler says so": with(rehearsing, jobIs(JobRunning, "0/3 nodes match the selector"), func(o *Observed) { o.Job.NoNode = true }),
		"it never starts":       with(rehearsing, later(30*time.Minute)),
	} {
		o.Job.OtherCause = true
		o, replaced := watched(with(afterStep(o), crashing(1)), 30*time.Second)
		if replaced || !strings.Contains(o.Status.Message, "no node") {
			t.Errorf("%s: replaced %t; %s", name, replaced, o.Status.Message)
		}
		if _, replaced, _ = withJobs(o, 10*time.Second, allJobs(JobPassed)); !replaced {
			t.Errorf("%s: no repair after the node has come", name)
		}
	}
	if _, replaced := watched(with(rehearsing, crashing(1)), 10*time.Second); !replaced {
		t.Error("a repair waits for a rehearsal that has no verdict")
	}
}

func refusedAndBroken() Observed {
	return with(afterStep(jobEnded(with(outdated(3), rehearse, maySetRevision), JobFailed)), crashing(1))
}

// Case SS-47 in test/checks/cases.
func TestAnOldFailureIsTriedAgainWhileAPodIsBroken(t *testing.T) {
	o, replaced, jobs := withJobs(refusedAndBroken(), 4*time.Minute, allJobs(JobPassed))
	if replaced || jobs[rollout.JobRehearsal] > 0 {
		t.Errorf("a fresh failure: replaced %t after %v", replaced, jobs)
	}
	if _, replaced, _ = withJobs(o, 2*time.Minute, allJobs(JobPassed)); !replaced {
		t.Error("the cause is gone, and the pod is not repaired")
	}
	resumed := with(o, func(o *Observed) { o.ResumeToken = "now" })
	if _, replaced, _ = withJobs(resumed, 10*time.Second, allJobs(JobPassed)); !replaced {
		t.Error("a resume does not try it at once")
	}
	o, replaced, jobs = withJobs(o, 2*time.Hour, allJobs(JobFailed))
	if replaced || jobs[rollout.JobRehearsal] < 12 || jobs[rollout.JobRehearsal] > 20 || !o.Blocked() || !strings.Contains(o.Record.Command, promoteCommand) {
		t.Errorf("the cause lasts: replaced %t after %v; %+v", replaced, jobs, o.Status)
	}
}

func TestARetryWithoutAVerdictEndsNoRefusalOfAnUntriedTemplate(t *testing.T) {
	if _, replaced, _ := withJobs(refusedAndBroken(), 20*time.Minute, allJobs(JobSkipped)); replaced {
		t.Error("no member has ever run the template that has failed")
	}
}

func TestOneFailedPullDoesNotForbidRepairsForEver(t *testing.T) {
	o := jobSeen(with(onePodReplaced(), rehearse, maySetRevision)) // for etcd-1, during the cool-down of etcd-2
	o = afterStep(with(o, jobIs(JobStuck, "ErrImagePull: 429 Too Many Requests")), later(time.Minute))
	o = afterStep(o, comesBack(1), crashing(1), jobIs(JobAbsent, ""))
	o = with(afterStep(afterStep(o)), later(24*time.Hour))
	for state, want := range map[JobState]bool{JobPassed: true, JobRunning: true, JobStuck: false} {
		if o, replaced, jobs := withJobs(o, time.Minute, allJobs(state)); replaced != want || jobs[rollout.JobRehearsal] != 1 {
			t.Errorf("state %d: replaced %t after %v: %s", state, replaced, jobs, o.Status.Message)
		}
	}
}
