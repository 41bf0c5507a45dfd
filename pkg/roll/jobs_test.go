package roll

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func rehearse(o *Observed)      { o.Limits.Rehearse = true }
func hookBefore(o *Observed)    { o.Limits.BeforeHook = "backup" }
func hookAfterEach(o *Observed) { o.Limits.AfterEachHook = "check" }

// jobIs sets what the function reads about the Job.
func jobIs(state JobState, words string) func(*Observed) {
	return func(o *Observed) {
		o.Job = &JobStatus{At: o.Now, State: state, Words: words}
		if state != JobAbsent && state != JobUnknown {
			o.Job.UID = "job-1"
		}
	}
}

// admitted decides with a dry run that succeeds.
func admitted(o Observed) Decision {
	if d := Next(o); d.Needs == JobAdmission {
		o.Draft = &JobDraft{Name: d.Job.Name, NotChecked: []string{"hostPath"}}
	}
	return Next(o)
}

// announced is the state after the announcement of the next Job, which does not exist yet.
func announced(o Observed) Observed { return with(o, written(admitted(o)), jobIs(JobAbsent, "")) }

// jobSeen is the state in which the next Job runs, and the record says so.
func jobSeen(o Observed) Observed { return afterStep(with(announced(o), jobIs(JobRunning, ""))) }

// jobEnded is the state after the next Job has ended and has been deleted.
func jobEnded(o Observed, result JobState) Observed {
	return afterStep(afterStep(with(announced(o), jobIs(result, "")), jobIs(JobAbsent, "")))
}

