package roll

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// restart asks for the eviction of pod i as the command restart does.
func restart(i int) func(*Observed) {
	return func(o *Observed) {
		evict(i)(o)
		o.Intent.CanWait = true
	}
}

func listsAlso(peer snapshot.Peer) func(*Observed) {
	return func(o *Observed) {
		for i := range o.Members {
			o.Members[i].Peers = append(slices.Clone(o.Members[i].Peers), peer)
		}
	}
}

func becomesLearner(learner int) func(*Observed) {
	return func(o *Observed) {
		o.Members[learner].Learner = true
		for i := range o.Members {
			o.Members[i].Peers = slices.Clone(o.Members[i].Peers)
			o.Members[i].Peers[learner].Learner = true
		}
	}
}

func lostSettings(o *Observed) {
	o.Schedule, o.Limits, o.ConfigProblem = rollout.Schedule{}, snapshot.DefaultLimits(), &rollout.ConfigProblem{Reason: rollout.ReasonConfigInvalid, Message: "no YAML"}
}

// servesUnready is a pod whose member has served for an hour, while a sidecar or an alarm keeps it unready.
func servesUnready(indexes ...int) func(*Observed) {
	return func(o *Observed) {
		for _, i := range indexes {
			o.Pods[i].Ready, o.Pods[i].SidecarFails = false, true
		}
	}
}

// Case SS-52 in test/checks/cases.
func TestWhatCostsNeitherAVoteNorDataHoldsARestartAndNoDrain(t *testing.T) {
	inParallel := func(o *Observed) { o.Set.Management = snapshot.Parallel }
	cooledDown := with(onePodReplaced(), later(time.Minute))
	wrongName := func(o *Observed) { o.DNS.Names = []snapshot.Name{{Current: snapshot.No, Address: "10.0.0.9"}, {}, {}} }
	for name, o := range map[string]Observed{
		"a learner that has never started": with(converged(3), listsAlso(snapshot.Peer{ID: 9, Learner: true})),
		"a learner that runs elsewhere":    with(converged(3), listsAlso(snapshot.Peer{ID: 9, Name: "other", Learner: true})),
		"a full database":                  with(converged(3), databasesFull),
		"the alarm NOSPACE":                with(converged(3), databasesFull, outOfSpace),
		"NOSPACE fails each probe":         with(converged(3), databasesFull, outOfSpace, servesUnready(0, 1, 2), inParallel),
		"a sidecar of a higher pod":        with(converged(3), servesUnready(2)),
		"alarms that may not be read":      with(converged(3), func(o *Observed) { o.AlarmsRead = snapshot.No }),
		"a recent election":                with(cooledDown, elected(2)),
		"maxUnavailable 2":                 with(converged(3), func(o *Observed) { o.Set.MaxUnavailable = 2 }),
		"a short grace period":             with(converged(3), func(o *Observed) { o.Template.Grace = time.Second }),
		"a name that stays wrong":          with(converged(3), wrongName),
		"a member that was replaced":       with(cooledDown, func(o *Observed) { o.Record.Members = map[int]snapshot.ID{0: 9, 1: 101, 2: 102} }),
		"a step that an alarm keeps open":  with(cooledDown, outOfSpace),
	} {
		if d := Next(with(o, evict(1))); d.Step != rollout.StepEvict {
			t.Errorf("%s, a drain: %s", name, d)
		}
		if d := Next(with(o, restart(1))); d.Disruption() != InterruptsNothing {
			t.Errorf("%s, a restart: %s", name, d)
		}
	}
}

// Case SS-52 in test/checks/cases.
func TestEvidenceAboutTheQuorumOrTheDataHoldsADrain(t *testing.T) {
	corrupt := func(o *Observed) {
		o.Alarms = append(o.Alarms, snapshot.Alarm{Member: 100, Kind: snapshot.AlarmCorrupt, Text: "CORRUPT"})
	}
	failedRehearsal := jobEnded(with(outdated(3), underOnDelete, rehearse), JobFailed)
	for name, c := range map[string]struct {
		o    Observed
		says string
	}{
		"a learner in place of a voter":    {with(converged(5), becomesLearner(4)), "4 voters"},
		"a voter that has never started":   {with(converged(3), listsAlso(snapshot.Peer{ID: 9})), "never started"},
		"CORRUPT beside NOSPACE":           {with(converged(3), outOfSpace, corrupt), "CORRUPT"},
		"the pod would not be created":     {with(converged(3), servesUnready(0)), "would not create it again while etcd-0"},
		"a budget beside an unready pod":   {with(converged(3), servesUnready(2), func(o *Observed) { o.Budget.Found, o.Budget.Name = true, "strict" }), "strict allows 0"},
		"it would get a refused template":  {with(outdated(3), underOnDelete, func(o *Observed) { o.Template.Grace = time.Second }), "terminationGracePeriodSeconds 1"},
		"it would get a failed template":   {failedRehearsal, "failed its rehearsal"},
		"the same, with the settings lost": {with(failedRehearsal, lostSettings), "failed its rehearsal"},
	} {
		if _, d, waited := drained(c.o, 1, time.Minute); waited < time.Hour || !strings.Contains(d.Message, c.says) {
			t.Errorf("%s: after %s: %s", name, waited, d)
		}
	}
}

