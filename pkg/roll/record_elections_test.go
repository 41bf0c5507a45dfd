package roll

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// movingToMember2 is a rollout that has just asked member 0 to hand over to member 2.
func movingToMember2() Observed { return afterStep(with(outdated(3), updated(1, 2))) }

// Each case shows no result before the step of the move ends. Then all members name member 2.
func TestALateMoveIsNoUnplannedElection(t *testing.T) {
	for name, meanwhile := range map[string]func(*Observed){
		"a follower has not found the new leader": func(o *Observed) { elected(2)(o); o.Members[1].Leader = 0 },
		"a follower is still in the old term":     func(o *Observed) { elected(2)(o); o.Members[1].Term-- },
		"the new leader is frozen":                silent(2),
	} {
		t.Run(name, func(t *testing.T) {
			o := afterStep(with(movingToMember2(), later(pastCallWindow), meanwhile))
			if o.Record.Step != nil || o.Status.Phase != rollout.PhaseBlocked {
				t.Fatalf("step %+v, status %+v", o.Record.Step, o.Status)
			}
			o.Members = with(outdated(3), elected(2)).Members
			d := Next(o)
			if r := d.Write.Record; d.Step != rollout.StepReplace || r.LeaderMoves != 1 || r.UnplannedElections != 0 || len(r.MoveTries) != 0 {
				t.Errorf("%s; record %+v", d, r)
			}
		})
	}
}

func TestAnElectionAfterAMoveWithoutResultIsUnplanned(t *testing.T) {
	frozen := afterStep(with(movingToMember2(), later(pastCallWindow), silent(2)))
	frozen.Members = outdated(3).Members
	refused := with(frozen, outOfSpace) // the alarm prevents another move
	for name, o := range map[string]Observed{
		"another member wins":                  with(frozen, elected(1)),
		"the move has certainly failed before": afterStep(refused, elected(2)),
	} {
		if r := Next(o).Write.Record; r.LeaderMoves != 0 || r.UnplannedElections != 1 || r.UnconfirmedMove != nil {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestTheRestartOfAnOnlyMemberIsNoUnplannedElection(t *testing.T) {
	allowDowntime := func(o *Observed) { o.Limits.AllowDowntime = true }
	restarted := afterStep(with(outdated(1), allowDowntime), updated(0), elected(0))
	if r := afterStep(restarted).Record; r.UnplannedElections != 0 || !r.UnplannedAt.IsZero() || r.Term != restarted.Members[0].Term {
		t.Errorf("alone: %+v", r)
	}
	restarted.Members[0].Peers = outdated(3).Members[0].Peers
	if r := afterStep(restarted).Record; r.UnplannedElections != 1 {
		t.Errorf("with members outside the StatefulSet: %+v", r)
	}
}

// notProbed is how etcdroll sees a halted or paused rollout.
func notProbed(o *Observed) { o.Probed, o.Members = false, nil }

// resumedAfter halts or pauses a rollout, and lets it go on after this time. Member 1 has been elected meanwhile.
func resumedAfter(stop time.Duration) map[string]Observed {
	answer := func(o *Observed) {
		o.Probed, o.Members = true, with(outdated(3), elected(1)).Members
		o.Pods[2] = pod(2, newRev)
	}
	halted := afterStep(newPodNotReady(), notProbed, later(stop))
	paused := afterStep(with(onePodReplaced(), notProbed, func(o *Observed) { o.Paused = true }), later(stop))
	paused.Paused = false
	return map[string]Observed{
		"a resume":           afterStep(with(halted, func(o *Observed) { o.ResumeToken = o.Status.HaltID }), answer),
		"a new template":     with(halted, newTemplate("etcd-fixed"), answer),
		"the end of a pause": with(paused, answer),
	}
}

func TestAnElectionDuringAStopIsNotReportedAsNew(t *testing.T) {
	for name, o := range resumedAfter(time.Hour) {
		if d := Next(o); d.Disruption() == InterruptsNothing || d.Write.Record.UnplannedElections != 1 {
			t.Errorf("%s after an hour: %s", name, d)
		}
		o.Pods[1].Started = o.Now.Add(-40 * time.Second) // it cannot have won before it started
		if d := Next(o); !golden.Matches(t, name+" with a new pod", d.Message) {
			t.Errorf("%s with a new leader's pod: %s", name, d)
		}
	}
	for name, o := range resumedAfter(20 * time.Second) {
		if d := Next(o); d.Outcome != Blocked || !golden.Matches(t, name+" after 20 s", d.Message) {
			t.Errorf("%s after 20 s: %s", name, d)
		}
	}
}

// The cool-down needs no write of its own, so only the note shows that etcdroll watches again.
func TestAnElectionAfterAResumeIsNew(t *testing.T) {
	o := resumedAfter(time.Hour)["a resume"]
	o.Members, o.Pods[2].ReadyChanged = outdated(3).Members, o.Now
	if d := Next(afterStep(o, later(pastCooldown), elected(0))); d.Outcome != Blocked || !golden.Matches(t, "during a rollout", d.Message) {
		t.Errorf("%s", d)
	}
}

// The phase stays Paused until the next step, and there is none while no pod is outdated.
func TestTheEndOfAPauseCausesNoEndlessWrites(t *testing.T) {
	o := outdated(3)
	for i := range o.Pods {
		o.Pods[i].Revision = o.Set.UpdateRevision
	}
	o.Members[1].Read = snapshot.No
	o.Status = rollout.Status{Phase: rollout.PhasePaused, Reason: rollout.ReasonPaused}
	o.Record = rollout.Record{UID: o.Set.UID, Seq: 4, Target: o.Set.UpdateRevision, Term: o.AgreedTerm(), UnwatchedSince: o.Now.Add(-time.Minute)}
	if d := Next(afterStep(o)); d.Reason != rollout.ReasonForming || d.Write != nil {
		t.Errorf("%s, with the write %+v", d, d.Write)
	}
}
