package roll

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// scaled changes the number of replicas, as `kubectl scale` does. Added pods are still missing.
// Removed pods are gone, but the other members still list their members as peers.
func scaled(replicas int) func(*Observed) {
	return func(o *Observed) {
		o.Set.Replicas, o.Set.StatusReplicas = replicas, replicas
		o.Set.Generation++
		o.Set.ObservedGeneration++
		pods, members := make([]snapshot.Pod, replicas), make([]snapshot.Member, replicas)
		copy(pods, o.Pods)
		copy(members, o.Members)
		o.Pods, o.Members = pods, members
	}
}

// A locked StatefulSet has as many replicas as its partition. After scaling up the
// partition is too low, so a template change would reach the new pods at once.
func TestScalingUpIsLockedBeforeTheNewPodsExist(t *testing.T) {
	for when, o := range map[string]Observed{
		"a converged StatefulSet":            with(converged(3), scaled(5)),
		"when the first new pod has crashed": with(converged(3), scaled(5), func(o *Observed) { o.Pods[3] = pod(3, newRev); down(3)(o) }),
	} {
		if d := Next(o); d.Step != rollout.StepLock || d.Write.Partition != 5 {
			t.Errorf("%s: %s", when, d)
		}
	}
}

// A new member may start only with the template that lists it, and a lock would give it the old one.
// Case SS-33 in test/checks/cases.
func TestNewOrdinalsGetTheNewTemplate(t *testing.T) {
	for when, o := range map[string]Observed{
		"with a new template":        with(converged(3), scaled(5), newTemplate("etcd-c")),
		"before the status shows it": with(converged(3), scaled(5), func(o *Observed) { o.Set.Generation++ }),
		"during a rollout":           with(onePodReplaced(), scaled(5)),
	} {
		for _, added := range []int{3, 4} {
			if o = afterStep(o); o.Set.Partition != 3 {
				t.Fatalf("%s: locked before pod %d exists", when, added)
			}
			o.Pods[added] = pod(added, o.Set.UpdateRevision)
		}
		if o = afterStep(o); o.Set.Partition != 5 || len(o.Record.Unguarded) > 0 {
			t.Errorf("%s: partition %d, unguarded restarts %v", when, o.Set.Partition, o.Record.Unguarded)
		}
	}
}

// Two of three pods were removed without `etcdctl member remove`, so the last member has
// no quorum. This must not count as converged.
func TestScalingDownWithoutRemovingMembersIsNotConverged(t *testing.T) {
	o := with(converged(3), scaled(1), later(time.Hour))
	o.Members[0].Read = snapshot.No
	d := Next(o)
	if d.Outcome != Blocked || d.Write == nil || d.Write.Status.ConvergedRevision != "" {
		t.Errorf("got %s", d)
	}
}

// A finished rollout stays finished when a person scales to 0. But a new template cannot be rolled out
// without pods, so it is blocked.
func TestWithoutPodsOnlyANewTemplateIsBlocked(t *testing.T) {
	if d := Next(afterStep(afterStep(with(converged(3), scaled(0))))); !d.NothingToDo() || d.Reason != rollout.ReasonConverged {
		t.Errorf("got %s", d)
	}
	if d := Next(with(converged(3), scaled(0), newTemplate("etcd-c"))); d.Outcome != Blocked {
		t.Errorf("with a new template: %s", d)
	}
}

// After scaling, no pod is outdated, but the record still has the old members. So etcdroll writes it
// once more. This is no rollout, so the history does not change.
func TestScalingUpdatesTheRecordedMembers(t *testing.T) {
	for _, replicas := range []int{1, 5} {
		before := converged(3)
		o := with(converged(replicas), later(time.Hour))
		o.Record, o.Status = before.Record, before.Status
		d := Next(o)
		if d.Outcome != Converged || len(d.Write.Record.Members) != replicas {
			t.Fatalf("from 3 to %d: %s", replicas, d)
		}
		if !d.Write.Record.Last().Ended.Equal(before.Record.Last().Ended) {
			t.Errorf("from 3 to %d: scaling replaced the summary of the last rollout", replicas)
		}
		if idle := Next(with(o, written(d))); !idle.NothingToDo() {
			t.Errorf("from 3 to %d, then: %s", replicas, idle)
		}
	}
}

// A person adds two pods during a rollout, and now all pods are updated. The record does not have the
// two new members yet. This difference must not start the rollout again after its end.
func TestAfterScalingUpTheEndOfTheRolloutIsRecordedOnce(t *testing.T) {
	began := onePodReplaced()
	o := with(outdated(5), updated(0, 1, 2, 3, 4), newRevisionIsCurrent, later(time.Hour))
	o.Record, o.Status = began.Record, began.Status
	d := Next(o)
	if d.Outcome != Converged || len(d.Write.Record.Members) != 5 {
		t.Fatalf("got %s, members %v", d, d.Write.Record.Members)
	}
	if idle := Next(with(o, written(d))); idle.Write != nil {
		t.Errorf("the end is recorded twice: %s", idle)
	}
}

// A person scales to 0 while a pod is being replaced, and back up ten minutes later.
// These ten minutes must not count as a missed deadline.
func TestScalingToZeroAndBackEndsTheRunningStep(t *testing.T) {
	for which, o := range map[string]Observed{
		"replaced by etcdroll":                            afterStep(outdated(3), missing(2)),
		"missing when etcdroll found a lowered partition": afterStep(with(outdated(3), missing(2), partitionSet(2))),
	} {
		o = afterStep(with(o, scaled(0)))
		o = with(o, scaled(3), later(10*time.Minute)) // no pod exists yet
		back := Next(o)
		if back.Outcome == Halted {
			t.Errorf("%s: the pods are being created: %s", which, back)
		}
		o = with(o, written(back), later(time.Minute))
		o.Pods, o.Members = outdated(3).Pods, outdated(3).Members
		// The partition is still low, so etcdroll must lock the StatefulSet.
		if d := Next(o); d.Step != rollout.StepLock || d.Write.Partition != 3 {
			t.Errorf("%s: the pods are back: %s", which, d)
		}
	}
}

// Under OrderedReady, Kubernetes scales down only while all pods are Ready, and etcdroll takes no step before that.
func TestAScaleDownBehindAnUnreadyPodHasAWayOut(t *testing.T) {
	leftOver := func(o *Observed) { o.Set.StatusReplicas = 5 }
	stuck := with(outdated(3), sidecarFails(0, 1, 2), leftOver)
	const command = "kubectl -n db delete pod etcd-3 etcd-4 etcd-5 etcd-6 etcd-7 etcd-8 --ignore-not-found"
	for name, c := range map[string]struct {
		o    Observed
		want string
	}{
		"the members have left":       {stuck, command},
		"the quorum needs the others": {with(outdated(5), sidecarFails(0, 1), silent(2), scaled(3), leftOver), ""},
		"two members would stop":      {with(outdated(5), sidecarFails(0, 1, 2), scaled(3), leftOver), ""},
		"Kubernetes will scale":       {with(outdated(3), leftOver), ""},
		"under Parallel it does so":   {with(stuck, parallel), ""},
	} {
		if d := Next(c.o); d.Reason != rollout.ReasonStatefulSetUnsupported || d.Write.Record.Command != c.want {
			t.Errorf("%s: %s", name, d)
		}
	}
}
