package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func arrived(changes ...func(*Observed)) Observed {
	return with(with(outdated(3), func(o *Observed) { o.OverrideDigest = "none" }), changes...)
}

func conflict(code snapshot.Code) func(*Observed) {
	return func(o *Observed) {
		one := snapshot.Successor{Conflicts: []snapshot.Conflict{{Code: code, What: "the mistake"}}}
		o.Successors = []snapshot.Successor{one, one, one}
	}
}

func corrected(o *Observed) { o.Successors, o.Set.UpdateRevision = nil, "etcd-corrected" }

// everyWait has each wait, with the phase in which it shows an objection.
var everyWait = map[rollout.Reason]struct {
	begins func(*Observed)
	phase  rollout.Phase
}{
	rollout.ReasonWaitingForWindow: {windowClosed, rollout.PhaseBlocked},
	rollout.ReasonWaitingForWave:   {triggerSays(rollout.Hold{WaitsFor: "staging/etcd"}), rollout.PhaseBlocked},
	rollout.ReasonWaitingForTurn:   {triggerSays(rollout.Hold{WaitsFor: "staging/etcd", MaxRolling: 1}), rollout.PhaseBlocked},
	rollout.ReasonLastMemberHeld:   {func(o *Observed) { updated(1, 2)(o); o.Schedule.LastMember.Approval = true }, rollout.PhaseBlocked},
	rollout.ReasonPaused:           {func(o *Observed) { o.Paused = true }, rollout.PhasePaused},
	rollout.ReasonNotApproved:      {triggerSays(rollout.Hold{RequireApproval: true}), rollout.PhasePaused},
}

func triggerRests(o Observed) bool {
	o.Schedule, o.Job = rollout.Schedule{}, nil
	return Next(seenByTrigger(o)).NothingToDo()
}

// Case SS-40 in test/checks/cases.
func TestAMistakeIsRefusedDuringEveryWait(t *testing.T) {
	for reason, c := range everyWait {
		start := arrived(c.begins, conflict(snapshot.CodeFlagsInvalid))
		if d := Next(with(start, notProbed)); d.Needs != Members {
			t.Errorf("%s: nobody asks the members: %s", reason, d)
		}
		o := afterStep(start)
		if o.Status.Phase != c.phase || o.Record.Refused != "none" || !strings.Contains(o.Status.Message, "the mistake") {
			t.Errorf("%s: %+v, refused: %q", reason, o.Status, o.Record.Refused)
		}
		if d := Next(o); d.Outcome != Blocked || d.Write != nil || !triggerRests(o) || o.Running() {
			t.Errorf("%s: %s; the trigger rests: %t; running: %t", reason, d, triggerRests(o), o.Running())
		}
		if a := o.Acceptance(); a.GatesPassed || a.OnlyWaitsFor != "" {
			t.Errorf("%s: %+v", reason, a)
		}
		overridden := with(o, func(o *Observed) { o.OverrideDigest = "new" })
		if triggerRests(overridden) || triggerRests(with(o, corrected)) {
			t.Errorf("%s: the trigger ignores an override or a new template", reason)
		}
		o = afterStep(with(o, func(o *Observed) { o.Successors = nil }))
		if o.Status.Reason != reason || o.Record.Refused != "" || strings.Contains(o.Status.Message, "the mistake") || !triggerRests(o) {
			t.Errorf("%s, without the mistake: %+v", reason, o.Status)
		}
		a := o.Acceptance()
		if !a.GatesPassed || a.WhyNoTrial != "rehearsals are off" || (a.OnlyWaitsFor == reason) == (reason == rollout.ReasonPaused) {
			t.Errorf("%s, without the mistake: %+v", reason, a)
		}
		if a := with(o, newTemplate("next")).Acceptance(); a != (Acceptance{Trial: TrialPending}) {
			t.Errorf("%s, for another template: %+v", reason, a)
		}
	}
}

