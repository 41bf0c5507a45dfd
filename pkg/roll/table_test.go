package roll

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// sidecarFails makes pods unready for the last hour, whose members go on serving.
func sidecarFails(indexes ...int) func(*Observed) {
	return func(o *Observed) {
		probeFails(indexes...)(o)
		for _, i := range indexes {
			o.Pods[i].SidecarFails = true
		}
	}
}

func parallel(o *Observed) { o.Set.Management = snapshot.Parallel }

// begunFrom gives the rollout a record that knows the template before it.
func begunFrom(base string) func(*Observed) {
	return func(o *Observed) {
		o.Record = rollout.Record{UID: o.Set.UID, Seq: 1, Target: o.Set.UpdateRevision, Base: base}
	}
}

func TestEachPodHasOneState(t *testing.T) {
	missingFor := func(d time.Duration) []func(*Observed) {
		return []func(*Observed){missing(1), func(o *Observed) { o.Record.MissingSince, o.Record.Target = o.Now.Add(-d), newRev }}
	}
	pullFails := func(o *Observed) { o.Pods[1].Trouble = snapshot.ImageTrouble }
	cutOff := func(o *Observed) { o.Members[1].Leader, o.Members[1].Read = 0, snapshot.No }
	type changes = []func(*Observed)
	for name, c := range map[string]struct {
		changes
		want podState
	}{
		"healthy":                       {nil, podReady},
		"Ready without an answer":       {changes{silent(1)}, podSilent},
		"a sidecar fails":               {changes{sidecarFails(1)}, podServing},
		"and one answer is lost":        {changes{sidecarFails(1), silent(1)}, podSilent},
		"the probe has just failed":     {changes{down(1), recovered(1), probeFails(1)}, podWaiting},
		"the alarm has just failed it":  {changes{down(1), recovered(1), probeFails(1), outOfSpace}, podServing},
		"under the alarm, no answer":    {changes{probeFails(1), outOfSpace, silent(1)}, podSilent},
		"starting":                      {changes{comesBack(1)}, podWaiting},
		"starting when it is reverted":  {changes{comesBack(1), begunFrom(newRev)}, podBroken},
		"starting slowly":               {changes{comesBack(1), later(pastHealthTimeout)}, podStalled},
		"no node":                       {changes{comesBack(1), noNodeYet(1)}, podStalled},
		"no node for the ready timeout": {changes{comesBack(1), noNodeYet(1), later(pastReadyTimeout)}, podStalled},
		"no image for as long":          {changes{comesBack(1), pullFails, later(pastReadyTimeout)}, podBroken},
		"unready, one answer is lost":   {changes{probeFails(1), silent(1)}, podWaiting},
		"unready, and stays silent":     {changes{probeFails(1), silent(1), silentFor(1, time.Minute)}, podBroken},
		"Ready, and stays silent":       {changes{silent(1), silentFor(1, time.Hour)}, podSilent},
		"one pull has failed":           {changes{comesBack(1), pullFails}, podStalled},
		"cut off, and a sidecar fails":  {changes{sidecarFails(1), cutOff, silentFor(1, time.Minute)}, podBroken},
		"crash loop":                    {changes{crashing(1)}, podBroken},
		"cut off":                       {changes{probeFails(1), cutOff, silentFor(1, time.Minute)}, podBroken},
		"cut off for a moment":          {changes{probeFails(1), cutOff}, podWaiting},
		"the survivor of a lost quorum": {changes{probeFails(1), cutOff, down(0), down(2)}, podWaiting},
		"terminating":                   {changes{crashing(1), terminating(1)}, podWaiting},
		"just gone":                     {missingFor(time.Second), podWaiting},
		"not created":                   {missingFor(pastReplaceWindow), podStalled},
		"not created for long":          {missingFor(pastReadyTimeout), podBroken},
		"held back by a lower pod":      {append(missingFor(pastReadyTimeout), down(0)), podWaiting},
	} {
		if got := new(with(outdated(3), c.changes...)).state(1); got != c.want {
			t.Errorf("%s: state %d, want %d", name, got, c.want)
		}
	}
}

