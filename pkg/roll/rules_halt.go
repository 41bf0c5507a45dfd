package roll

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// CauseGone says that the rollout is halted, and that only the resume is missing.
func (o Observed) CauseGone() bool {
	recovery := o.Record.Recovery
	if !o.Halted() || recovery == nil || !recovery.CauseGone {
		return false
	}
	if o.Probed {
		v := newView(o)
		return v.withoutStaleAlarm(v.judge(snapshot.HealthOnly)).For(guard.ForHealth).Allows()
	}
	return !slices.ContainsFunc(o.Pods, isDown)
}

// halted takes no step until a person resumes the halt by its id, or the setting autoResume does.
func (v *view) halted() Decision {
	if !v.o.resumedByEvent() && !v.o.ResumedByAnnotation() {
		return v.watchHalt()
	}
	d := v.resume("; etcdroll checks all gates again")
	r := &d.Write.Record
	r.Reset(rollout.ManualResume)
	if p := r.Promotion; p != nil { // its writes are a count that ends in a halt, too
		r.Promotion = &rollout.Promotion{From: p.From, To: p.To, Writes: min(p.Writes, 1)}
	}
	return d
}

// resumedByEvent says that the event names the present halt of a StatefulSet that etcdroll may change.
func (o Observed) resumedByEvent() bool {
	mayChange := o.Set.UID != "" && o.Set.Managed && !o.Set.Deleting
	namesTheHalt := o.Halted() && o.Intent.HaltID == o.Status.HaltID
	return o.Intent.Kind == Resume && mayChange && namesTheHalt
}

// withResume ends the halt that the event names, also if a rule before that for halts has decided: for example to lock,
// or to wait for the cool-down of the last member. Unlike the annotation, the event is not there for the next decision.
// What that rule writes is still written, and the next decision finds again what it waits for.
func (v *view) withResume(d Decision) Decision {
	haltIsOver := d.Write != nil && d.Write.Status.HaltID != v.o.Status.HaltID
	if !v.o.resumedByEvent() || d.Needs != "" || haltIsOver {
		return d
	}
	after := *v
	if d.Write != nil {
		after.rec = d.Write.Record
	}
	resumed := after.halted()
	resumed.Rule = d.Rule
	// An eviction may move the leader or lower the partition during a halt. Its step must still be followed to its end.
	if step := after.rec.Step; step.Is(rollout.StepMove) || v.o.Set.Unlocked() {
		resumed.Write.Record.Step = step
	}
	if d.Write == nil {
		return resumed
	}
	d.Write.Record, d.Write.Status, d.Write.ClearResume = resumed.Write.Record, resumed.Write.Status, resumed.Write.ClearResume
	return d
}

// resume ends the halt. why continues the message.
func (v *view) resume(why string) Decision {
	d := v.step(rollout.StepResume, rollout.ReasonResumed, noPod, "the rollout continues after halt "+v.o.Status.HaltID+why)
	r := &d.Write.Record
	r.Reset(rollout.HaltChange)
	if job := r.Jobs.Current; job != nil && job.Failure != "" { // once its Job is deleted, the hook is due again
		r.Jobs.Current = new(*job)
		r.Jobs.Current.Over = true
	}
	d.Write.ClearResume = v.o.ResumeToken != ""
	return d
}

var (
	// haltsAboutAPod are the halts of which the pods and the members show whether their cause lasts.
	haltsAboutAPod = []rollout.Reason{
		rollout.ReasonNotReady, rollout.ReasonPodBroken, rollout.ReasonUnschedulable, rollout.ReasonNotHealthy, rollout.ReasonPodStuckTerminating, rollout.ReasonPodNotRecreated, rollout.ReasonDeleteNeeded,
	}
	// haltsAboutTheTemplate are the halts after a pod has tried the new template in vain.
	haltsAboutTheTemplate = []rollout.Reason{
		rollout.ReasonNotReady, rollout.ReasonPodBroken, rollout.ReasonUnschedulable, rollout.ReasonNotHealthy, rollout.ReasonPodNotRecreated, rollout.ReasonHookFailed,
	}
)

func (v *view) templateHalted() bool {
	return v.o.Halted() && slices.Contains(haltsAboutTheTemplate, v.o.Status.Reason)
}