// untilTheTriggerRests lets the function decide for as long as the trigger sends events.
func untilTheTriggerRests(t *testing.T, o Observed) Observed {
	t.Helper()
	for range 10 {
		if triggerRests(o) {
			return o
		}
		o = afterStep(o)
	}
	t.Fatalf("the trigger never rests: %+v", o.Status)
	return o
}

func TestTheJobOfTheTemplateBeforeHidesNoVerdict(t *testing.T) {
	jobIsLeft := func(o *Observed) {
		o.Record.Jobs.Current = &rollout.Job{Kind: rollout.JobRehearsal, Name: "last", Target: o.Record.Target, Seen: true, Over: true}
		jobIs(JobAbsent, "")(o)
	}
	mistake := conflict(snapshot.CodeFlagsInvalid)
	for reason, c := range everyWait {
		if reason == rollout.ReasonLastMemberHeld { // a new template begins with the other members
			continue
		}
		o := untilTheTriggerRests(t, afterStep(arrived(c.begins), jobIsLeft, newTemplate("next"), mistake))
		if o.Status.Phase != c.phase || o.Record.Refused == "" || !strings.Contains(o.Status.Message, "the mistake") {
			t.Errorf("%s, a mistake: %+v", reason, o.Status)
		}
		o = untilTheTriggerRests(t, with(o, jobIsLeft, corrected))
		if o.Status.Reason != reason || strings.Contains(o.Status.Message, "the mistake") || !o.Acceptance().GatesPassed {
			t.Errorf("%s, its correction: %+v", reason, o.Status)
		}
	}
}

func TestAnObjectionThatMayEndIsLookedAtAgain(t *testing.T) {
	for reason, c := range everyWait {
		o := afterStep(arrived(c.begins, conflict(snapshot.CodeObjectMissing)))
		if o.Status.Phase != c.phase || o.Record.Refused != "" || triggerRests(o) {
			t.Errorf("%s: %+v, refused: %q", reason, o.Status, o.Record.Refused)
		}
		if c.phase == rollout.PhasePaused && !triggerRests(with(o, later(time.Hour))) {
			t.Errorf("%s: the members are polled for ever", reason)
		}
	}
}

func TestAMistakeIsRefusedWhileAMemberIsNotWell(t *testing.T) {
	starting := afterStep(afterStep(arrived(), updated(2), down(2)), newTemplate("next"), func(o *Observed) { o.Pods[2].Created = o.Now })
	evicting := afterStep(arrived(evict(1)), func(o *Observed) { o.Intent = Intent{} }, terminating(1), newTemplate("next"))
	for name, o := range map[string]Observed{
		"down before a window":   arrived(windowClosed, down(1)),
		"silent before a window": arrived(windowClosed, silent(1)),
		"down under a pause":     arrived(everyWait[rollout.ReasonPaused].begins, down(1)),
		"in its cool-down":       arrived(func(o *Observed) { o.Pods[1].ReadyChanged = o.Now }),
		"starting":               starting,
		"being evicted":          evicting,
	} {
		if o := afterStep(o); o.Record.Refused != "" {
			t.Errorf("%s, a harmless template: %+v", name, o.Status)
		}
		if o = afterStep(with(o, conflict(snapshot.CodeDataMoves))); o.Record.Refused == "" || !strings.Contains(o.Status.Message, "the mistake") {
			t.Errorf("%s: %+v", name, o.Status)
		}
	}
}

// Case SS-40 in test/checks/cases.
func TestAfterARefusalARolloutNeedsItsTurn(t *testing.T) {
	o := with(onePodReplaced(), later(time.Hour), windowClosed, conflict(snapshot.CodeQuotaTooSmall))
	o.OverrideDigest = "none"
	if o = afterStep(o); o.Running() || !o.Scheduled() {
		t.Fatalf("it takes a place of the limit, or nobody wakes it: %+v", o.Status)
	}
	if triggerRests(with(o, later(48*time.Hour))) {
		t.Error("the trigger sleeps through the window")
	}
	// The trigger gives no hold to a rollout that waits for its window, so this event says nothing about the limit.
	if d := Next(with(o, windowOpen, func(o *Observed) { o.Successors = nil })); d.Step != rollout.StepNote {
		t.Errorf("%s", d)
	}
}