// Each cell of the table is tried through Next, with the last outdated pod.
func TestEachCauseWaitsForWhatTheManualSays(t *testing.T) {
	waits := map[wait]func(*Observed){
		forHalt: func(o *Observed) {
			o.Status = rollout.Status{Phase: rollout.PhaseHalted, HaltID: "h", HaltedRevision: newRev}
		},
		forFailure: func(o *Observed) {
			o.Status = rollout.Status{Phase: rollout.PhaseHalted, Reason: rollout.ReasonNotReady, HaltID: "h", HaltedRevision: newRev}
		},
		forPause:      func(o *Observed) { o.Paused = true },
		forApproval:   func(o *Observed) { o.Approved = oldRev },
		forWave:       func(o *Observed) { o.Record.Hold = rollout.Hold{WaitsFor: "db/other"} },
		forLimit:      func(o *Observed) { o.Record.Hold = rollout.Hold{WaitsFor: "db/other", MaxRolling: 1} },
		forLastMember: func(o *Observed) { o.Schedule.LastMember.Approval = true },
		forWindow:     windowClosed,
		forJobs:       hookBefore,
	}
	last := func(o Observed) Observed {
		return with(o, updated(1, 2), ledBy(2), begunFrom(oldRev), func(o *Observed) { o.Set.Strategy = snapshot.OnDelete })
	}
	for c, want := range map[cause]struct {
		o     Observed
		waits []wait
	}{
		routine: {last(outdated(3)), []wait{forHalt, forFailure, forPause, forApproval, forWave, forLimit, forLastMember, forWindow, forJobs}},
		space:   {last(raisingTheQuota()), []wait{forHalt, forFailure, forPause, forApproval, forJobs}},
		repair:  {with(last(outdated(3)), crashing(0)), []wait{forHalt, forFailure, forPause, forApproval}},
		upgradingRepair: {with(last(outdated(3)), crashing(0), minorUpgrade),
			[]wait{forHalt, forFailure, forPause, forApproval, forWave, forLimit, forLastMember, forWindow}},
		eviction: {with(last(outdated(3)), evict(0)), []wait{forFailure, forLastMember}},
	} {
		for w, change := range waits {
			if d := admitted(with(want.o, change)); (d.Disruption() != InterruptsMember) != slices.Contains(want.waits, w) {
				t.Errorf("cause %d, wait %d: %s", c, w, d)
			}
		}
	}
}

// Case SS-49 in test/checks/cases.
func TestATemplateCuresPodsThatASidecarKeepsUnready(t *testing.T) {
	o := with(outdated(3), sidecarFails(0, 1, 2), maySetRevision, ledBy(1))
	for name, c := range map[string]struct {
		o    Observed
		next int
	}{
		"OrderedReady creates only the lowest pod": {o, 0},
		"under Parallel, the highest":              {with(o, parallel), 2},
		"an unready pod before a Ready one":        {with(outdated(3), sidecarFails(0), maySetRevision, ledBy(1), parallel), 0},
	} {
		if d := Next(afterStep(c.o)); d.Effect.Kind != DeletePod || d.Pod != c.next {
			t.Errorf("%s: %s", name, d)
		}
	}
	if d := Next(with(o, func(o *Observed) { o.MaySetRevision = snapshot.No })); !strings.HasSuffix(d.Message, promoteCommand+" && kubectl -n db delete pod etcd-0") {
		t.Errorf("without the permission: %s", d)
	}
	if d := Next(with(o, windowClosed)); d.Outcome != Blocked || !strings.Contains(d.Message, "the next window opens") {
		t.Errorf("outside of the window: %s", d)
	}
	if d := Next(with(o, parallel, updated(2))); d.Outcome != Blocked {
		t.Errorf("after a pod that the template has not cured: %s", d)
	}
}

