package replace

import (
	"cmp"
	"context"
	"slices"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
)

// A locked StatefulSet creates each missing pod from status.currentRevision, and a pod that started on the old template
// would spoil the new claim. So the new revision is the current one until the new pod exists, and no longer: any other
// pod that is lost would get it too. The function takes it back, or this command if etcdroll does not manage the set.

// announce records the step as the function does for a repair.
func (f *facts) announce(ctx context.Context, dryRun ...string) error {
	pod := f.row.Pod
	isAnnounced := pod.Missing() && f.revision == f.Set.CurrentRevision && f.Record.Step != nil
	isHeldBack := f.Set.Strategy == snapshot.RollingUpdate && f.revision == f.Set.UpdateRevision && len(f.Outdated()) > 0
	if !f.Set.Managed || !isHeldBack || isAnnounced {
		return nil
	}
	w := rollout.Write{Record: f.withoutOwnEviction(), Status: f.Status, CurrentRevision: f.revision}
	w.Record.Promotion = &rollout.Promotion{From: cmp.Or(f.Record.Base, f.Set.CurrentRevision), To: f.revision, Writes: 1}
	w.Record.Step = &rollout.Step{
		Kind: rollout.StepDelete, Index: f.index, PodUID: pod.UID, Target: f.revision, Partition: f.Set.Partition, Started: f.Now,
	}
	if f.Blocked() { // its message may ask for this deletion, and would last until the step ends
		w.Status.Phase, w.Status.Reason, w.Status.Message = rollout.PhaseRolling, rollout.ReasonReplacing, "a person replaces the member of "+f.pod
		w.Record.Command, w.Record.Purpose, w.Record.Refused = "", "", ""
	}
	p, err := patch.ForWrite(f.Object, &w)
	if err != nil {
		return err
	}
	return f.send(ctx, p, dryRun...)
}

// mustLendRevision is true again if a late write of the StatefulSet controller has undone the change.
func (f *facts) mustLendRevision() bool {
	getsAnother := f.Set.Strategy == snapshot.RollingUpdate && f.revision != f.Set.CurrentRevision
	return !f.Set.Managed && f.needsNewPod() && getsAnother
}

func (f *facts) lendRevision(ctx context.Context, dryRun ...string) error {
	return f.setCurrentRevision(ctx, f.revision, dryRun...)
}

func (f *facts) earlierRevision() string { return cmp.Or(f.old.CurrentRevision, f.Set.CurrentRevision) }

// mayRestoreRevision is false once no other pod runs the earlier revision, because etcd may have outgrown it.
func (f *facts) mayRestoreRevision() bool {
	runsIt := func(p snapshot.Pod) bool { return p.Revision == f.earlierRevision() && p.UID != f.row.Pod.UID }
	return !f.Set.Managed && slices.ContainsFunc(f.Pods, runsIt)
}

func (f *facts) hasLentRevision() bool { return f.earlierRevision() != f.Set.CurrentRevision }

func (f *facts) restoreRevision(ctx context.Context) error {
	if f.row.Pod.Missing() {
		return errNoNewPod
	}
	return f.setCurrentRevision(ctx, f.earlierRevision())
}

// restoreAnyway is for a command that cannot go on, and so does not get to that step. It returns the revision that
// stays current in place of the earlier one, or "".
func (r *request) restoreAnyway(ctx context.Context) (left string) {
	f, err := r.read(ctx)
	if err != nil || !f.hasLentRevision() || !f.mayRestoreRevision() {
		return ""
	}
	if f.restoreRevision(ctx) != nil {
		return f.Set.CurrentRevision
	}
	return ""
}

// setCurrentRevision notes the way back in the same write, so that no interruption can lose it.
func (f *facts) setCurrentRevision(ctx context.Context, revision string, dryRun ...string) error {
	note := f.old
	note.CurrentRevision = f.earlierRevision()
	p, err := patch.CurrentRevision(f.Object, map[string]any{keys.AnnotationReplacing: note.Encode()}, revision)
	if err != nil {
		return err
	}
	return f.send(ctx, p, dryRun...)
}
