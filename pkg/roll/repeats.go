package roll

import (
	"strconv"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/state/repeat"
)

// Each write has an aim. If a rule decides on the same aim again, the earlier write has not lasted. So Next can count
// and slow down the repetitions of all rules, without knowing who undoes them. A rule only says what happens once they
// are a loop. repeats_report.go has the words, and the trigger counts the losses of the record itself.

// writeKind is what a write or its call changes.
type writeKind string

const (
	// A lock is never delayed or given up, because Kubernetes restarts members without it.
	writesLock writeKind = "lock"
	// A promotion gives way to a command for a person. For the other direction, see mayTakeBack.
	writesRevision writeKind = "currentRevision"
	// The replacement of a pod, by the partition or by a deletion, halts in outOfAttempts.
	replacesPod writeKind = "pod"
	// A leader move halts the rollout, or refuses a restart. A drain goes on without it.
	movesLeader writeKind = "leader"
	// A Job counts as failed.
	createsJob writeKind = "job"
	// The managedFields stay as they are.
	writesOwners writeKind = "managedFields"
	// The annotation etcdroll.dev/resume is ignored while it has this value.
	clearsResume writeKind = "resume"
)

// aim is what a write is to achieve. Value tells it from the other writes of its kind.
type aim struct {
	Kind  writeKind `json:"kind"`
	Value string    `json:"value"`
}

// repetition counts the latest aim of one kind.
type repetition struct {
	aim
	repeat.Count
	// By names the field managers that owned the partition before a lock took it over.
	By string `json:"by,omitempty"`
}

// aimsOf leaves out a lock that ends a step, because the step is counted.
func (v *view) aimsOf(d Decision) (aims []aim) {
	switch {
	case d.Write == nil:
		return nil
	case d.Step == StepLock && (d.Reason == ReasonFoundUnlocked || d.Reason == ReasonStatefulSetUnsupported):
		aims = append(aims, aim{writesLock, strconv.Itoa(d.Write.Partition)})
	case d.Write.CurrentRevision != "":
		aims = append(aims, aim{writesRevision, d.Write.CurrentRevision})
	case d.Disruption() == InterruptsMember && d.Reason != ReasonEvicting:
		aims = append(aims, aim{replacesPod, strconv.Itoa(d.Pod)})
	case d.Step == StepMove:
		aims = append(aims, v.o.moveAim(d.Pod))
	case d.Effect.Kind == CreateJob:
		aims = append(aims, aim{createsJob, d.Effect.Job})
	case d.Step == StepGiveUpPartitionOwnership:
		aims = append(aims, v.o.ownersAim())
	}
	if d.Write.ClearResume {
		aims = append(aims, v.o.resumeAim())
	}
	return aims
}

func (o *Observed) moveAim(from int) aim { return aim{movesLeader, o.Pod(from).UID} }

// ownersAim has the generation, because each new lock makes etcdroll an owner again.
func (o *Observed) ownersAim() aim { return aim{writesOwners, strconv.FormatInt(o.Set.Generation, 10)} }

func (o *Observed) resumeAim() aim {
	return aim{clearsResume, shortened(o.ResumeToken, longestForeignName)}
}

const longestForeignName = 100

// lastWrite is the zero value if the record has no write of this kind.
func (r *Record) lastWrite(kind writeKind) repetition {
	return lookup.First(r.Repeats, func(w repetition) bool { return w.Kind == kind })
}

func (r *Record) countOf(a aim) repeat.Count {
	if last := r.lastWrite(a.Kind); last.aim == a {
		return last.Count
	}
	return repeat.Count{}
}

// forgetWrites lets the writes of this kind count from 0 again.
func (r *Record) forgetWrites(kind writeKind) {
	r.keepWrites(func(w repetition) bool { return w.Kind != kind })
}

func (r *Record) keepWrites(keep func(repetition) bool) {
	r.Repeats = lookup.Where(r.Repeats, keep)
}

// revisionSettles is the time after which a current revision has lasted. A person who changes it later, for the next
// pod, continues no loop.
const revisionSettles = 30 * time.Second

// stillCounts keeps a loop for as long as its write is seen to be undone, so that its report stays.
func (o *Observed) stillCounts(w repetition) bool {
	if w.Kind == writesRevision && !o.showsUndone(w.aim) {
		return !o.hasLasted(w.At, revisionSettles)
	}
	return w.IsRecent(o.Now) || w.IsLoop() && o.showsUndone(w.aim)
}

// showsUndone says that the StatefulSet itself shows that the aim is not met.
func (o *Observed) showsUndone(a aim) bool {
	switch a.Kind {
	case writesRevision:
		return o.Set.CurrentRevision != a.Value
	case writesOwners:
		return o.OwnsPartitionField && a == o.ownersAim()
	case clearsResume:
		return a == o.resumeAim()
	}
	return false
}

// backOff replaces a write that comes too soon after the same one with a wait.
func (v *view) backOff(d Decision) Decision {
	for _, a := range v.aimsOf(d) {
		if left := v.rec.countOf(a).Wait(v.o.Now); left > 0 && d.Step != StepLock {
			return v.wait(ReasonWriteUndone, d.Pod, v.waitingTime(left), "this has not lasted, and is about to be repeated: "+d.Message)
		}
	}
	return d
}

// countWrite notes the aims of a decision in its record, and tells the caller about a loop.
func (v *view) countWrite(d *Decision) {
	r := &d.Write.Record
	for _, a := range v.aimsOf(*d) {
		w := repetition{aim: a, Count: r.countOf(a).Again(v.o.Now)}
		if a.Kind == writesLock {
			w.By = shortened(strings.Join(v.o.OtherManagers, ", "), longestForeignName)
		}
		r.forgetWrites(a.Kind)
		r.Repeats = append(r.Repeats, w)
		if loop, isReported := v.o.describeLoop(w); isReported {
			d.InLoop = true
			if w.IsNews() {
				d.NewLoop = &loop
			}
		}
	}
}
