package roll

import (
	"slices"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// cause is why a pod would get the new template.
type cause uint8

const (
	routine  cause = iota
	space          // etcd has the alarm NOSPACE, and accepts no writes
	repair         // the pod is broken
	eviction       // another program evicts the pod, and etcdroll cannot make it keep its template
)

// wait is what a pod waits for before it gets the new template. It is the one value for every kind of waiting.
type wait uint8

const (
	noWait wait = iota
	forHalt
	forPause
	forApproval
	forWave
	forLimit
	forLastMember
	forWindow
	forJobs
	forFailure // a halt about the template
)

// table says which cause waits for what. docs/concepts.md prints it.
var table = [...][]wait{
	routine:  {forHalt, forPause, forApproval, forWave, forLimit, forLastMember, forWindow, forJobs},
	space:    {forHalt, forPause, forApproval, forJobs},
	repair:   {forHalt, forPause, forApproval},
	eviction: {forFailure, forLastMember},
}

// task is a pod that is to get the new template.
type task struct {
	pod   int // noPod if there is none
	cause cause
}

// waitOf asks the table: it returns the first wait in the row of the task that applies now.
func (v *view) waitOf(t task) wait {
	for _, w := range table[t.cause] {
		if v.applies(w, t.pod) {
			return w
		}
	}
	return noWait
}

func (v *view) applies(w wait, index int) bool {
	switch hold := v.rec.Hold; w {
	case forHalt:
		return v.o.Halted()
	case forFailure:
		return v.templateHalted()
	case forPause:
		return v.o.Paused
	case forApproval:
		return v.o.NeedsApproval()
	case forWave:
		return hold.WaitsFor != "" && hold.MaxRolling <= 0
	case forLimit:
		return hold.WaitsFor != "" && hold.MaxRolling > 0
	case forLastMember:
		held, _ := v.lastMemberHeld(index)
		return held
	case forWindow:
		return !v.o.Schedule.Opens.IsZero()
	default:
		_, due := v.dueJob(index)
		return due || v.rec.Jobs.Current != nil
	}
}

// nextTask chooses the pod that gets the new template next. It depends only on the pods, so one that was created again on
// the old revision is chosen again.
func (v *view) nextTask() task {
	t := task{cause: routine}
	if v.o.OutOfSpace() {
		t.cause = space
	}
	// Pods that are down come first, from the lowest, which may hold back the others. A stalled one may still start by
	// itself, so it does not jump any queue.
	for t.pod = range v.o.Set.PodCount() {
		switch state := v.o.state(t.pod); {
		case !v.o.lacksTarget(t.pod) || v.o.heldBack(t.pod) && !v.o.OutOfSpace():
		case state == podBroken:
			return task{t.pod, repair}
		case state == podStalled && v.waitOf(t) == noWait:
			return t
		}
	}
	t.pod = v.o.highestOutdated()
	if v.o.Set.Strategy != guard.OnDelete && len(v.o.Serving) == 0 {
		return t
	}
	// etcdroll deletes the pods itself, so it is free to choose. Unready pods come before Ready ones, which are all that
	// the clients of a Service have left. The leader's pod comes last, so that the leadership moves only once.
	free := slices.DeleteFunc(v.o.Outdated(), v.o.heldBack)
	if unready := slices.DeleteFunc(slices.Clone(free), func(i int) bool { return v.o.Pod(i).Ready }); len(unready) > 0 {
		free = unready
	}
	for _, i := range slices.Backward(free) {
		if i != v.o.LeaderIndex() || len(free) == 1 {
			return task{i, t.cause}
		}
	}
	return t
}
