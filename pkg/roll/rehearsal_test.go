package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// Case SS-42 in test/checks/cases.
func TestTheNextMemberIsRehearsedDuringTheCooldown(t *testing.T) {
	cooling := with(onePodReplaced(), rehearse)
	if d := admitted(cooling); d.Effect.Kind != CreateJob || d.Pod != 1 || d.Write.Record.Step == nil {
		t.Fatalf("at the start of the cool-down: %s", d)
	}
	passed, failed := jobEnded(cooling, JobPassed), jobEnded(cooling, JobFailed)
	refused := with(cooling, func(o *Observed) { o.Draft = &JobDraft{Name: Next(cooling).Job.Name, Problem: "no"} })
	for name, o := range map[string]Observed{
		"a Job runs":           jobSeen(cooling),
		"it has passed":        passed,
		"it has failed":        failed,
		"the Job is refused":   refused,
		"the window is closed": with(cooling, windowClosed),
		"a hook comes first":   with(cooling, hookAfterEach),
		"a long cool-down":     with(cooling, func(o *Observed) { o.Limits.Cooldown = 10 * time.Minute }),
	} {
		if d := admitted(o); d.Reason != rollout.ReasonCoolingDown || d.Effect.Kind != NoEffect {
			t.Errorf("%s: %s", name, d)
		}
	}
	if d := admitted(with(passed, later(time.Minute))); d.Step != rollout.StepReplace {
		t.Errorf("after a pass and the cool-down: %s", d)
	}
	if d := admitted(with(failed, later(time.Minute))); d.Reason != rollout.ReasonRehearsalFailed {
		t.Errorf("after a failure and the cool-down: %s", d)
	}
}

// Case SS-42 in test/checks/cases.
func TestAJobWithoutAVerdictIsFollowedByAnotherButNotForEver(t *testing.T) {
	start := with(outdated(3), rehearse)
	resumed := with(afterStep(jobEnded(start, JobFailed)), func(o *Observed) { o.ResumeToken = "now" })
	for name, o := range map[string]Observed{"at first": start, "after a resume": resumed} {
		jobs := 0
		for ; admitted(o).Effect.Kind == CreateJob && jobs < 20; jobs++ {
			o = jobEnded(o, JobUndecided)
			o.ResumeToken = ""
		}
		if d := admitted(o); jobs != 7 || d.Reason != rollout.ReasonRehearsalFailed {
			t.Errorf("%s: %d Jobs, then %s", name, jobs, d)
		}
	}
}

// Case SS-42 in test/checks/cases.
func TestASkippedRehearsalIsNoPass(t *testing.T) {
	start := with(outdated(3), rehearse)
	d := Next(with(announced(start), jobIs(JobSkipped, "no room")))
	if jobs := d.Write.Record.Jobs; jobs.Rehearsals != 0 || jobs.Skipped != "no room" || strings.Contains(d.Message, "pass") {
		t.Errorf("%s: %+v", d, jobs)
	}
	if d := admitted(jobEnded(start, JobSkipped)); d.Step != rollout.StepReplace {
		t.Errorf("nothing speaks against the template: %s", d)
	}
	failedBefore := with(jobEnded(start, JobFailed), later(time.Hour))
	if d := admitted(jobEnded(failedBefore, JobSkipped)); d.Reason != rollout.ReasonRehearsalFailed {
		t.Errorf("the template has failed before: %s", d)
	}
}

func TestARehearsalIsRepeatedAfterAHookThatOutlastsKarpentersEmptyNode(t *testing.T) {
	rehearsed := jobEnded(with(outdated(3), rehearse, hookBefore), JobPassed)
	for took, want := range map[time.Duration]rollout.Reason{10 * time.Second: rollout.ReasonReplacing, 20 * time.Second: rollout.ReasonRehearsing} {
		if d := admitted(jobEnded(with(rehearsed, later(took)), JobPassed)); d.Reason != want {
			t.Errorf("after %s: %s", took, d)
		}
	}
}