// The pod has long waited for a node, so it has long been unready. But etcd has only just started in it.
func TestADrainWaitsForTheFirstProbeOfAnotherPod(t *testing.T) {
	o := with(converged(3), func(o *Observed) { o.Pods[2].Ready, o.Pods[2].Started, o.Limits.Cooldown = false, o.Now, 0 })
	if _, d, waited := drained(o, 1, 5*time.Second); d.Step != rollout.StepEvict || waited != time.Minute {
		t.Errorf("after %s: %s", waited, d)
	}
}

// Case SS-52 in test/checks/cases.
func TestUnusableSettingsEndNoHoldOfTheLastMember(t *testing.T) {
	held := func(hold rollout.LastMemberHold) Observed {
		return afterStep(with(outdated(3), updated(1, 2), underOnDelete, ledBy(2), func(o *Observed) { o.Schedule.LastMember = hold }), lostSettings)
	}
	untilApproval := held(rollout.LastMemberHold{Approval: true})
	if _, d, waited := drained(untilApproval, 0, time.Minute); waited < time.Hour || d.Reason != rollout.ReasonLastMemberHeld {
		t.Errorf("after %s: %s", waited, d)
	}
	if _, d, waited := drained(afterStep(untilApproval), 0, time.Minute); waited < time.Hour {
		t.Errorf("once the status reports the settings, after %s: %s", waited, d)
	}
	if d := Next(with(untilApproval, evict(0), func(o *Observed) { o.LastMemberApproved = newRev })); d.Step != rollout.StepEvict {
		t.Errorf("after the approval: %s", d)
	}
	if _, d, waited := drained(held(rollout.LastMemberHold{After: 90 * time.Minute}), 0, time.Minute); waited != 30*time.Minute {
		t.Errorf("the others have run for an hour; after %s: %s", waited, d)
	}
}

// etcdroll's user of etcd may lack the permission to move the leadership, for example.
// Case SS-52 in test/checks/cases.
func TestALeaderMoveThatFailsHoldsADrainOnlyIfNobodyCouldLead(t *testing.T) {
	if _, d, waited := drained(converged(3), 0, 5*time.Second); d.Step != rollout.StepEvict || waited < 10*time.Second || waited > 30*time.Second {
		t.Errorf("after %s: %s", waited, d)
	}
	slow := converged(3)
	for range 2 {
		slow, _ = watched(afterStep(with(slow, evict(0)), ordinaryEvent), time.Minute)
	}
	if d := Next(with(slow, evict(0))); d.Step != rollout.StepEvict {
		t.Errorf("the third request of a tool that asks once a minute: %s", d)
	}
	halted, _ := watched(with(outdated(3), ledBy(2)), 10*time.Minute)
	if d := Next(with(halted, later(24*time.Hour), evict(2))); halted.Status.Reason != rollout.ReasonLeaderMoveFailed || d.Step != rollout.StepEvict {
		t.Errorf("a day after the halt %s: %s", halted.Status.Reason, d)
	}
	tried := afterStep(afterStep(with(converged(3), evict(0)), later(10*time.Second)), later(10*time.Second))
	apart := func(o *Observed) {
		o.Members[1].ActivePeers, o.Members[2].ActivePeers = []snapshot.ID{100}, []snapshot.ID{100}
	}
	if d := Next(with(tried, apart)); d.Disruption() != InterruptsNothing {
		t.Errorf("the followers are not connected: %s", d)
	}
	if d := Next(with(tried, restart(0))); d.Disruption() == InterruptsMember {
		t.Errorf("a restart: %s", d)
	}
}

// heldInFirstStep is a rollout whose first step has refused the eviction of these pods. etcd-2 has just become Ready, and leads.
func heldInFirstStep(t *testing.T, request func(int) func(*Observed), pods ...int) Observed {
	t.Helper()
	o := with(onePodReplaced(), ledBy(2))
	for _, i := range pods {
		if d := Next(with(o, request(i))); d.Outcome != Blocked {
			t.Fatalf("set-up: %s", d)
		}
		o = afterStep(with(o, request(i)), ordinaryEvent)
	}
	return o
}

// Case SS-52 in test/checks/cases.
func TestADrainThatAStepHasHeldGoesBeforeTheNextMember(t *testing.T) {
	// The tool was last refused just before the cool-down ended, and pauses for a minute.
	o, stepped := watched(heldInFirstStep(t, evict, 0), 100*time.Second)
	if d := Next(with(o, evict(0))); stepped || d.Step != rollout.StepEvict || o.Status.Phase != rollout.PhaseRolling {
		t.Fatalf("%+v: %s", o.Status, d)
	}
	o = afterStep(with(o, evict(0)), ordinaryEvent, later(10*time.Second), recreated(0, 0))
	if o, stepped = watched(o, time.Minute); !stepped {
		t.Errorf("after the drain: %+v", o.Status)
	}
}

