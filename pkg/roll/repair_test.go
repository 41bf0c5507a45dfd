package roll

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func crashing(indexes ...int) func(*Observed) {
	return func(o *Observed) {
		for _, i := range indexes {
			down(i)(o)
			o.Pods[i].Trouble = snapshot.CrashLoop
		}
	}
}

func maySetRevision(o *Observed) { o.MaySetRevision = snapshot.Yes }

// recovered makes the pod Ready, and lets its member answer like the leader.
func recovered(i int) func(*Observed) {
	return func(o *Observed) {
		leader := o.Member(o.LeaderIndex())
		o.Pods[i].Ready, o.Pods[i].Trouble, o.Pods[i].ReadyChanged = true, snapshot.NoTrouble, o.Now
		o.Members[i] = member(i, len(o.Pods))
		o.Members[i].Leader, o.Members[i].Term = leader.ID, leader.Term
	}
}

// beingRepaired has a new pod 0 that is still starting. Member 2 leads.
func beingRepaired() Observed {
	promoted := afterStep(with(outdated(3), ledBy(2), crashing(0), maySetRevision))
	return afterStep(promoted, updated(0), func(o *Observed) { o.Pods[0].Trouble = snapshot.NoTrouble })
}

// Case SS-32 in test/checks/cases.
func TestABrokenMemberGetsTheNewTemplateFirstWithoutAnUnlock(t *testing.T) {
	for _, policy := range []snapshot.Management{snapshot.OrderedReady, snapshot.Parallel} {
		for broken := range 3 {
			o := with(outdated(3), ledBy((broken+1)%3), crashing(broken), maySetRevision)
			o.Set.Management = policy
			first := Next(o)
			if first.Write == nil || first.Write.CurrentRevision != newRev || first.Write.SetPartition || first.Effect.Kind != NoEffect {
				t.Fatalf("pod %d: %s", broken, first)
			}
			if d := Next(with(o, written(first))); d.Effect.Kind != DeletePod || d.Effect.Index != broken || d.Write.SetPartition {
				t.Errorf("pod %d, then: %s", broken, d)
			}
			if order := Predict(o).Order; order[0] != broken {
				t.Errorf("pod %d: the forecast is %v", broken, order)
			}
		}
	}
}