// Case SS-40 in test/checks/cases.
func TestATrialBeforeTheWindowCoversNoRestart(t *testing.T) {
	start := arrived(windowClosed, rehearse, hookBefore)
	o := jobSeen(start)
	if job := o.Record.Jobs.Current; !job.Early || job.Kind != rollout.JobRehearsal || o.Status.Reason != rollout.ReasonWaitingForWindow {
		t.Fatalf("%+v: %+v", job, o.Status)
	}
	if a := o.Acceptance(); a.Trial != TrialPending || a.OnlyWaitsFor != "" || o.Running() || triggerRests(o) {
		t.Errorf("during the trial: %+v", a)
	}
	if d := Next(with(o, continued)); d.Outcome != Waiting || d.Write != nil {
		t.Errorf("during the trial: %s", d)
	}
	if d := Next(with(o, windowOpen)); d.Effect.Kind != DeleteJob {
		t.Errorf("the window opens: %s", d)
	}
	o = jobEnded(start, JobPassed)
	want := Acceptance{GatesPassed: true, Trial: TrialPassed, OnlyWaitsFor: rollout.ReasonWaitingForWindow}
	if d := admitted(o); !d.NothingToDo() || !triggerRests(o) || o.Acceptance() != want {
		t.Errorf("after the trial: %s; %+v", d, o.Acceptance())
	}
	o = afterStep(with(o, windowOpen))
	if o.Running() {
		t.Error("the trial has given it a place of the limit")
	}
	if jobs := announced(o).Record.Jobs; jobs.Current == nil || jobs.Current.Kind != rollout.JobRehearsal || jobs.Current.Early {
		t.Errorf("in the window: %+v", jobs.Current)
	}
}

func TestNoTrialRunsWhileAPersonIsAwaited(t *testing.T) {
	o := afterStep(arrived(windowClosed, rehearse, triggerSays(rollout.Hold{RequireApproval: true})))
	want := Acceptance{GatesPassed: true, Trial: TrialNotRun, WhyNoTrial: "it waits for its approval", OnlyWaitsFor: rollout.ReasonNotApproved}
	if got := o.Acceptance(); got != want {
		t.Errorf("%+v", got)
	}
	o.Approved = newRev
	if a := announced(o).Acceptance(); a.Trial != TrialPending || a.OnlyWaitsFor != "" {
		t.Errorf("after the approval: %+v", a)
	}
}

func TestATrialThatCannotRunBeforeTheWindowSaysWhy(t *testing.T) {
	o := afterStep(afterStep(with(announced(arrived(windowClosed, rehearse)), jobIs(JobSkipped, "the node is full")), jobIs(JobAbsent, "")))
	if a := o.Acceptance(); a.WhyNoTrial != "the node is full" || a.OnlyWaitsFor == "" || o.Record.Jobs.Skipped != "" || !triggerRests(o) {
		t.Errorf("%+v; %+v", a, o.Record.Jobs)
	}
}

func etcdRefuses(o *Observed) { jobIs(JobFailed, "malformed")(o); o.Job.Final = true }

func refusedByItsTrial(o Observed) Observed {
	return afterStep(afterStep(afterStep(with(announced(o), etcdRefuses), jobIs(JobAbsent, ""))))
}

