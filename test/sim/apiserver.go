package sim

import (
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// acceptWrite changes the StatefulSet as etcdroll has decided. It returns false if the
// StatefulSet has changed since etcdroll read it.
func (w *world) acceptWrite(f *rollFn, d roll.Decision) bool {
	if f.set.resourceVersion != w.set.resourceVersion && !w.ignoresConflicts {
		return false
	}
	before := w.set
	s, write := &w.set, d.Write
	record := w.throughAnnotation(write.Record)
	s.resourceVersion++
	s.status, s.record = write.Status, &record
	if write.ClearResume {
		s.resume = ""
	}
	if write.ClearLastMemberApproval {
		s.lastMemberApproved = ""
	}
	if write.GiveUpPartitionOwnership {
		s.claimsPartition = false
	}
	if write.CurrentRevision != "" {
		w.setCurrentRevision(write.CurrentRevision)
	}
	if write.SetPartition {
		s.claimsPartition = true
		w.setPartition(write.Partition, byEtcdroll)
		if s.currentUnlock != nil {
			s.currentUnlock.at = f.observedAt // etcdroll's own timeouts begin at this time too
		}
	}
	if d.Effect.Kind == roll.MoveLeader {
		w.invariants.announcedMoves++
		w.invariants.movesFrom = append(w.invariants.movesFrom, f.pods[d.Effect.Index].uid)
	}
	w.invariants.writes++
	if d.Outcome == roll.Halted && !record.Done {
		w.invariants.halts = append(w.invariants.halts, d.Reason)
	}
	if w.logging() {
		w.logf("write accepted as rv %d: partition %d, phase %s, reason %s", s.resourceVersion, s.partition, s.status.Phase, s.status.Reason)
	}
	w.checkWrite(f, &before)
	return true
}

// setPartition changes the partition, which unlocks or locks the StatefulSet. With OnDelete,
// there is no partition.
func (w *world) setPartition(p int, who cause) {
	s := &w.set
	if p == s.partition || w.strategy != snapshot.RollingUpdate {
		return
	}
	s.partition = p
	s.generation++
	s.currentUnlock = nil
	if s.unlocked() {
		s.currentUnlock = &unlock{byEtcdroll: who == byEtcdroll, partition: p, at: w.tick}
	}
}

// setCurrentRevision patches the status. A sync of the controller that began earlier can overwrite it.
func (w *world) setCurrentRevision(name string) {
	for revision := range w.behaviors {
		if revisionName(revision) == name {
			w.set.currentRevision = revision
		}
	}
}
