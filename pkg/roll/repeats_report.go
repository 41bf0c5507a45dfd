package roll

import (
	"cmp"
	"fmt"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/rollout"
)

// Loop is a write of etcdroll that something undoes again and again.
type Loop struct {
	Kind   rollout.WriteKind
	What   string
	Advice advice.Advice
}

// String says what happens, and what to do.
func (l Loop) String() string { return l.What + ". " + l.Advice.String() }

// Loops lists those that stop no rollout, so that the status does not show them. It needs only the StatefulSet.
func (o Observed) Loops() (loops []Loop) {
	for _, w := range o.Record.Repeats {
		// The lock is back within a moment, so only its time tells whether the loop goes on.
		goesOn := o.showsUndone(w.Aim) || w.Kind == rollout.WritesLock && w.IsRecent(o.Now)
		if loop, isReported := o.describeLoop(w); isReported && goesOn && o.ownsRecord() {
			loop.Kind = w.Kind
			loops = append(loops, loop)
		}
	}
	return loops
}

// describeLoop leaves out the kinds that end in a halt or a block, which has its own message.
func (o *Observed) describeLoop(w rollout.Repetition) (loop Loop, isReported bool) {
	if !w.IsLoop() {
		return loop, false
	}
	switch w.Kind {
	case rollout.WritesLock:
		loop.What = fmt.Sprintf("%s keeps unlocking the StatefulSet, so Kubernetes can restart members without the gates; "+
			"etcdroll has locked it %d times, last at %s, and goes on doing so",
			cmp.Or(w.By, "another tool"), w.Times, w.At.UTC().Format(time.RFC3339))
		loop.Advice = advice.Say(partitionRule)
	case rollout.WritesRevision:
		loop = o.revisionLoop(w)
	case rollout.WritesOwners:
		loop.What = fmt.Sprintf("etcdroll has handed the field partition back %d times, and something restores the "+
			"managedFields; a server-side apply of another partition may get a conflict", w.Times)
		loop.Advice = advice.Say("Exempt the StatefulSet from the webhook or tool that rewrites its managedFields.").
			Run("To see them", showManagers)
	case rollout.ClearsResume:
		loop.What = fmt.Sprintf("etcdroll has removed the annotation etcdroll.dev/resume=%q %d times, and something sets it "+
			"again, so this value is ignored", w.Value, w.Times)
		loop.Advice = advice.Say("Remove the annotation from your manifest.").Run("To see which tool sets it", showManagers)
	default:
		return loop, false
	}
	loop.Advice = loop.Advice.For(advice.Subject{Set: o.Set})
	return loop, true
}

// revisionLoop cannot prove the cause, because the function may not read ControllerRevisions. Kubernetes falls back to
// the update revision if it does not find the current one, so any other value is the work of another program.
func (o *Observed) revisionLoop(w rollout.Repetition) Loop {
	what := fmt.Sprintf("etcdroll has set status.currentRevision to %s %d times, and it returns to %s",
		w.Value, w.Times, o.Set.CurrentRevision)
	if o.Set.CurrentRevision != o.Set.UpdateRevision {
		return Loop{w.Kind, what + ", from which a deleted pod is created",
			advice.Say("Stop the program that writes the status of the StatefulSet.").Run("To find it", showManagers)}
	}
	return Loop{
		w.Kind,
		what + ", so a deleted or evicted pod gets the new template. Kubernetes does this if the ControllerRevision " +
			"is gone, or lacks a label of a new selector",
		advice.Say("The rollout does not need that revision. To keep it usable, give it the labels of the selector.").
			Run("To see its labels", "kubectl get controllerrevisions --show-labels -n NAMESPACE"),
	}
}