// Cases SS-42, SS-43 and SS-44 in test/checks/cases.
func TestJobsDecideForEachState(t *testing.T) {
	start := with(outdated(3), rehearse)
	rehearsing, rehearsed := jobSeen(start), jobEnded(start, JobPassed)
	backingUp, backedUp := jobSeen(with(outdated(3), hookBefore)), jobEnded(with(outdated(3), hookBefore), JobPassed)
	hookFailed := afterStep(with(backingUp, jobIs(JobFailed, "no space")))
	replaced := with(onePodReplaced(), hookAfterEach, later(time.Hour))
	deleting := afterStep(with(rehearsing, jobIs(JobPassed, "")))
	reverted := afterStep(with(announced(start), newTemplate(oldRev)))
	paused := func(o *Observed) { o.Paused = true }
	broken := func(o *Observed) { down(2)(o); o.Pods[2].Trouble = snapshot.CrashLoop }
	overridden := func(revision string) func(*Observed) {
		return func(o *Observed) {
			o.Overrides = []snapshot.Override{{Gate: rollout.RehearsalGate, Revision: revision, Until: noon.Add(time.Hour), Reason: "tried"}}
		}
	}
	running, absent := jobIs(JobRunning, ""), jobIs(JobAbsent, "")
	for name, c := range map[string]struct {
		o       Observed
		outcome Outcome
		reason  rollout.Reason
		call    EffectKind
		words   string
	}{
		"the rehearsal comes first":    {with(start, hookBefore, ledBy(2)), Stepped, rollout.ReasonRehearsing, CreateJob, "for etcd-2"},
		"no Job while a gate fails":    {with(start, silent(1)), Blocked, rollout.ReasonMemberUnreachable, NoEffect, ""},
		"the creation is under way":    {announced(start), Waiting, rollout.ReasonRehearsing, NoEffect, "being created"},
		"read before the window ended": {with(announced(start), later(pastCallWindow)), Waiting, rollout.ReasonRehearsing, NoEffect, "being created"},
		"the creation was lost":        {with(announced(start), later(pastCallWindow), absent), Stepped, rollout.ReasonRehearsing, CreateJob, admitted(start).Effect.Job},
		"a Job has vanished":           {with(backingUp, later(pastCallWindow), absent), Waiting, rollout.ReasonRunningHook, NoEffect, "was deleted before"},
		"the Job cannot be read":       {with(rehearsing, jobIs(JobUnknown, "timeout")), Waiting, rollout.ReasonRehearsing, NoEffect, "timeout"},
		"no node yet":                  {with(rehearsing, jobIs(JobRunning, "0/3 nodes")), Waiting, rollout.ReasonRehearsing, NoEffect, "0/3 nodes"},
		"no node for too long":         {with(rehearsing, later(pastReadyTimeout), jobIs(JobRunning, "0/3 nodes")), Blocked, rollout.ReasonRehearsalFailed, NoEffect, "0/3 nodes"},
		"a stuck rehearsal stays":      {with(rehearsing, jobIs(JobStuck, "ErrImagePull")), Blocked, rollout.ReasonRehearsalFailed, NoEffect, "ErrImagePull"},
		"but not for ever":             {with(rehearsing, later(2*time.Hour), jobIs(JobStuck, "ErrImagePull")), Waiting, rollout.ReasonRehearsing, DeleteJob, "ErrImagePull"},
		"a failure without words":      {jobEnded(start, JobFailed), Blocked, rollout.ReasonRehearsalFailed, NoEffect, "no reason given"},
		"a pass names its gaps":        {with(rehearsing, jobIs(JobPassed, "flags")), Waiting, rollout.ReasonRehearsing, DeleteJob, "not checked: hostPath; flags"},
		"the deletion is under way":    {deleting, Waiting, rollout.ReasonRehearsing, NoEffect, "being deleted"},
		"the deletion was lost":        {with(deleting, later(pastCallWindow), running), Waiting, rollout.ReasonRehearsing, DeleteJob, ""},
		"rehearsed":                    {rehearsed, Stepped, rollout.ReasonReplacing, NoEffect, ""},
		"rehearsed long ago":           {with(rehearsed, later(rehearsalLasts)), Stepped, rollout.ReasonRehearsing, CreateJob, ""},
		"rehearsed another pod":        {with(rehearsed, updated(2)), Stepped, rollout.ReasonRehearsing, CreateJob, "for etcd-1"},
		"rehearsed another template":   {with(rehearsed, newTemplate("etcd-c")), Stepped, rollout.ReasonRehearsing, CreateJob, ""},
		"overridden":                   {with(start, overridden(newRev)), Stepped, rollout.ReasonReplacing, NoEffect, ""},
		"overridden for another":       {with(start, overridden(oldRev)), Stepped, rollout.ReasonRehearsing, CreateJob, ""},
		"overridden while it runs":     {with(rehearsing, overridden(newRev)), Waiting, rollout.ReasonRehearsing, DeleteJob, ""},
		"a pause ends a rehearsal":     {with(rehearsing, paused), Waiting, rollout.ReasonRehearsing, DeleteJob, ""},
		"a pause ends no hook":         {with(backingUp, paused), Done, rollout.ReasonPaused, NoEffect, ""},
		"a hook is turned off":         {with(backingUp, func(o *Observed) { o.Limits.BeforeHook = "" }), Waiting, rollout.ReasonRunningHook, DeleteJob, ""},
		"bad settings end no hook": {with(backingUp, func(o *Observed) {
			o.Limits.BeforeHook, o.ConfigProblem = "", &rollout.ConfigProblem{Reason: rollout.ReasonConfigInvalid}
		}), Blocked, rollout.ReasonConfigInvalid, NoEffect, ""},
		"a Job may still appear":        {reverted, Waiting, rollout.ReasonRehearsing, NoEffect, "being deleted"},
		"it can no longer appear":       {with(reverted, later(2*pastCallWindow), absent), Waiting, rollout.ReasonRehearsing, NoEffect, "is gone"},
		"a failed hook halts":           {hookFailed, Halted, rollout.ReasonHookFailed, NoEffect, "no space; to see its log, run: kubectl -n db logs job/etcd-before-"},
		"a repair waits for no Job":     {with(backingUp, rehearse, broken), Stepped, rollout.ReasonRecovered, DeletePod, ""},
		"nor for a failed one":          {with(hookFailed, broken), Stepped, rollout.ReasonRecovered, DeletePod, ""},
		"an eviction waits for no Job":  {with(backingUp, func(o *Observed) { o.Intent = Intent{Kind: Evict, PodUID: "pod-1"} }), Stepped, rollout.ReasonEvicting, NoEffect, "may be evicted"},
		"backed up":                     {backedUp, Stepped, rollout.ReasonReplacing, NoEffect, ""},
		"backed up long ago":            {with(backedUp, later(beforeLasts)), Stepped, rollout.ReasonRunningHook, CreateJob, "hooks.before"},
		"backed up once per rollout":    {afterStep(afterStep(backedUp, updated(2)), later(2*beforeLasts)), Stepped, rollout.ReasonReplacing, NoEffect, "etcd-1"},
		"after a member":                {replaced, Stepped, rollout.ReasonRunningHook, CreateJob, "hooks.afterEach for etcd-2"},
		"not during the cool-down":      {with(onePodReplaced(), hookAfterEach), Waiting, rollout.ReasonCoolingDown, NoEffect, ""},
		"after the last member":         {with(replaced, updated(0, 1), newRevisionIsCurrent), Stepped, rollout.ReasonRunningHook, CreateJob, "hooks.afterEach"},
		"after a pod deleted by hand":   {afterStep(with(outdated(3), hookAfterEach, silent(1)), updated(2), func(o *Observed) { o.Members[1] = member(1, 3) }), Stepped, rollout.ReasonRunningHook, CreateJob, "for etcd-2"},
		"the next member after a check": {jobEnded(replaced, JobPassed), Stepped, rollout.ReasonReplacing, NoEffect, "etcd-1"},
	} {
		t.Run(name, func(t *testing.T) {
			d := admitted(c.o)
			if d.Outcome != c.outcome || d.Reason != c.reason || d.Effect.Kind != c.call || !strings.Contains(d.Message, c.words) {
				t.Errorf("%s, by the rule %q", d, d.Rule)
			}
		})
	}
	if got := Next(with(start, overridden(newRev))).Write.Record.Overrides; !slices.Equal(got, []string{"Rehearsal: tried"}) {
		t.Errorf("overrides for the history: %q", got)
	}
}

