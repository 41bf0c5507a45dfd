package replace

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/volumes"
)

// This file has what --healthy adds. A repair can only improve things, but a move costs a vote and a good copy, and can wait.

// checkMove asks for the health of all others only until the member is removed. From then on, the way back to a full
// cluster leads forward.
func (f *facts) checkMove(ctx context.Context, next situation.Newcomer) error {
	if f.oldIsListed() {
		if obstacle := f.joined.AgainstMove(f.index); obstacle != nil {
			return f.refuseFor(obstacle)
		}
		if f.Set.Managed && f.anotherMayStop() {
			return f.refuse("etcdroll is about to restart a member, or has just done so",
				advice.Say("Run this again when that pod is back.").Run("To keep a rollout from going on", "kubectl etcdroll pause NAME"))
		}
		if err := f.checkReturn(); err != nil {
			return err
		}
		if f.revision == f.Record.Target && f.Record.Jobs.Refused && f.Set.Outdated(f.row.Pod) {
			return f.refuse("the new pod would get a template that has failed its rehearsal",
				advice.Say("Correct the template.").Run("To see the error", seeStatus.Command))
		}
	}
	if !f.oldIsListed() && !f.hasOldData {
		return nil
	}
	switch f.room = volumes.RoomFor(ctx, f.cluster, next.Member, f.revision); {
	case f.room.NoVolume != "":
		return f.refuse("the new pod would get no volume: "+f.room.NoVolume, advice.Say("Supply an empty PersistentVolume first."))
	case f.room.NoNode != "":
		return f.refuse("the new pod would get no node ("+f.room.NoNode+")",
			advice.Say("Add a node that fits, make room on one, or correct the template. This command does not count on an autoscaler."))
	}
	return nil
}

// checkReturn judges a pod that keeps the current revision as its eviction would be judged. The gates of this look are
// about the new template only, and an object of the current one may have changed, such as a certificate.
func (f *facts) checkReturn() error {
	returning := f.ReturningOf(f.index)
	if f.revision == f.Set.UpdateRevision || returning == nil {
		return nil
	}
	s := f.Snapshot
	s.Successors = make([]snapshot.Successor, f.index+1)
	s.Successors[f.index] = returning.Successor
	if found := guard.JudgeGate(guard.ChangeSafe, s, snapshot.Plan{Pod: f.index, Evicts: true}); found.Blocks() {
		return f.refuse("the new pod would get a template that is not safe: "+found.Measured, found.Advice)
	}
	return nil
}

// anotherMayStop says that the function has allowed a restart that the pods may not show yet.
func (f *facts) anotherMayStop() bool {
	step, eviction := f.Record.Step, f.Record.Eviction
	hasStepped := step != nil && f.Now.Sub(step.Started) < f.Limits.CallWindow
	evictsAnother := eviction != nil && eviction.Index != f.index && f.Now.Sub(eviction.At) < f.Limits.EvictWindow
	return f.Set.Unlocked() || hasStepped || evictsAnother
}

// alone keeps the function from stopping a second member during the call. Until this member is removed, all gates pass.
// So its pod is recorded as one that is being evicted, for which each version of the function waits. That write fails
// if the function has decided anything since the look.
func (f *facts) alone(call func(context.Context) error) func(context.Context) error {
	if !f.moves || !f.Set.Managed {
		return call
	}
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, f.Limits.EvictWindow/2)
		defer cancel()
		record := f.Record
		if record.UID != f.Set.UID { // the function would ignore it
			record = rollout.Record{UID: f.Set.UID}
		}
		record.Eviction = &rollout.Eviction{Index: f.index, PodUID: f.row.Pod.UID, At: f.Now.Add(time.Since(f.readAt))}
		text, err := stored.EncodeRecord(record)
		if err == nil {
			err = f.annotate(ctx, map[string]any{keys.AnnotationRollout: text})
		}
		if err != nil {
			return err
		}
		return call(ctx)
	}
}

// withoutOwnEviction undoes what alone has recorded.
func (f *facts) withoutOwnEviction() rollout.Record {
	record := f.Record
	if e := record.Eviction; f.moves && e != nil && e.Index == f.index {
		record.Eviction = nil
	}
	return record
}

func (f *facts) warningsOfMove() (list []string) {
	if node := f.row.Pod.Node; slices.Contains(f.room.Nodes, node) {
		list = append(list, "the new pod may get node "+node+" again. To prevent that, cordon the node first.")
	}
	if unread := slices.Compact(f.room.Unread); len(unread) > 0 {
		list = append(list, "check that the new pod gets a node and a volume: this command cannot list "+strings.Join(unread, " or ")+".")
	}
	return list
}
