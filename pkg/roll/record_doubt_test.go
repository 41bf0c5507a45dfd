package roll

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func lacksPeers(i int) func(*Observed) {
	return func(o *Observed) { o.Members[i].Leader, o.Members[i].Read = 0, snapshot.No }
}

func lagsBehind(i int) func(*Observed) {
	return func(o *Observed) { o.Members[i].First.Applied, o.Members[i].Last.Applied = 10, 10 }
}

func raisesCorrupt(o *Observed) {
	o.Alarms = []snapshot.Alarm{{Member: memberID(2), Kind: snapshot.AlarmCorrupt, Text: "CORRUPT"}}
}

// readsHealthy is a whole reading of healthy members.
func readsHealthy(o *Observed) {
	healthy := outdated(len(o.Pods))
	o.Members, o.Commit, o.AlarmsRead, o.Alarms, o.ConfigProblem = healthy.Members, healthy.Commit, snapshot.Yes, nil, nil
}

// lostReadings are the ways in which a reading shows no member. Each replaces the reading before it.
var lostReadings = map[string]func(*Observed){
	"timeouts":                cutOffFromAll(snapshot.TimedOut),
	"refused connections":     cutOffFromAll(snapshot.Unreachable),
	"a proxy that is no etcd": cutOffFromAll(snapshot.OtherProblem),
	"a missing Secret":        func(o *Observed) { blind(o); cannotAsk(rollout.ConfigProblem{})(o) },
	"settings without TLS":    func(o *Observed) { blind(o); lostSettings(o) },
}

// rejections are the ways in which each member answers, but tells nothing about its health.
var rejections = map[string]func(*Observed){
	"rejected certificates":      cutOffFromAll(snapshot.CertificateRefused),
	"a rejected password":        cutOffFromAll(snapshot.Unauthenticated),
	"only Status needs no login": func(o *Observed) { readsHealthy(o); rejectsLogin(o) },
}

func losing(reading func(*Observed)) func(*Observed) {
	return func(o *Observed) { readsHealthy(o); reading(o) }
}

// refused asks once for the eviction of etcd-1, which must be refused.
func refused(t *testing.T, o Observed) Observed {
	t.Helper()
	d := Next(with(o, evict(1)))
	if d.Outcome != Blocked {
		t.Fatalf("set-up: %s", d)
	}
	return with(o, written(d), later(time.Minute))
}

func mayGo(o Observed, pod int) bool {
	return Next(with(o, evict(pod))).Disruption() == InterruptsMember
}

// Case SS-52 in test/checks/cases.
func TestWhatAReadingHasShownOutlastsAnyNumberOfLostOnes(t *testing.T) {
	idle := func(changes ...func(*Observed)) Observed { return refused(t, with(converged(3), changes...)) }
	rolling := func(o Observed) Observed { o, _ = watched(o, 0); return with(o, later(time.Minute)) }
	readyAgain := func(o *Observed) { o.Pods[2].Ready = true }
	onlySilent := []string{
		"a member hangs", "it has never joined", "its probe has failed once", "a rollout has seen it", "a pause has seen it", "a template has come since",
	}
	for name, c := range map[string]struct {
		o    Observed
		says string
	}{
		"a member hangs":            {idle(timesOut(2)), "etcd-2 was not healthy"},
		"it has lost its peers":     {idle(lacksPeers(2)), "etcd-2 was not healthy"},
		"it is behind":              {idle(lagsBehind(2)), "etcd-2 was not healthy"},
		"it is a learner":           {idle(becomesLearner(2)), "etcd-2 was not healthy"},
		"it has never joined":       {idle(recreated(2, 0), timesOut(2)), "etcd-2 was not healthy"},
		"its probe has failed once": {with(idle(down(2)), readyAgain), "etcd-2 was not healthy"},
		"a rollout has seen it":     {rolling(with(outdated(3), timesOut(2))), "etcd-2 was not healthy"},
		"a step has seen it":        {rolling(with(onePodReplaced(), lagsBehind(0))), "etcd-0 was not healthy"},
		"a pause has seen it":       {rolling(with(outdated(3), timesOut(2), func(o *Observed) { o.Paused = true })), "etcd-2 was not healthy"},
		"a template has come since": {with(idle(timesOut(2)), newTemplate("etcd-next")), "etcd-2 was not healthy"},
		"the alarm CORRUPT":         {idle(raisesCorrupt), "alarm about its data"},
		"one contradiction":         {idle(func(o *Observed) { o.Members[2].First.Revision, o.Members[2].Last.Revision = 800, 800 }), "different data"},
		"a voter without a pod":     {idle(listsAlso(snapshot.Peer{ID: 9})), "did not match the pods"},
		"a cluster of its own":      {idle(func(o *Observed) { o.Members[2].Cluster = 8 }), "did not match the pods"},
	} {
		readings := maps.Clone(lostReadings)
		if !slices.Contains(onlySilent, name) {
			maps.Copy(readings, rejections)
		}
		for how, lost := range readings {
			o := with(c.o, losing(lost))
			for range 3 {
				d := Next(with(o, evict(1)))
				if d.Outcome != Blocked || !strings.Contains(d.Message, c.says) || !strings.Contains(d.Message, "kubectl etcdroll resume etcd") {
					t.Errorf("%s, then %s: %s", name, how, d)
				}
				o = afterStep(with(o, written(d)), later(time.Hour)) // a check by the trigger comes in between
			}
		}
	}
}