func TestAFailedTrialBlocksBeforeTheWindow(t *testing.T) {
	start := arrived(windowClosed, rehearse)
	o := refusedByItsTrial(start)
	if o.Status.Reason != rollout.ReasonRehearsalFailed || o.Record.Refused == "" || !triggerRests(o) || o.Acceptance().Trial != TrialFailed {
		t.Errorf("a mistake: %+v", o.Status)
	}
	if d := admitted(with(o, later(24*time.Hour))); d.Write != nil {
		t.Errorf("a mistake, a day later: %s", d)
	}
	o = afterStep(jobEnded(start, JobFailed))
	if o.Status.Reason != rollout.ReasonRehearsalFailed || o.Record.Refused != "" || triggerRests(o) {
		t.Errorf("a lack: %+v", o.Status)
	}
	if d := admitted(afterStep(with(o, windowOpen))); d.Effect.Kind != CreateJob {
		t.Errorf("the window opens before the retry: %s", d)
	}
	if o = afterStep(jobEnded(with(o, later(10*time.Minute)), JobPassed)); o.Acceptance().OnlyWaitsFor != rollout.ReasonWaitingForWindow {
		t.Errorf("the retry has passed: %+v", o.Status)
	}
}

func TestNoRetryHidesAProvenMistake(t *testing.T) {
	for name, change := range map[string]func(*Observed){
		"its time has come": later(time.Hour),
		"a resume":          func(o *Observed) { o.ResumeToken = "now" },
		"another pod":       func(o *Observed) { o.Pods[2].UID, o.Now = "another", o.Now.Add(time.Hour) },
	} {
		o := with(refusedByItsTrial(arrived(rehearse)), change)
		for n, happens := range []func(*Observed){
			later(0), jobIs(JobRunning, ""), later(time.Minute), jobIs(JobStuck, "ErrImagePull"), jobIs(JobFailed, "deleted"),
			jobIs(JobAbsent, ""), later(time.Minute), silent(1),
		} {
			o = with(o, happens)
			if o = with(o, written(admitted(o))); !o.Blocked() || o.Record.Refused == "" || n == 0 && o.Record.Jobs.Current == nil {
				t.Fatalf("%s, after %d steps: %+v", name, n, o.Status)
			}
		}
	}
}

// A new pod of the function reaches no member yet, as with a NetworkPolicy that has to learn its address.
func TestNoWaitRestsOnATemplateThatNobodyHasJudged(t *testing.T) {
	for reason, c := range everyWait {
		for name, fault := range map[string][]func(*Observed){
			"no member answers":  {timesOut(0), timesOut(1), timesOut(2)},
			"one does not":       {timesOut(1)},
			"a nameless version": {func(o *Observed) { o.Members[1].Version = "custom" }},
		} {
			healthy := arrived(c.begins)
			o := afterStep(afterStep(with(healthy, fault...)), later(24*time.Hour))
			isShown := o.Blocked() || strings.Contains(o.Status.Message, "not judged yet")
			if triggerRests(o) || !isShown || strings.Contains(o.Status.Message, "all gates pass") {
				t.Errorf("%s, %s: the trigger rests: %t; %+v", reason, name, triggerRests(o), o.Status)
			}
			if name == "no member answers" && (o.Record.Command != "" || o.Running()) {
				t.Errorf("%s, %s: it offers a command, or takes a place of the limit: %+v", reason, name, o.Status)
			}
			if d := Next(afterStep(o)); d.Write != nil || d.Outcome == Waiting {
				t.Errorf("%s, %s: it does not back off: %s", reason, name, d)
			}
			o.Members = healthy.Members
			o = untilTheTriggerRests(t, o)
			if o.Status.Reason != reason || !o.Acceptance().GatesPassed || strings.Contains(o.Status.Message, "not judged") {
				t.Errorf("%s, %s, after the answer: %+v", reason, name, o.Status)
			}
		}
	}
}

func TestAWaitThatAnEarlierVersionHasNotJudgedWakesTheFunction(t *testing.T) {
	for reason, c := range everyWait {
		o := afterStep(arrived(c.begins), later(time.Hour))
		if o.Record.GatesPassed = false; triggerRests(o) || !triggerRests(afterStep(o)) {
			t.Errorf("%s: %+v", reason, o.Status)
		}
	}
}

