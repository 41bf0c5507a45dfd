package roll

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// underLoad reads no two members at the same index. Member 1 lacks so many writes, and 50 are made during the probe.
func underLoad(lost int64) func(*Observed) {
	return func(o *Observed) {
		for i := range o.Members {
			m, late := &o.Members[i], int64(i)
			m.First = snapshot.Sample{Applied: uint64(1000 + late), Revision: 900 + late}
			m.Last = snapshot.Sample{Applied: uint64(1050 + late), Revision: 950 + late}
		}
		o.Members[1].First.Revision -= lost
		o.Members[1].Last.Revision -= lost
	}
}

func atRest(o *Observed) {
	for i := range o.Members {
		o.Members[i].First = snapshot.Sample{Applied: 2000, Revision: 1900}
		o.Members[i].Last = o.Members[i].First
	}
}

// remembersAMismatch has seen twice that member 1 lacks writes. The present probe cannot compare the members.
func remembersAMismatch() Observed {
	return afterStep(afterStep(with(outdated(3), underLoad(200))), underLoad(20), later(time.Hour))
}

// Case ET-16 in test/checks/cases.
func TestLostWritesShowUnderLoad(t *testing.T) {
	if d := Next(with(outdated(3), underLoad(200))); d.Outcome != Blocked || d.Verdict.Get(guard.RevisionsConsistent).Passed {
		t.Errorf("with lost writes: %s", d)
	}
	if d := Next(with(outdated(3), underLoad(0))); d.Step != rollout.StepReplace {
		t.Errorf("a busy cluster does not roll: %s", d)
	}
}

// Case ET-16 in test/checks/cases.
func TestAConfirmedDifferenceOutlastsProbesThatCannotCompare(t *testing.T) {
	for name, change := range map[string]func(*Observed){
		"nothing":           later(time.Hour),
		"a new template":    newTemplate("etcd-newer"),
		"another request":   func(o *Observed) { o.ResumeToken = "mismatch-99" },
		"one equal reading": func(o *Observed) { o.Members[1].Last = o.Members[0].Last },
		"a restart": func(o *Observed) {
			*o = afterStep(with(*o, down(1)), func(o *Observed) { o.Members[1], o.Pods[1] = member(1, 3), pod(1, oldRev) }, underLoad(20))
		},
		"a resumed halt": func(o *Observed) {
			o.Status = rollout.Status{Phase: rollout.PhaseHalted, Reason: rollout.ReasonNotHealthy, HaltedRevision: newRev, HaltID: "halt"}
			o.ResumeToken = "halt"
		},
	} {
		if d := Next(afterStep(with(remembersAMismatch(), change))); d.Outcome != Blocked || d.Reason != rollout.ReasonDataMismatch {
			t.Errorf("after %s: %s", name, d)
		}
	}
}

func TestARememberedDifferenceHasAWayOut(t *testing.T) {
	for name, change := range map[string]func(*Observed){
		"the members agree": atRest,
		"a resume":          func(o *Observed) { o.ResumeToken = o.MismatchToken() },
		"a replacement": func(o *Observed) {
			o.Members[1].ID = 77
			for i := range o.Members {
				o.Members[i].Peers = []snapshot.Peer{{ID: 100, Name: "etcd-0"}, {ID: 77, Name: "etcd-1"}, {ID: 102, Name: "etcd-2"}}
			}
		},
		"a restore": func(o *Observed) {
			o.Commit = 10
			for i := range o.Members {
				o.Members[i].First.Applied -= 990
				o.Members[i].Last.Applied -= 990
			}
		},
	} {
		o := with(remembersAMismatch(), change)
		if d, after := Next(o), afterStep(o); d.Step != rollout.StepReplace || after.Record.Mismatch.Confirmed || after.ResumeToken != "" {
			t.Errorf("after %s: %s; %+v, request %q", name, d, after.Record.Mismatch, after.ResumeToken)
		}
	}
}

func TestAResumeDoesNotPassADifferenceThatStillShows(t *testing.T) {
	o := with(remembersAMismatch(), underLoad(200))
	o.ResumeToken = o.MismatchToken()
	if d := Next(afterStep(o)); d.Reason != rollout.ReasonDataMismatch {
		t.Error(d)
	}
}