// Case SS-52 in test/checks/cases.
func TestOnlyTheOneSickMemberMayGoBlindly(t *testing.T) {
	one := with(refused(t, with(converged(5), lacksPeers(2))), blind)
	two := with(refused(t, with(converged(5), lacksPeers(2), lagsBehind(3))), blind)
	for pod := range 5 {
		if mayGo(one, pod) != (pod == 2) || mayGo(two, pod) {
			t.Errorf("etcd-%d may go beside one: %t, beside two: %t", pod, mayGo(one, pod), mayGo(two, pod))
		}
	}
	if !mayGo(with(two, crashing(3), blind), 3) {
		t.Error("a pod in which etcd has stopped stays on its node")
	}
}

// Case SS-52 in test/checks/cases.
func TestANewPodEndsTheDoubtAboutItsMemberAndNoneAboutTheData(t *testing.T) {
	newPods := func(o *Observed) { recreated(0, time.Hour)(o); recreated(2, time.Hour)(o) }
	if !mayGo(with(refused(t, with(converged(3), lacksPeers(2))), blind, newPods), 1) {
		t.Error("the old pod still holds the drain")
	}
	corrupt := with(refused(t, with(converged(3), raisesCorrupt)), losing(blind), newPods)
	for pod := range 3 {
		if mayGo(corrupt, pod) {
			t.Errorf("etcd-%d may go", pod)
		}
	}
}

// Case SS-52 in test/checks/cases.
func TestAReadingEndsOnlyTheDoubtThatItCouldHaveShown(t *testing.T) {
	alarm, behind := refused(t, with(converged(3), raisesCorrupt)), refused(t, with(converged(3), lagsBehind(2)))
	for name, o := range map[string]Observed{"an alarm": alarm, "a member that is behind": behind} {
		if seen := afterStep(with(o, readsHealthy, evict(1))); seen.Record.Doubt != nil || seen.Record.Eviction == nil {
			t.Errorf("%s that is over: %+v", name, seen.Record.Doubt)
		}
	}
	if d := Next(with(alarm, readsHealthy, evict(1), func(o *Observed) { o.AlarmsRead = snapshot.Unknown })); d.Outcome != Blocked {
		t.Errorf("only the call for the alarms is lost: %s", d)
	}
	expired := refused(t, with(converged(3), blind, func(o *Observed) { o.Members[2].CertificateExpired = true }))
	if mayGo(with(expired, blind), 1) || !mayGo(with(expired, cutOffFromAll(snapshot.Unauthenticated)), 1) {
		t.Error("an expired certificate must hold the drain until each member has shown a valid one")
	}
	// Without the leader's answer, nothing shows how far etcd-2 is behind.
	leaderLost := refused(t, with(behind, timesOut(0), func(o *Observed) { o.Commit = 0 }))
	if mayGo(with(leaderLost, blind), 0) {
		t.Error("the leader may go beside a member that is behind")
	}
}