// The last member of the old version misses one answer, just when the owner reverts a held upgrade.
func TestOneLostAnswerDoesNotRefuseARevertForGood(t *testing.T) {
	runs := func(version string) func(*Observed) { return func(o *Observed) { o.Template.Version = version } }
	held := afterStep(arrived(minorUpgrade, updated(1, 2), starts(1, "3.7.3"), starts(2, "3.7.3"), ledBy(1),
		later(time.Hour), func(o *Observed) { o.Schedule.LastMember.Approval = true }))
	reverted := with(held, newTemplate(oldRev), windowClosed, runs("3.6.16"))
	evicted := func(o *Observed) { o.Record.Eviction = &rollout.Eviction{PodUID: "pod-0", At: o.Now} }
	crashes := func(o *Observed) { down(0)(o); o.Pods[0].Trouble, o.Now = snapshot.CrashLoop, o.Now.Add(time.Hour) }
	hasUpgraded := func(o *Observed) { o.Members[1].StorageFormat = "3.7" }
	for name, c := range map[string]struct {
		o       Observed
		refused bool
	}{
		"all answer":                        {reverted, false},
		"one lost answer":                   {with(reverted, timesOut(0)), false},
		"under a pause":                     {with(reverted, timesOut(0), everyWait[rollout.ReasonPaused].begins), false},
		"its eviction":                      {with(reverted, missing(0), evicted), false},
		"its repair with another template":  {with(reverted, newTemplate("etcd-3"), windowOpen, crashes), false},
		"all run the new version":           {with(reverted, starts(0, "3.7.3"), ledBy(1)), true},
		"the cluster version has gone up":   {with(reverted, timesOut(0), hasUpgraded), true},
		"a skipped version, whatever 0 has": {with(reverted, timesOut(0), runs("3.9.0")), true},
	} {
		if o := afterStep(c.o); (o.Record.Refused != "") != c.refused {
			t.Errorf("%s: refused: %q; %s", name, o.Record.Refused, o.Status.Message)
		}
	}
}

// The trial fails on the member's present node, which the template leaves, and the control passes there.
func TestAnEarlyTrialThatIsSkippedAfterItsControlIsNoRefusal(t *testing.T) {
	undecided := jobEnded(arrived(rehearse, windowClosed), JobUndecided)
	o := afterStep(with(announced(undecided), jobIs(JobSkipped, "the node may be the cause")), jobIs(JobAbsent, ""))
	if o = untilTheTriggerRests(t, o); o.Blocked() || o.Acceptance().Trial != TrialNotRun {
		t.Errorf("skipped: %+v; %s", o.Acceptance(), o.Status.Message)
	}
	if o = afterStep(jobEnded(undecided, JobFailed)); !o.Blocked() || !o.Record.Jobs.Refused {
		t.Errorf("failed: %+v", o.Status)
	}
	if o = afterStep(jobEnded(jobEnded(with(o, later(time.Hour)), JobUndecided), JobSkipped)); !o.Blocked() {
		t.Errorf("failed, and its retry is skipped: %+v", o.Status)
	}
}

// etcd does not start in the early trial. Then the node has no room for the control. Days before the window, a member
// crashes for a cause of its own.
func TestASkippedControlDoesNotEraseAFailedTrial(t *testing.T) {
	failed := jobEnded(arrived(rehearse, windowClosed, maySetRevision), JobUndecided)
	o := afterStep(afterStep(with(announced(failed), jobIs(JobSkipped, "the member's node does not take the extra pod")), jobIs(JobAbsent, "")))
	if o, replaced, jobs := withJobs(with(o, crashing(1)), 2*time.Minute, allJobs(JobFailed)); replaced {
		t.Errorf("etcd-1 gets the template on which etcd did not start, after the Jobs %v: %s", jobs, o.Status.Message)
	}
	if o, replaced, _ := withJobs(with(o, crashing(1)), 10*time.Minute, allJobs(JobPassed)); !replaced {
		t.Errorf("a rehearsal that passes does not end the objection: %s", o.Status.Message)
	}
}
