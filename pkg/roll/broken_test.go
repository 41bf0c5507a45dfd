package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

const promoteCommand = `kubectl -n db patch statefulset etcd --subresource=status --type=merge -p '{"status":{"currentRevision":"etcd-new"}}'`

// Kubernetes does not replace a broken pod under OrderedReady. With the feature gate MaxUnavailableStatefulSet,
// it does not under Parallel either. So etcdroll always deletes the pod itself.
// Case SS-09 in test/checks/cases.
func TestABrokenPodIsReplacedUnderOrderedReadyAndParallel(t *testing.T) {
	for _, policy := range []snapshot.Management{snapshot.OrderedReady, snapshot.Parallel} {
		o := with(outdated(3), down(2))
		o.Set.Management = policy
		o.Pods[2].Trouble = snapshot.CrashLoop
		if d := Next(o); d.Step != rollout.StepRecover || d.Effect.Kind != DeletePod {
			t.Errorf("policy %d: %s", policy, d)
		}
	}
}

// The rollout has halted because etcdroll may not delete the broken pod. A person has deleted it, and
// the new pod is healthy. No event comes when it has been Ready long enough, so Next must ask to be
// called again.
// Case SS-01 in test/checks/cases.
func TestAHaltedRolloutThatWasRepairedIsFinishedAfterTheCooldown(t *testing.T) {
	o := with(outdated(3), updated(0, 1, 2), newRevisionIsCurrent)
	o.Status = rollout.Status{Phase: rollout.PhaseHalted, HaltedRevision: newRev, HaltID: "h", Reason: rollout.ReasonDeleteNeeded}
	o.Pods[2].ReadyChanged = noon.Add(-time.Second)
	if d := Next(o); d.Outcome != Waiting || d.Write != nil || d.After <= 0 {
		t.Errorf("during the cool-down: %s", d)
	}
	if d := Next(with(o, later(time.Minute))); d.Outcome != Converged || d.Write.Status.HaltID != "" {
		t.Errorf("after the cool-down: %s", d)
	}
}

// A pod that crash-loops on the new revision halts the rollout. Another template clears
// the halt, and the pod is replaced. It does not matter whether that template is new or
// the old one again.
// Case SS-01 in test/checks/cases.
func TestABrokenPodIsReplacedOnceTheTemplateIsRepaired(t *testing.T) {
	o := newPodNotReady()
	o.Pods[2].Trouble, o.Pods[2].Detail = snapshot.CrashLoop, "exit code 2"
	halt := Next(o)
	if halt.Outcome != Halted || halt.Reason != rollout.ReasonPodBroken || !strings.Contains(halt.Message, "etcd-2") || o.Set.Unlocked() {
		t.Fatalf("while it is broken: %s, partition %d", halt, o.Set.Partition)
	}
	for _, repaired := range []string{oldRev, "etcd-c"} {
		d := Next(with(o, written(halt), newTemplate(repaired)))
		if d.Step != rollout.StepRecover || d.Effect.Kind != DeletePod || d.Effect.PodUID != "new-2" || d.Write.Partition != 2 {
			t.Errorf("repaired as %s: %s", repaired, d)
		}
	}
}

// With one replica there is no quorum without the broken pod, so etcdroll does not delete
// the pod. The message has the command for the user, unless the delete would not help.
// Case SS-01 in test/checks/cases.
func TestTheMessageHasTheDeleteCommandForASingleBrokenPod(t *testing.T) {
	const command = "kubectl -n db delete pod etcd-0"
	decide := func(strategy snapshot.Strategy, podRevision, currentRevision string) Decision { // the only pod crash-loops
		o := with(outdated(1), down(0))
		o.Limits.AllowDowntime = true
		o.Record = rollout.Record{UID: o.Set.UID, Target: newRev, Cluster: 7} // the cluster has worked before
		o.Set.Strategy, o.Set.CurrentRevision = strategy, currentRevision
		o.Pods[0].Revision, o.Pods[0].Trouble = podRevision, snapshot.CrashLoop
		return Next(o)
	}
	for newPod, d := range map[string]Decision{
		"gets the old revision":               decide(snapshot.RollingUpdate, "etcd-broken", oldRev),
		"gets the new revision":               decide(snapshot.RollingUpdate, "etcd-broken", newRev),
		"gets the new revision with OnDelete": decide(snapshot.OnDelete, oldRev, oldRev),
	} {
		if d.Outcome != Blocked || d.Reason != rollout.ReasonNoQuorum || !strings.Contains(d.Message, command) {
			t.Errorf("after a delete, the new pod %s: %s", newPod, d)
		}
	}
	if d := decide(snapshot.RollingUpdate, oldRev, oldRev); d.Outcome != Blocked || !strings.HasSuffix(d.Message, promoteCommand+" && "+command) {
		t.Errorf("after a delete alone, the new pod would get the same broken revision: %s", d)
	}
}

// Pod 4 was replaced and is then evicted while the StatefulSet is locked. Kubernetes
// creates it on the old revision, so it must be replaced again.
// Case SS-06 in test/checks/cases.
func TestAnUpdatedPodThatIsCreatedOnTheOldRevisionIsReplacedAgain(t *testing.T) {
	o := outdated(5)
	for i := 4; i > 2; i-- {
		d := Next(o)
		if d.Step != rollout.StepReplace || d.Pod != i {
			t.Fatalf("pod %d is next: %s", i, d)
		}
		o = with(o, written(d), updated(i))
		o = afterStep(o) // locks the StatefulSet
	}
	o.Pods[4].Revision, o.Pods[4].UID = oldRev, "evicted-4"
	d := Next(o)
	if d.Step != rollout.StepReplace || d.Pod != 4 || d.Write.Partition != 4 || d.Write.Record.Attempts[4] != 2 {
		t.Errorf("pod 4 runs the old revision again: %s", d)
	}
}

// Kubernetes cannot create the pod at all, for example because of a quota.
func TestAPodThatCannotBeCreatedHaltsWithTheReasonOfKubernetes(t *testing.T) {
	for which, o := range map[string]Observed{
		"replaced by etcdroll":                            afterStep(outdated(3), missing(2)),
		"missing when etcdroll found a lowered partition": afterStep(with(outdated(3), missing(2), partitionSet(2))),
	} {
		d := Next(overdue(o))
		if d.Outcome != Halted || d.Reason != rollout.ReasonPodNotRecreated || !golden.Matches(t, which, d.Message) {
			t.Errorf("%s: %s", which, d)
		}
	}
}