// watchHalt keeps the message of a halt true. It asks the members only if all pods run.
func (v *view) watchHalt() Decision {
	stored := v.rec.Recovery
	switch {
	case v.o.OnlyMetadata && stored != nil && (!stored.Healthy || stored.AutoResume): // the next change will show in no pod
		return v.readFirst(Members)
	case v.o.OnlyMetadata:
		return v.reportRecovery(stored)
	case v.deletionIsOutdated():
		d := v.withSameStatus(v.step(rollout.StepNote, rollout.ReasonDeleteNeeded, noPod, "the pod has recovered or was replaced; to resume, run: "+v.pluginCommand("resume")))
		d.Write.Status.Message, d.Write.Record.About = d.Message, nil
		return d
	case !slices.Contains(haltsAboutAPod, v.o.Status.Reason) || slices.ContainsFunc(v.o.Pods, isDown):
		return v.reportRecovery(nil)
	case !v.o.Probed:
		return v.readFirst(Members)
	case !guard.JudgeGate(guard.PodsReady, v.o.Snapshot, snapshot.HealthOnly).Passed: // the pod itself will show when it is Ready
		return v.reportRecovery(nil)
	}
	now := rollout.Recovery{HaltMessage: v.o.Status.Message}
	if stored != nil {
		now.HaltMessage = stored.HaltMessage
	}
	verdict := v.withoutStaleAlarm(v.judge(snapshot.Plan{Pod: v.next.pod}))
	now.Healthy = verdict.For(guard.ForHealth).Allows()
	now.CauseGone = now.Healthy && v.podOfHaltRecovered() && verdict.Get(guard.ReadyLongEnough).Code != snapshot.CodeRestartedOnProbation
	now.AutoResume = now.CauseGone && v.rec.PassingHalt && v.o.Limits.AutoResume && !v.o.Paused && v.o.ConfigProblem == nil
	if now.AutoResume && verdict.Allows() {
		return v.resume(", because its cause is gone and all gates pass (autoResume)")
	}
	return v.reportRecovery(&now)
}

// deletionIsOutdated says that the halt still asks a person to delete a pod, which may now cost the quorum.
func (v *view) deletionIsOutdated() bool {
	return v.o.Status.Reason == rollout.ReasonDeleteNeeded && v.rec.Recovery == nil && slices.ContainsFunc(v.rec.About, func(i int) bool {
		return v.o.Pod(i).Created.After(v.rec.OpenStop().From) || !v.o.state(i).down() && v.o.state(i) != podWaiting
	})
}

// podOfHaltRecovered is asked when all pods are Ready. A pod that is back on an older revision says nothing about the
// new template.
func (v *view) podOfHaltRecovered() bool {
	switch reason := v.o.Status.Reason; {
	case reason == rollout.ReasonPodStuckTerminating, reason == rollout.ReasonDeleteNeeded:
		return true
	case len(v.rec.About) == 0: // the halt names no pod, or no longer does
		return len(v.o.Outdated()) < v.o.Set.PodCount()
	}
	return !v.o.OutdatedAt(v.rec.About[0])
}

// reportRecovery rewrites the message of the halt if it is outdated. With nil, the cause lasts.
func (v *view) reportRecovery(now *rollout.Recovery) Decision {
	stored := v.rec.Recovery
	d := v.done(v.o.Status.Reason, "halted as "+v.o.Status.HaltID)
	if now != nil && now.AutoResume { // the gates may pass at any time, and the trigger's own events become rare
		d.Outcome, d.After = Waiting, 2*time.Second
	}
	command, status := v.pluginCommand("resume"), v.o.Status
	switch {
	case now == stored, now != nil && stored != nil && *now == *stored:
		return d
	case now == nil:
		status.Message = stored.HaltMessage
	case !now.Healthy:
		status.Message = now.HaltMessage
	case now.AutoResume:
		status.Message = "the cause is gone, and all members are healthy; the rollout resumes by itself when all gates pass"
	case now.CauseGone:
		status.Message = "the cause is gone, and all members are healthy; to resume, run: " + command
	default:
		status.Message = "all members are healthy again, but the new template has not worked (" + now.HaltMessage + "); change it, or to try it again, run: " + command
	}
	d.Step, d.Message, d.Write = rollout.StepNote, status.Message, &rollout.Write{Record: v.rec.Clone(), Status: status}
	d.Write.Record.Recovery = now
	return d
}
