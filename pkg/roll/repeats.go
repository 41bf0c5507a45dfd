package roll

import (
	"strconv"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// Each write has an aim. If a rule decides on the same aim again, the earlier write has not lasted. So Next can count
// and slow down the repetitions of all rules, without knowing who undoes them. A rule only says what happens once they
// are a loop. repeats_report.go has the words, and the trigger counts the losses of the record itself.

// aimsOf leaves out a lock that ends a step, because the step is counted.
func (v *view) aimsOf(d Decision) (aims []rollout.Aim) {
	switch {
	case d.Write == nil:
		return nil
	case d.Step == rollout.StepLock && (d.Reason == rollout.ReasonFoundUnlocked || d.Reason == rollout.ReasonStatefulSetUnsupported):
		aims = append(aims, rollout.Aim{Kind: rollout.WritesLock, Value: strconv.Itoa(d.Write.Partition)})
	case d.Write.CurrentRevision != "":
		aims = append(aims, rollout.Aim{Kind: rollout.WritesRevision, Value: d.Write.CurrentRevision})
	case d.Disruption() == InterruptsMember && d.Reason != rollout.ReasonEvicting:
		aims = append(aims, rollout.Aim{Kind: rollout.ReplacesPod, Value: strconv.Itoa(d.Pod)})
	case d.Step == rollout.StepMove:
		aims = append(aims, v.o.moveAim(d.Pod))
	case d.Effect.Kind == CreateJob:
		aims = append(aims, rollout.Aim{Kind: rollout.CreatesJob, Value: d.Effect.Job})
	case d.Step == rollout.StepGiveUpPartitionOwnership:
		aims = append(aims, v.o.ownersAim())
	}
	if d.Write.ClearResume {
		aims = append(aims, v.o.resumeAim())
	}
	return aims
}

func (o *Observed) moveAim(from int) rollout.Aim {
	return rollout.Aim{Kind: rollout.MovesLeader, Value: o.Pod(from).UID}
}

// ownersAim has the generation, because each new lock makes etcdroll an owner again.
func (o *Observed) ownersAim() rollout.Aim {
	return rollout.Aim{Kind: rollout.WritesOwners, Value: strconv.FormatInt(o.Set.Generation, 10)}
}

func (o *Observed) resumeAim() rollout.Aim {
	return rollout.Aim{Kind: rollout.ClearsResume, Value: shortened(o.ResumeToken, longestForeignName)}
}

const longestForeignName = 100

// revisionSettles is the time after which a current revision has lasted. A person who changes it later, for the next
// pod, continues no loop.
const revisionSettles = 30 * time.Second

// stillCounts keeps a loop for as long as its write is seen to be undone, so that its report stays.
func (o *Observed) stillCounts(w rollout.Repetition) bool {
	if w.Kind == rollout.WritesRevision && !o.showsUndone(w.Aim) {
		return !o.hasLasted(w.At, revisionSettles)
	}
	return w.IsRecent(o.Now) || w.IsLoop() && o.showsUndone(w.Aim)
}

// showsUndone says that the StatefulSet itself shows that the aim is not met.
func (o *Observed) showsUndone(a rollout.Aim) bool {
	switch a.Kind {
	case rollout.WritesRevision:
		return o.Set.CurrentRevision != a.Value
	case rollout.WritesOwners:
		return o.OwnsPartitionField && a == o.ownersAim()
	case rollout.ClearsResume:
		return a == o.resumeAim()
	}
	return false
}

// backOff replaces a write that comes too soon after the same one with a wait.
func (v *view) backOff(d Decision) Decision {
	for _, a := range v.aimsOf(d) {
		if left := v.rec.CountOf(a).Wait(v.o.Now); left > 0 && d.Step != rollout.StepLock {
			return v.wait(rollout.ReasonWriteUndone, d.Pod, v.waitingTime(left), "this has not lasted, and is about to be repeated: "+d.Message)
		}
	}
	return d
}

// countWrite notes the aims of a decision in its record, and tells the caller about a loop.
func (v *view) countWrite(d *Decision) {
	r := &d.Write.Record
	for _, a := range v.aimsOf(*d) {
		w := rollout.Repetition{Aim: a, Count: r.CountOf(a).Again(v.o.Now)}
		if a.Kind == rollout.WritesLock {
			w.By = shortened(strings.Join(v.o.OtherManagers, ", "), longestForeignName)
		}
		r.ForgetWrites(a.Kind)
		r.Repeats = append(r.Repeats, w)
		if loop, isReported := v.o.describeLoop(w); isReported {
			d.InLoop = true
			if w.IsNews() {
				d.NewLoop = &loop
			}
		}
	}
}