// Case SS-47 in test/checks/cases.
func TestTheCurrentRevisionIsOneThatWorks(t *testing.T) {
	proven := with(outdated(3), updated(2), newRevisionIsCurrent, maySetRevision, begunFrom(oldRev))
	allUpdated := func(version string) Observed { // the last pod is not Ready yet, so Kubernetes keeps the old revision
		o := with(afterStep(with(outdated(3), maySetRevision, windowClosed)), updated(0, 1, 2), probeFails(0))
		for i := range o.Members {
			o.Members[i].Version = version
		}
		return o
	}
	for name, c := range map[string]struct {
		o    Observed
		want string
	}{
		"a proven template stays": {with(proven, windowClosed), newRev},
		"the second pod has failed": {with(proven, updated(1), crashing(1), func(o *Observed) {
			o.Status = rollout.Status{Phase: rollout.PhaseHalted, Reason: rollout.ReasonPodBroken, HaltID: "h", HaltedRevision: newRev}
		}), oldRev},
		"the last member waits":         {with(proven, updated(1), func(o *Observed) { o.Schedule.LastMember.Approval = true }), oldRev},
		"an outdated pod is evicted":    {with(proven, windowClosed, evict(1)), oldRev},
		"the cluster version has risen": {allUpdated("3.7.3"), newRev},
		"the cluster version stays":     {allUpdated("3.6.16"), oldRev},
		"the template changes again":    {with(allUpdated("3.6.16"), recovered(0), newTemplate("etcd-c")), newRev},
	} {
		if got := afterStep(c.o).Set.CurrentRevision; got != c.want {
			t.Errorf("%s: %s", name, got)
		}
	}
	kept := afterStep(afterStep(with(proven, windowClosed, evict(1))), ordinaryEvent, later(time.Second), terminating(1))
	if kept = afterStep(kept); kept.Record.Eviction.AllowedRequest == "" || kept.Set.CurrentRevision != oldRev {
		t.Errorf("during the eviction: %+v, current revision %s", kept.Record.Eviction, kept.Set.CurrentRevision)
	}
	if got := afterStep(with(kept, recreated(1, time.Minute))).Set.CurrentRevision; got != newRev {
		t.Errorf("after the eviction: %s", got)
	}
}

// Case SS-48 in test/checks/cases.
func TestAStatefulSetWithoutPodsWakesWithTheNewTemplate(t *testing.T) {
	for name, before := range map[string]Observed{"converged": converged(3), "halted": afterStep(newPodNotReady())} {
		stillStopping := with(before, scaled(0), func(o *Observed) { o.Set.StatusReplicas = 1 })
		if afterStep(stillStopping).Set.Partition == 0 {
			t.Errorf("%s: unlocked while a pod exists", name)
		}
		asleep := afterStep(afterStep(afterStep(with(before, scaled(0), newRevisionIsCurrent))))
		if asleep.Set.Partition != 0 || asleep.Halted() || Next(with(asleep, partitionSet(3))).Write != nil {
			t.Fatalf("%s: partition %d, status %+v", name, asleep.Set.Partition, asleep.Status)
		}
		o := afterStep(afterStep(with(asleep, scaled(3), newTemplate("restored"))))
		if o.Set.Partition != 0 {
			t.Fatalf("%s: locked before the pods exist", name)
		}
		for i := range 3 {
			o.Pods[i], o.Members[i] = pod(i, "restored"), member(i, 3)
			o.Members[i].Cluster, o.Members[i].Term = 8, 2
		}
		o.Set.CurrentRevision = "restored"
		if d := Next(afterStep(o)); d.Outcome != Converged || len(d.Write.Record.Last().Unguarded) > 0 {
			t.Errorf("%s, with a restored cluster: %s", name, d)
		}
		pinned := with(asleep, scaled(3), partitionSet(3), newTemplate("restored"), func(o *Observed) {
			o.Pods, o.Members = converged(3).Pods, converged(3).Members
			o.Successors = []snapshot.Successor{{Conflicts: []snapshot.Conflict{{Code: snapshot.CodeDataMoves}}}}
		})
		if d := Next(pinned); d.Outcome != Blocked || !strings.HasSuffix(d.Message, "runbooks.md#stop-all-members") {
			t.Errorf("%s, with a partition in the manifest: %s", name, d)
		}
	}
}

func TestAFailedRehearsalIsRepeatedEveryTenMinutesForADayAndThenRarely(t *testing.T) {
	o, last, runs := with(outdated(3), rehearse), noon, 0
	for ; o.Now.Before(noon.Add(48 * time.Hour)); o = with(o, later(time.Minute)) {
		isFirstDay := o.Now.Before(noon.Add(24 * time.Hour))
		if isFirstDay && o.Now.Sub(last) >= 10*time.Minute {
			t.Fatalf("no rehearsal between %s and %s", last, o.Now)
		}
		if admitted(o).Effect.Kind == CreateJob {
			o, last = afterStep(jobEnded(o, JobFailed)), o.Now
			if !isFirstDay {
				runs++
			}
		}
	}
	if runs < 3 || runs > 12 || o.Status.Reason != rollout.ReasonRehearsalFailed {
		t.Errorf("%d rehearsals in the second day; status %+v", runs, o.Status)
	}
	o.ResumeToken = "rehearse-1"
	if d := admitted(o); d.Effect.Kind != CreateJob || !d.Write.ClearResume {
		t.Errorf("after a resume: %s", d)
	}
}