func TestNoRepairBeginsUnlessItIsSafe(t *testing.T) {
	for name, change := range map[string]func(*Observed){
		"another member is behind": func(o *Observed) { o.Members[1].Last.Applied -= 5 },
		"paused":                   func(o *Observed) { o.Paused = true },
		"the node is silent":       func(o *Observed) { o.Pods[0].NodeSilent = true },
		"the template moves the data": func(o *Observed) {
			o.Successors = []snapshot.Successor{{Conflicts: []snapshot.Conflict{{Code: snapshot.CodeDataMoves}}}}
		},
		"the pod is missing, and the template would move the data of the others": func(o *Observed) {
			missing(0)(o)
			o.Successors = []snapshot.Successor{{}, {Conflicts: []snapshot.Conflict{{Code: snapshot.CodeDataMoves}}}}
		},
	} {
		d := Next(with(outdated(3), ledBy(2), crashing(0), maySetRevision, change))
		if d.Write.CurrentRevision != "" || d.Disruption() > InterruptsNothing || strings.Contains(d.Message, "kubectl -n db") {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestWithoutTheRightARepairIsAPrintedCommand(t *testing.T) {
	o := with(outdated(3), ledBy(2), crashing(0))
	if d := Next(o); d.Reason != rollout.ReasonOtherPodBroken || !strings.HasSuffix(d.Message, promoteCommand+" && kubectl -n db delete pod etcd-0") {
		t.Errorf("got %s", d)
	}
	if d := Next(with(o, newRevisionIsCurrent, func(o *Observed) { o.MayDelete = snapshot.No })); d.Outcome != Blocked {
		t.Errorf("between the two halves of the command: %s", d)
	}
	if d := Next(afterStep(o, func(o *Observed) { o.Set.Strategy, o.MayDelete = snapshot.OnDelete, snapshot.No })); d.Outcome != Blocked {
		t.Errorf("while a person uses OnDelete instead: %s", d)
	}
	if d := Next(with(o, newTemplate(`x"}}'; rm -rf / #`))); d.Outcome != Blocked || strings.Contains(d.Message, "rm -rf") {
		t.Errorf("with a revision that a shell would interpret: %s", d)
	}
}

func TestTwoBrokenMembersOfFiveAreRepairedFromTheLowest(t *testing.T) {
	o := afterStep(with(outdated(5), crashing(1, 3), maySetRevision))
	if d := Next(o); d.Effect.Kind != DeletePod || d.Pod != 1 || !slices.Equal(d.Unready, []int{3}) {
		t.Fatalf("first: %s", d)
	}
	if d := Next(afterStep(o, updated(1), recovered(1), later(pastCooldown))); d.Effect.Kind != DeletePod || d.Pod != 3 {
		t.Errorf("second: %s", d)
	}
}

// The manifest has raised the partition together with the replicas, so the first new pod got the old template.
// Case SS-33 in test/checks/cases.
func TestANewOrdinalThatCannotStartOnTheOldTemplateIsRepaired(t *testing.T) {
	o := with(outdated(5), crashing(3), missing(4), maySetRevision)
	for i := range 3 {
		o.Members[i].Peers[3].Name, o.Members[i].Peers[4].Name = "", ""
	}
	if d := Next(afterStep(o)); d.Effect.Kind != DeletePod || d.Pod != 3 {
		t.Errorf("got %s", d)
	}
}

func TestWithoutAQuorumAPersonDeletesThePod(t *testing.T) {
	o := with(outdated(3), crashing(0, 1), maySetRevision)
	o.Members[2].Leader, o.Members[2].Read, o.Commit = 0, snapshot.No, 0
	o = afterStep(o)
	if d := Next(o); o.Set.CurrentRevision != newRev || d.Reason != rollout.ReasonNoQuorum || !strings.HasSuffix(d.Message, "run: kubectl -n db delete pod etcd-0") {
		t.Errorf("current revision %s: %s", o.Set.CurrentRevision, d)
	}
}

// Case SS-32 in test/checks/cases.
func TestANewTemplateThatFailsTooIsNotLeftForTheOtherMembers(t *testing.T) {
	starting := afterStep(beingRepaired())
	halted := afterStep(with(starting, crashing(0), later(pastReadyTimeout)))
	recoveredAlone := afterStep(afterStep(with(halted, recovered(0), later(time.Hour))))
	resumed := afterStep(with(recoveredAlone, func(o *Observed) { o.ResumeToken = o.Status.HaltID }))
	for name, c := range map[string]struct {
		o    Observed
		want string
	}{
		"while the new pod starts":         {starting, oldRev},
		"while it is deleted again":        {afterStep(with(starting, terminating(0))), newRev},
		"while it cools down":              {afterStep(with(starting, recovered(0))), oldRev},
		"after the cool-down":              {afterStep(with(starting, recovered(0), later(pastCooldown))), newRev},
		"in the halt":                      {afterStep(halted), oldRev},
		"after a revert":                   {afterStep(afterStep(with(beingRepaired(), crashing(0), newTemplate(oldRev)))), oldRev},
		"in the halt, with a healthy pod":  {recoveredAlone, oldRev},
		"after a resume, with healthy pod": {afterStep(resumed), newRev},
	} {
		if got := c.o.Set.CurrentRevision; got != c.want {
			t.Errorf("%s, the current revision is %s", name, got)
		}
	}
	if !recoveredAlone.Halted() || recoveredAlone.Status.HaltID != halted.Status.HaltID {
		t.Errorf("status %+v", recoveredAlone.Status)
	}
}

func TestAFightOverTheCurrentRevisionEndsWithACommand(t *testing.T) {
	o := with(outdated(3), ledBy(2), crashing(0), maySetRevision)
	for range 5 {
		o = afterStep(o, later(6*time.Second), func(o *Observed) { o.Set.CurrentRevision = oldRev })
	}
	if d := Next(o); d.Reason != rollout.ReasonOtherPodBroken || !strings.Contains(d.Message, "has not lasted") {
		t.Errorf("got %s", d)
	}
}

// Nothing could take the template back, because that needs a member that is seen to work.
func TestABlindFunctionMakesNoUntriedTemplateCurrent(t *testing.T) {
	o, _ := watched(with(outdated(3), maySetRevision, rehearse, crashing(1), blind), 2*time.Minute)
	if _, d, waited := drained(o, 1, time.Minute); d.Step != rollout.StepEvict {
		t.Errorf("the pod that crashes stays on its node; after %s: %s", waited, d.Message)
	}
	recovers := func(o *Observed) { o.Pods[1] = pod(1, oldRev) }
	if o, _ = watched(with(o, recovers, blind), 10*time.Minute); o.RecreatesWithNewTemplate() {
		t.Errorf("all pods are Ready again, and the next that is lost gets a template without a rehearsal: %s", o.Status.Message)
	}
}

func TestMembersThatRefuseTheCredentialsHaveNotLostTheirQuorum(t *testing.T) {
	o, _ := watched(with(outdated(3), maySetRevision, rehearse, crashing(1), cutOffFromAll(snapshot.Unauthenticated)), 2*time.Minute)
	if o.RecreatesWithNewTemplate() {
		t.Error(o.Status.Message)
	}
}

func TestTheFactsSayWhetherAFailedPodWasDownOnTheOldTemplateToo(t *testing.T) {
	failsAgain := func(o Observed) Observed {
		return afterStep(afterStep(with(afterStep(o), crashing(0), later(pastReadyTimeout))))
	}
	afterABadTemplate := func(o *Observed) {
		o.Record.History = []rollout.Summary{{Superseded: true, Pods: map[int]rollout.PodRecord{0: {}}}, {Superseded: true}}
	}
	for name, c := range map[string]struct {
		o    Observed
		pod  string
		want bool
	}{
		"a repair":                   {failsAgain(beingRepaired()), "etcd-0", true},
		"a repair of a bad template": {with(failsAgain(beingRepaired()), afterABadTemplate), "etcd-0", false},
		"an ordinary step":           {afterStep(with(onePodReplaced(), crashing(2), later(pastReadyTimeout))), "etcd-2", false},
	} {
		if got := c.o.DeletionFacts().Pod(c.pod).WasDown; got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