// Case SS-52 in test/checks/cases.
func TestAMemberThatIsSilentWhileOthersRejectTheCredentialsHoldsADrain(t *testing.T) {
	for _, problem := range []snapshot.Problem{snapshot.CertificateRefused, snapshot.Unauthenticated, snapshot.PermissionDenied} {
		o := refused(t, with(converged(3), cutOffFromAll(problem), timesOut(2)))
		if mayGo(o, 1) || mayGo(with(o, blind), 1) || !mayGo(o, 2) {
			t.Errorf("problem %d: %+v", problem, o.Record.Doubt)
		}
	}
}

// Case SS-52 in test/checks/cases.
func TestADoubtThatRestsOnlyOnSilenceEndsWithAnyAnswerOfThatMember(t *testing.T) {
	for how, rejects := range rejections {
		silent := refused(t, with(converged(3), losing(rejects), timesOut(2)))
		if !mayGo(with(silent, losing(rejects)), 1) {
			t.Errorf("%s: %s", how, Next(with(silent, losing(rejects), evict(1))))
		}
		// A member that is cut off rejects credentials too.
		seenBefore := refused(t, with(refused(t, with(converged(3), lacksPeers(2))), losing(rejects), timesOut(2)))
		if mayGo(with(seenBefore, losing(rejects)), 1) {
			t.Errorf("%s: a silence has wiped out the fault before it", how)
		}
	}
}

// A NetworkPolicy reaches one node later than the others, so one reading sees only etcd-0, which serves.
// Case SS-52 in test/checks/cases.
func TestAMajorityThatIsSilentBesideAMemberThatServesAddsNoDoubt(t *testing.T) {
	uneven := func(o Observed) Observed {
		return with(refused(t, with(o, readsHealthy, timesOut(1), timesOut(2))), cutOffFromAll(snapshot.TimedOut))
	}
	if o := uneven(converged(3)); !mayGo(o, 0) {
		t.Errorf("%+v", o.Record.Doubt)
	}
	if mayGo(uneven(refused(t, with(converged(3), timesOut(2)))), 0) {
		t.Error("that reading has ended an earlier doubt")
	}
	if mayGo(with(refused(t, with(converged(3), lacksPeers(0), timesOut(1), timesOut(2))), blind), 0) {
		t.Error("no doubt, although no member has served")
	}
}

// The sample's probe passes for a member that has never joined.
// Case SS-52 in test/checks/cases.
func TestOneLostReadingDoesNotOverruleThoseOfANewPod(t *testing.T) {
	o := with(afterStep(with(converged(3), evict(2))), recreated(2, 0), timesOut(2))
	o.Pods[2].Created, o.Pods[2].Started = o.Now, o.Now
	for age := 0; age < 180; age += 5 {
		o = afterStep(with(o, evict(1)))
		if mayGo(o, 1) || mayGo(with(o, cutOffFromAll(snapshot.TimedOut), later(4*time.Second)), 1) {
			t.Fatalf("etcd-2 has never answered, and etcd-1 may go after %d s", age)
		}
		o = with(o, later(5*time.Second))
	}
}

// Case SS-52 in test/checks/cases.
func TestANewPodCountsAsSickOnlyAfterTheHealthTimeout(t *testing.T) {
	for age, holds := range map[time.Duration]bool{59 * time.Second: false, pastHealthTimeout: true} {
		seen := afterStep(with(onePodReplaced(), later(age), timesOut(2)))
		if mayGo(with(seen, blind, later(time.Hour)), 1) == holds {
			t.Errorf("seen after %s: %+v", age, seen.Record.Doubt)
		}
	}
}

// Case SS-52 in test/checks/cases.
func TestANewMemberThatHasLostItsLeaderCountsAsSickAtOnce(t *testing.T) {
	losesLeader := func(o *Observed) {
		o.Members[2].Leader, o.Members[2].Read, o.Members[2].Problem = 0, snapshot.No, snapshot.TimedOut
	}
	seen := afterStep(with(onePodReplaced(), later(20*time.Second), losesLeader))
	if mayGo(with(seen, blind, later(time.Hour)), 1) {
		t.Errorf("%+v", seen.Record.Doubt)
	}
}