func TestTheEndOfAPauseShowsDuringACooldown(t *testing.T) {
	o := afterStep(with(onePodReplaced(), func(o *Observed) { o.Paused = true }), func(o *Observed) { o.Paused = false })
	if o = afterStep(o); o.Status.Phase != rollout.PhaseRolling || Next(o).Write != nil {
		t.Errorf("status %+v, then %s", o.Status, Next(o))
	}
}

// No event would come at the end of the cool-down, so the repaired pod would get the old template if it were deleted.
func TestAPauseLetsARepairProveItsTemplate(t *testing.T) {
	o := afterStep(with(afterStep(beingRepaired()), recovered(0), func(o *Observed) { o.Paused = true }))
	if Next(seenByTrigger(o)).NothingToDo() {
		t.Error("the trigger is silent during the cool-down")
	}
	if o = afterStep(afterStep(with(o, later(time.Hour)))); o.Set.CurrentRevision != newRev || o.Status.Phase != rollout.PhasePaused {
		t.Errorf("current revision %s, status %+v", o.Set.CurrentRevision, o.Status)
	}
}

// Case SS-48 in test/checks/cases.
func TestASlowWakeIsNotLockedBeforeItsLastPod(t *testing.T) {
	asleep := afterStep(afterStep(with(converged(3), scaled(0))))
	o := afterStep(with(asleep, scaled(3), newTemplate("restored")), func(o *Observed) { o.Pods[0] = pod(0, "restored") }, down(0))
	o = afterStep(with(overdue(o), later(time.Hour)))
	if o.Set.Partition != 0 || !o.Blocked() {
		t.Fatalf("while the first pod restores: partition %d, status %+v", o.Set.Partition, o.Status)
	}
	o = with(o, func(o *Observed) { o.Pods[0].Ready, o.Pods[0].ReadyChanged = true, o.Now })
	if now, never := Next(o), Next(with(o, later(pastReadyTimeout))); now.Step == rollout.StepLock || never.Outcome != Halted {
		t.Errorf("when it is Ready: %s; if the next is never created: %s", now, never)
	}
}

// Case SS-47 in test/checks/cases.
func TestTheTemplateOfARepairDoesNotOutliveItsRollout(t *testing.T) {
	proven := with(outdated(3), updated(2), newRevisionIsCurrent, maySetRevision, begunFrom(oldRev), windowClosed)
	for _, next := range []string{oldRev, "etcd-c"} {
		if got := afterStep(with(proven, newTemplate(next))).Set.CurrentRevision; got != oldRev {
			t.Errorf("with the template %s, a deleted pod gets %s", next, got)
		}
	}
}

func TestAQuickRevertWithoutThePermissionToDeleteDoesNotHalt(t *testing.T) {
	o, _ := watched(with(onePodReplaced(), down(2), newTemplate(oldRev), func(o *Observed) { o.MayDelete = snapshot.No }), 10*time.Second)
	if d := Next(with(o, recovered(2), later(time.Minute))); !o.Blocked() || d.Step != rollout.StepReplace {
		t.Errorf("status %+v, then %s", o.Status, d)
	}
}

// Case SS-47 in test/checks/cases.
func TestAMissingNodeStartsNoUpgradeOutsideOfTheWindow(t *testing.T) {
	for _, version := range []string{"3.6.17", "3.7.3"} {
		o := afterStep(with(outdated(3), maySetRevision, windowClosed, func(o *Observed) { o.Template.Version = version }))
		o = afterStep(afterStep(with(o, comesBack(1), noNodeYet(1), later(time.Hour))))
		if o.Set.CurrentRevision == newRev || !strings.HasSuffix(o.Status.Message, "delete pod etcd-1") {
			t.Errorf("%s: current revision %s, status %+v", version, o.Set.CurrentRevision, o.Status)
		}
	}
}

func TestAConvergedStatefulSetStaysConvergedOnItsWayToZero(t *testing.T) {
	o := afterStep(with(converged(3), scaled(0), func(o *Observed) { o.Set.ObservedGeneration-- }), scaled(0))
	o.Set.ObservedGeneration = o.Set.Generation
	if o = afterStep(afterStep(o)); !o.Converged() {
		t.Errorf("status %+v", o.Status)
	}
}