func TestEachDrainThatAStepHasHeldGetsItsTime(t *testing.T) {
	o := afterStep(afterStep(with(outdated(5), ledBy(4), updated(4))), updated(3))
	o = afterStep(o, recreated(3, 0))
	o = afterStep(with(afterStep(with(o, evict(0))), evict(1)), ordinaryEvent)
	for i := range 2 {
		var stepped bool
		if o, stepped = watched(o, 100*time.Second); stepped {
			t.Fatalf("the rollout goes before the drain of etcd-%d", i)
		}
		o = afterStep(with(o, evict(i)), ordinaryEvent, later(10*time.Second), recreated(i, 0))
	}
}

func TestARolloutWaitsOnlyOnceForADrainThatDoesNotEvict(t *testing.T) {
	o := heldInFirstStep(t, evict, 0)
	for minute := 0; o.Record.Attempts[1] == 0; minute++ {
		if minute == 3 {
			t.Fatalf("%+v", o.Status)
		}
		o, _ = watched(afterStep(with(o, evict(0)), ordinaryEvent), time.Minute)
	}
	if o, stepped := watched(with(o, updated(1), recreated(1, 0)), time.Minute); !stepped {
		t.Errorf("the next step still waits for it: %+v", o.Status)
	}
}

func TestARolloutWaitsForNoDrainThatItWouldNotHelp(t *testing.T) {
	movesToNewPool := func(o *Observed) {
		o.Record.Placements, o.Template.Placement = map[string]string{oldRev: "old pool"}, "new pool"
	}
	for name, o := range map[string]Observed{
		"it replaces that very pod next": heldInFirstStep(t, evict, 1),
		"the next pod is down":           with(heldInFirstStep(t, evict, 0), later(time.Minute), crashing(1), maySetRevision),
		"the placement changes":          with(heldInFirstStep(t, evict, 0), movesToNewPool),
		"the command restart has asked":  heldInFirstStep(t, restart, 0),
	} {
		if o.Pods[1].Trouble != snapshot.NoTrouble {
			o.Record.Step = nil
		}
		if o, stepped := watched(o, 40*time.Second); !stepped {
			t.Errorf("%s: %+v", name, o.Status)
		}
	}
}

// Case SS-52 in test/checks/cases.
func TestADrainWaitsOnlyUntilAQuorumOfTheOthersHasSettled(t *testing.T) {
	getsTemplate := with(outdated(5), underOnDelete)
	for name, c := range map[string]struct {
		o    Observed
		goes bool
	}{
		"one new pod of five":           {with(converged(5), recreated(2, 0)), true},
		"two of seven":                  {with(converged(7), recreated(2, 0), recreated(3, 0)), true},
		"two of five":                   {with(converged(5), recreated(2, 0), recreated(3, 0)), false},
		"three of seven":                {with(converged(7), recreated(2, 0), recreated(3, 0), recreated(4, 0)), false},
		"one of four":                   {with(converged(4), recreated(2, 0)), false},
		"one of three":                  {with(converged(3), recreated(2, 0)), false},
		"the new pod is not Ready":      {with(converged(5), recreated(2, 0), down(2)), false},
		"its member does not serve":     {with(converged(5), recreated(2, 0), lacksPeers(2)), false},
		"its member is behind":          {with(converged(5), recreated(2, 0), lagsBehind(2)), false},
		"the function is blind":         {with(converged(5), recreated(2, 0), blind), false},
		"the pod gets the new template": {with(getsTemplate, updated(2), recreated(2, 0)), false},
	} {
		if d := Next(with(c.o, evict(1))); (d.Step == rollout.StepEvict) != c.goes {
			t.Errorf("%s: %s", name, d)
		}
		if d := Next(with(c.o, restart(1))); d.Disruption() != InterruptsNothing {
			t.Errorf("%s, a restart: %s", name, d)
		}
	}
}

// Under OrderedReady, Kubernetes creates no pod above an unready one.
// Case SS-52 in test/checks/cases.
func TestNoEvictionHoldsTheRepairThatItsNewPodWaitsFor(t *testing.T) {
	evicted := with(afterStep(with(outdated(5), ledBy(4), maySetRevision, evict(3))), ordinaryEvent, missing(3))
	if o, repairs := watched(with(evicted, crashing(0)), 20*time.Second); !repairs || o.Record.Step.Index != 0 {
		t.Errorf("%+v", o.Status)
	}
	for name, o := range map[string]Observed{"no pod is in its way": evicted, "the lower member serves": with(evicted, servesUnready(0))} {
		if o, restarts := watched(o, 4*time.Minute); restarts {
			t.Errorf("%s: %+v", name, o.Status)
		}
	}
}