func TestAMemberThatIsDownByPlanCausesNoDoubt(t *testing.T) {
	startsSlowly := func(o *Observed) { down(2)(o); o.Pods[2].Started, o.Now = o.Now, o.Now.Add(4*time.Minute) }
	for name, o := range map[string]Observed{
		"it stops":         with(afterStep(outdated(3)), terminating(2), timesOut(2)),
		"it is missing":    with(afterStep(outdated(3)), missing(2)),
		"it has no node":   with(onePodReplaced(), comesBack(2), noNodeYet(2), later(4*time.Minute)),
		"it starts slowly": with(onePodReplaced(), startsSlowly),
	} {
		if doubt := afterStep(o).Record.Doubt; doubt != nil {
			t.Errorf("%s: %+v", name, doubt)
		}
	}
}

func TestADoubtIsWrittenOnlyWhenItChanges(t *testing.T) {
	o := refused(t, with(converged(3), timesOut(2)))
	if after, d, _ := drained(o, 1, 5*time.Second); after.Record.Seq != o.Record.Seq || !after.Converged() {
		t.Errorf("%d more writes: %s", after.Record.Seq-o.Record.Seq, d)
	}
	if d := Next(with(o, recreated(2, 0), readsHealthy)); !d.NothingToDo() {
		t.Errorf("an idle StatefulSet: %s", d)
	}
}

// Case SS-52 in test/checks/cases.
func TestAResumeThatNamesTheDoubtEndsItAndNothingElse(t *testing.T) {
	unread := func(o *Observed) { o.Probed, o.Members = false, nil }
	readyAgain := func(o *Observed) { o.Pods[2].Ready = true }
	halted := with(afterStep(newPodNotReady()), readyAgain, later(time.Hour))
	for name, o := range map[string]Observed{"converged": converged(3), "before a rollout": outdated(3), "halted": halted} {
		o = refused(t, with(o, readsHealthy, timesOut(2), raisesCorrupt))
		for how, names := range map[string]func(id string) func(*Observed){
			"annotation": func(id string) func(*Observed) { return func(o *Observed) { o.ResumeToken = id } },
			"event": func(id string) func(*Observed) {
				return func(o *Observed) { o.Intent = Intent{Kind: Resume, HaltID: id} }
			},
		} {
			if late := afterStep(with(o, losing(blind), names("doubt-old"))); mayGo(late, 1) {
				t.Errorf("%s, %s: another ID ends it", name, how)
			}
			after := afterStep(with(o, losing(blind), names(o.DoubtID())), ordinaryEvent)
			if !mayGo(after, 1) || after.ResumeToken != "" || after.Halted() != o.Halted() || after.Converged() != o.Converged() {
				t.Errorf("%s, %s: %+v, %+v", name, how, after.Record.Doubt, after.Status)
			}
		}
	}
	idle := refused(t, with(converged(3), timesOut(2)))
	if d := Next(with(idle, unread, func(o *Observed) { o.OnlyMetadata, o.ResumeToken = true, o.DoubtID() })); d.NothingToDo() {
		t.Error("the trigger sends no event for the annotation")
	}
}

// Case SS-52 in test/checks/cases.
func TestADoubtThatAToolDropsReturnsToTheRecord(t *testing.T) {
	o := with(refused(t, with(converged(3), timesOut(2))), blind)
	told := o.AtStake()
	told.ID = "loss"
	dropped := with(o, func(o *Observed) { o.Record, o.Status, o.Intent.Dropped = rollout.Record{}, rollout.Status{}, told })
	copied := with(o, func(o *Observed) { o.Set.UID = "set-2" })
	for name, o := range map[string]Observed{"the trigger tells it": dropped, "a copy has the record": copied} {
		if !told.Matters() || mayGo(afterStep(o), 1) {
			t.Errorf("%s: %+v", name, afterStep(o).Record.Doubt)
		}
	}
}
