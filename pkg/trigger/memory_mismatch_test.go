package trigger

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// With the real trigger and the real handler. No member answers, so no reading can end the doubt or find it again. It is as
// large as that of nine members.
// Case SS-52 in test/checks/cases.
func TestADoubtThatAToolDropsReturnsThroughTheEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 0)
		defer func() { f.leader.queue.ShutDown(); f.standby.queue.ShutDown() }()
		f.sets = f.sets[:1]
		s := f.sets[0]
		f.runFor(5 * time.Second)
		s.slowPod = true // so that the world leaves the members silent
		for _, m := range s.Members {
			m.Reached, m.Read = false, snapshot.Unknown
		}
		read := func() rollout.Record {
			return stored.Read(map[string]string{keys.AnnotationRollout: s.annotation(keys.AnnotationRollout)}).Record
		}
		record, uids := read(), slices.Repeat([]string{"0b6f0d1e-6c1c-4a0e-9d52-3f1f6f7b8c9d"}, 9)
		record.Doubt = &rollout.Doubt{ID: "doubt-3", Sick: uids, Silent: uids, Faults: []rollout.ClusterFault{rollout.DataAlarm}}
		s.StatefulSet.Annotations[keys.AnnotationRollout], _ = stored.EncodeRecord(record)
		s.Touch()
		f.runFor(5 * time.Second)

		s.StatefulSet.Annotations = map[string]string{keys.AnnotationConfig: s.annotation(keys.AnnotationConfig)}
		s.Touch()
		if f.runFor(time.Minute); read().Doubt == nil || !slices.Equal(read().Doubt.Faults, record.Doubt.Faults) {
			t.Errorf("the doubt is %+v", read().Doubt)
		}
	})
}

// With the real trigger and the real handler. The members are never read at one index, so nothing ends
// the difference.
func TestADifferenceThatAToolDropsReturnsToTheRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 0)
		defer func() { f.leader.queue.ShutDown(); f.standby.queue.ShutDown() }()
		f.sets = f.sets[:1]
		s := f.sets[0]
		f.runFor(5 * time.Second)
		s.Members[2].First.Applied, s.Members[2].Last.Applied = 99, 99
		read := func() stored.State {
			return stored.Read(map[string]string{keys.AnnotationRollout: s.annotation(keys.AnnotationRollout)})
		}
		record := read().Record
		record.Mismatch = rollout.Mismatch{
			Pods: [2]int{0, 2}, Members: [2]snapshot.ID{s.Members[0].ID, s.Members[2].ID}, Applied: 90, Seq: 3, Confirmed: true,
		}
		s.StatefulSet.Annotations[keys.AnnotationRollout], _ = stored.EncodeRecord(record)
		s.Touch()
		f.runFor(5 * time.Second)

		s.StatefulSet.Annotations = map[string]string{keys.AnnotationConfig: s.annotation(keys.AnnotationConfig)}
		s.Touch()
		f.runFor(time.Minute)
		if after := read(); after.Record.Mismatch != record.Mismatch {
			t.Errorf("%+v, %v", after.Record.Mismatch, after.RecordErr)
		}
	})
}

// The standby has missed a write, so it still holds the first loss, under another ID than the leader has told.
func TestAStandbyWithAnOldLossKeepsALaterDifference(t *testing.T) {
	var m memory
	see := func(paused bool, r rollout.Record) rollout.Dropped {
		o := roll.Observed{Record: r, Paused: paused}
		o.Set.UID, o.Now = "u", noon
		return m.update(&appsv1.StatefulSet{}, o)
	}
	told := rollout.Dropped{ID: "of the leader"}
	see(true, rollout.Record{UID: "u", Seq: 5, Target: "a"})
	see(false, rollout.Record{})
	see(false, rollout.Record{UID: "u", Seq: 7, Target: "a", Dropped: told, Mismatch: rollout.Mismatch{Confirmed: true}, Doubt: &rollout.Doubt{}})
	if got := see(false, rollout.Record{}); !got.Mismatch.Confirmed || got.Doubt == nil {
		t.Errorf("after the second loss, it would tell %+v", got)
	}
}
