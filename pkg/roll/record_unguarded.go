package roll

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// maxUnguarded limits the size of the record.
const maxUnguarded = 2 * snapshot.MaxReplicas

// lastRevisions says which revision each pod ran. A finished rollout needs no list for that.
func lastRevisions(r rollout.Record) map[int]string {
	if !r.Done {
		return r.Revisions
	}
	revisions := map[int]string{}
	for i := range r.Members {
		revisions[i] = r.Target
	}
	return revisions
}

// noteUnguardedRestarts finds outdated pods that Kubernetes has replaced, or is replacing, without a step of etcdroll.
func noteUnguardedRestarts(r *rollout.Record, o Observed) {
	if o.Set.Unlocked() && !r.Step.LoweredPartition() { // also after the end: the status may not show the new template yet
		r.FoundUnlockedAt = o.Now
	}
	if r.Done || o.Set.UID == "" || !o.Set.Managed || o.Set.Deleting || len(o.Pods) < o.Set.PodCount() {
		return
	}
	revisions := copied(r.Revisions)
	if !o.ownsRecord() {
		revisions = revisionsBeforeTheRecordWasLost(o)
	}
	maps.DeleteFunc(revisions, func(i int, _ string) bool { return i >= o.Set.Replicas })
	for i := range o.Set.PodCount() {
		pod, before := o.Pod(i), revisions[i]
		// The controller may still delete a pod after the lock, because of what it has read before.
		exposed := o.Set.Unlocked() && i >= o.Set.Partition || !o.Set.Unlocked() && o.Now.Sub(r.FoundUnlockedAt) < o.Limits.ReplaceWindow
		isReported := slices.ContainsFunc(r.Unguarded, func(u rollout.UnguardedRestart) bool { return u.Index == i && !u.At.Before(r.FoundUnlockedAt) })
		cameBack := !o.Set.Unlocked() && !pod.Created.Before(r.FoundUnlockedAt) && !isReported // on its old revision, after the lock
		replaced := (pod.Missing() || cameBack) && exposed || !pod.Missing() && pod.Revision == r.Target && o.Set.Strategy == snapshot.RollingUpdate
		namedToAPerson := (o.Record.Command != "" || o.Status.Phase == rollout.PhaseHalted) && slices.Contains(o.Record.About, i)
		switch {
		case r.Target == "": // the StatefulSet is new, and has no status yet
			revisions[i] = cmp.Or(before, pod.Revision)
			continue
		case isReplacing(*r, i) || namedToAPerson && !exposed:
			revisions[i] = ""
		case before != "" && before != r.Target && replaced:
			r.Unguarded, revisions[i] = latest(maxUnguarded, append(slices.Clone(r.Unguarded), rollout.UnguardedRestart{Index: i, At: o.Now})), ""
		}
		if !pod.Missing() {
			revisions[i] = pod.Revision
		}
		if o.OutdatedAt(i) && o.state(i).down() { // whoever replaces it restarts no member
			revisions[i] = ""
		}
	}
	r.Revisions = revisions
}

// isReplacing says that etcdroll has taken the pod down or allowed its eviction, and that its successor is not Ready yet.
func isReplacing(r rollout.Record, i int) bool {
	times, begun := r.Pods[i]
	isEvicted := r.Eviction != nil && r.Eviction.Index == i
	return awaitsPod(r, i) || isEvicted || begun && times.Ready.IsZero()
}

// awaitsPod says that a step watches this pod, and has a deadline for it. After a halt and its resume, none does.
func awaitsPod(r rollout.Record, i int) bool { return r.Step.Replaces() && r.Step.Index == i }

// revisionsBeforeTheRecordWasLost is for a StatefulSet that a tool has replaced or created again, which drops the lock
// and the record together. Its young and its missing pods ran what the outdated ones still run.
func revisionsBeforeTheRecordWasLost(o Observed) map[int]string {
	revisions, outdated := map[int]string{}, o.Outdated()
	if !o.Set.Unlocked() || len(outdated) == 0 {
		return revisions
	}
	for i := max(0, o.Set.Partition); i < o.Set.PodCount(); i++ {
		if pod := o.Pod(i); pod.Missing() || o.Now.Sub(pod.Created) < time.Hour {
			revisions[i] = o.Pod(outdated[0]).Revision
		}
	}
	return revisions
}