// Case ET-16 in test/checks/cases.
func TestOneProbeOnlyRaisesASuspicion(t *testing.T) {
	once := afterStep(with(outdated(3), underLoad(200)), underLoad(0), later(2*time.Second))
	if d := Next(once); d.Outcome != Blocked || d.Reason == rollout.ReasonDataMismatch {
		t.Errorf("right after it: %s", d)
	}
	if d := Next(afterStep(once, later(time.Minute))); d.Step != rollout.StepReplace {
		t.Errorf("a minute later: %s", d)
	}
}

func evictionOf(i int) func(*Observed) {
	return func(o *Observed) { o.Intent = Intent{Kind: Evict, PodUID: o.Pods[i].UID, Request: "request"} }
}

// Case ET-16 in test/checks/cases.
func TestTheMemoryOfADifferenceHoldsNoDrain(t *testing.T) {
	if d := Next(with(remembersAMismatch(), evictionOf(2))); d.Step != rollout.StepEvict || !d.Write.Record.Mismatch.Confirmed {
		t.Errorf("with the memory alone: %s", d)
	}
	if d := Next(with(remembersAMismatch(), evictionOf(0))); d.Effect.Kind != MoveLeader {
		t.Errorf("for the leader: %s", d)
	}
	inStep := afterStep(afterStep(with(onePodReplaced(), underLoad(200))), underLoad(20), later(time.Hour))
	if d := Next(with(inStep, evictionOf(1))); d.Step != rollout.StepEvict || !d.Write.Record.Mismatch.Confirmed {
		t.Errorf("at the end of a step: %s", d)
	}
	seen := with(converged(3), underLoad(200), evictionOf(2))
	if d := Next(seen); d.Outcome != Blocked || d.Reason == rollout.ReasonDataMismatch {
		t.Errorf("after one probe: %s", d)
	}
	if o := afterStep(afterStep(seen)); !o.Record.Mismatch.Confirmed || !o.Converged() {
		t.Errorf("after two refusals: %+v, %+v", o.Record.Mismatch, o.Status)
	}
}

// With a cool-down above the health timeout, the step is still running when a suspicion outlasts the time to halt.
func TestOnlyAConfirmedDifferenceHaltsAStep(t *testing.T) {
	o := with(onePodReplaced(), func(o *Observed) { o.Limits.Cooldown = 2 * time.Minute }, later(70*time.Second))
	o = afterStep(with(o, underLoad(200)))
	once, _ := watched(with(o, underLoad(0)), 25*time.Second)
	if once.Halted() || once.Record.Step == nil {
		t.Errorf("after one reading: %+v", once.Status)
	}
	if twice, _ := watched(afterStep(o, underLoad(0)), 25*time.Second); !twice.Halted() || twice.Record.PassingHalt {
		t.Errorf("after two readings: %+v", twice.Status)
	}
}

// Case ET-16 in test/checks/cases.
func TestAConfirmedDifferenceOutlastsTheAnnotations(t *testing.T) {
	blocked := afterStep(remembersAMismatch())
	idle := afterStep(afterStep(with(converged(3), underLoad(200), evictionOf(2))), underLoad(20))
	for name, o := range map[string]Observed{
		"replaced":                   with(blocked, replacedByATool),
		"with a new template":        with(blocked, replacedByATool, newTemplate("etcd-3")),
		"without the lock":           with(blocked, replacedByATool, partitionSet(0)),
		"twice":                      afterStep(with(blocked, replacedByATool), replacedByATool),
		"restored":                   with(blocked, restoredFromABackup),
		"idle, and with a new image": with(idle, replacedByATool, newTemplate("etcd-3")),
	} {
		o = afterStep(o, func(o *Observed) { o.Intent = Intent{} })
		if o = afterStep(o); o.Status.Reason != rollout.ReasonDataMismatch || !o.Set.StatusCurrent() || o.Set.Unlocked() {
			t.Errorf("%s: %+v", name, o.Status)
		}
		o.ResumeToken = o.MismatchToken()
		if d := Next(o); d.Step != rollout.StepReplace {
			t.Errorf("%s, after a resume: %s", name, d)
		}
	}
}
