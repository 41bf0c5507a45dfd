package roll

import (
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// haltedOnSaturday is a rollout whose first new pod never became Ready. It has halted.
func haltedOnSaturday() Observed {
	return afterStep(newPodNotReady())
}

// On Monday a person resumes the halted rollout, and it finishes.
func TestTheHistoryShowsWhyAndHowLongARolloutWasHalted(t *testing.T) {
	o := haltedOnSaturday()
	haltedAt, why := o.Now, o.Status.Message
	o = with(o, later(48*time.Hour))
	o.ResumeToken = o.Status.HaltID
	o = afterStep(o)
	resumedAt := o.Now
	// The test leaves out the replacement of the other two pods. So the history has only etcd-2.
	o = with(o, later(time.Hour), updated(0, 1), newRevisionIsCurrent)
	o.Pods[2], o.Members[2] = pod(2, newRev), member(2, 3)
	finished := Next(o)
	if finished.Outcome != Converged {
		t.Fatalf("setup: %s", finished)
	}
	r := finished.Write.Record
	want := []rollout.Stop{{Phase: rollout.PhaseHalted, Reason: rollout.ReasonNotReady, Message: why, From: haltedAt, Until: resumedAt}}
	if len(r.History) != 1 || !slices.Equal(r.History[0].Stops, want) {
		t.Fatalf("history %+v, want one rollout with the stops %+v", r.History, want)
	}
	if last := r.Last(); !last.Started.Equal(noon) || !last.Ended.Equal(o.Now) || last.Steps != r.Seq || len(last.Pods) != 1 {
		t.Errorf("started %s, ended %s, steps %d, pods %v", last.Started, last.Ended, last.Steps, last.Pods)
	}
	if len(r.Stops) > 0 {
		t.Error("the next rollout would begin with the stops of this one")
	}
}

// The template is corrected after the halt. This ends the first rollout without success.
func TestTheHistoryKeepsAHaltedRolloutThatANewTemplateHasReplaced(t *testing.T) {
	o := with(haltedOnSaturday(), later(time.Hour), newTemplate("etcd-newer"))
	d := Next(o)
	if d.Write == nil || len(d.Write.Record.History) != 1 {
		t.Fatalf("%s: %+v", d, d.Write)
	}
	r := d.Write.Record.History[0]
	if r.Target != newRev || !r.Superseded || !r.Ended.Equal(o.Now) || len(r.Pods) != 1 || r.Stops[0].Reason != rollout.ReasonNotReady {
		t.Errorf("got %+v", r)
	}
}

// A tool changes the template every minute for a whole weekend, and etcdroll halts each
// time. The rollout before the weekend must stay in the history.
func TestATemplateThatKeepsChangingFillsOneEntryOfTheHistory(t *testing.T) {
	o := converged(3)
	// The template has already changed so often that the next change halts the rollout.
	o.Record.Done, o.Record.RecentRevisions = false, slices.Repeat([]rollout.SeenRevision{{Target: "etcd-x", At: noon}}, o.Limits.RevisionsPerHour)
	for i := range 100 {
		o = with(o, later(time.Minute), newTemplate("etcd-"+strconv.Itoa(i)))
		d := Next(o)
		if d.Reason != rollout.ReasonRevisionFlapping {
			t.Fatalf("setup: %s", d)
		}
		o = with(o, written(d))
	}
	h := o.Record.History // does not have etcd-99, which is still rolled out
	if len(h) != 2 || h[0].Target != newRev || h[1].Target != "etcd-98" || h[1].Stops[0].Reason != rollout.ReasonRevisionFlapping {
		t.Errorf("%d rollouts in the history: %+v", len(h), h)
	}
}

// A tool deletes the annotation with the record. The history is in another annotation.
func TestTheHistoryOutlivesTheRecord(t *testing.T) {
	o := converged(3)
	o.Record = rollout.Record{History: o.Record.History}
	if d := Next(o); d.Write == nil || len(d.Write.Record.History) == 0 {
		t.Errorf("%s: the history is gone", d)
	}
}

// The trigger has no history, and people may change the annotation.
func TestNoDecisionDependsOnTheHistory(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := anyObservation(t)
		o.Record.History = nil
		without := Next(o)
		o.Record.History = []rollout.Summary{{Target: newRev}, {Superseded: true}}
		with := Next(o)
		for _, d := range []Decision{with, without} {
			if d.Write != nil {
				d.Write.Record.History = nil
			}
		}
		if !reflect.DeepEqual(with, without) {
			t.Fatalf("with a history: %s; without: %s", with, without)
		}
	})
}

// DeleteNeeded can both halt and block a rollout. Only a repetition of the same stop may replace an entry.
func TestABlockDoesNotReplaceAHaltInTheHistory(t *testing.T) {
	var r rollout.Record
	for _, phase := range []rollout.Phase{rollout.PhaseHalted, rollout.PhaseBlocked, rollout.PhaseBlocked} {
		r.AddToHistory(rollout.Summary{Superseded: true, Stops: []rollout.Stop{{Phase: phase, Reason: rollout.ReasonDeleteNeeded}}})
	}
	if len(r.History) != 2 || r.History[0].Stops[0].Phase != rollout.PhaseHalted {
		t.Errorf("%+v", r.History)
	}
}

func TestTheHistoryHasTheTimeOfAnElectionAndEachReplacedMemberOnce(t *testing.T) {
	o := afterStep(with(onePodReplaced(), later(time.Second), elected(1)))
	replaced := rollout.ReplacedMember{Index: 1, At: noon, Member: 999}
	r := afterStep(with(o, later(time.Hour), updated(0, 1), newRevisionIsCurrent)).Record
	r = WithReplacedMember(WithReplacedMember(r, replaced), replaced)
	if last := r.Last(); !slices.Equal(last.Elections, []rollout.Election{{At: o.Now, From: -1, To: 1}}) || len(last.Replaced) != 1 || r.Members[1] != 999 {
		t.Errorf("members %v, summary %+v", r.Members, last)
	}
}

func TestAStopNeverEndsBeforeItHasBegun(t *testing.T) {
	second := time.Date(2026, 11, 30, 12, 0, 5, 0, time.UTC)
	var r rollout.Record
	noteStop(&r, second.Add(300*time.Millisecond), rollout.Status{Phase: rollout.PhasePaused, Reason: rollout.ReasonPaused})
	noteStop(&r, second.Add(100*time.Millisecond), rollout.Status{Phase: rollout.PhaseRolling})
	if stop := r.Stops[0]; stop.Until.Before(stop.From) {
		t.Errorf("%+v", stop)
	}
}

// The rehearsal finds no node, and a person reverts the template before it has given up.
func TestTheHistoryKeepsARolloutThatWasGivenUpDuringItsRehearsal(t *testing.T) {
	o := with(jobSeen(with(outdated(3), rehearse)), later(time.Minute), newTemplate(oldRev))
	if h := afterStep(o).Record.History; len(h) == 0 || h[0].Target != newRev || !h[0].Superseded {
		t.Errorf("%+v", h)
	}
}