func TestAJobThatCannotBeDeletedIsGivenUp(t *testing.T) {
	o := with(jobSeen(with(outdated(3), rehearse)), func(o *Observed) { o.Limits.Rehearse = false })
	denied := with(o, func(o *Observed) { o.Job = &JobStatus{At: o.Now, Denied: true} })
	for range maxJobDeletes {
		o = afterStep(o, later(pastCallWindow), jobIs(JobRunning, ""))
	}
	for _, o := range []Observed{o, denied} {
		if d := Next(o); !strings.Contains(d.Message, "cannot delete") || Next(afterStep(o)).Step != rollout.StepReplace {
			t.Error(d)
		}
	}
}

func TestNewWordsAboutAJobAreWrittenButNotAtOnce(t *testing.T) {
	blocked := afterStep(with(jobSeen(with(outdated(3), rehearse)), jobIs(JobStuck, "ErrImagePull")))
	if d := Next(with(blocked, later(time.Second), jobIs(JobStuck, "ImagePullBackOff"))); d.Write != nil {
		t.Errorf("at once: %s", d)
	}
	if d := Next(with(blocked, later(time.Minute), jobIs(JobStuck, "no such Secret"))); d.Write == nil {
		t.Errorf("later: %s", d)
	}
}

// Case SS-42 in test/checks/cases.
func TestTheNameOfAJobIsShortAndNotThatOfAnEarlierOne(t *testing.T) {
	o := with(outdated(3), rehearse, func(o *Observed) { o.Set.Name = strings.Repeat("a.", 30) + "a" })
	first, afterTheRecordWasRemoved := admitted(o).Effect.Job, admitted(with(o, later(time.Minute))).Effect.Job
	if len(first) > 52 || strings.Contains(first, ".-") || first == afterTheRecordWasRemoved || first != admitted(o).Effect.Job {
		t.Errorf("%s, then %s", first, afterTheRecordWasRemoved)
	}
}
