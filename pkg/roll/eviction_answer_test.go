package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// isStartingFor is a new pod that is not Ready yet.
func isStartingFor(i int, ago time.Duration) func(*Observed) {
	return func(o *Observed) {
		recreated(i, ago)(o)
		timesOut(i)(o)
		o.Pods[i].Ready, o.Pods[i].Created, o.Pods[i].Started = false, o.Now.Add(-ago), o.Now.Add(-ago)
	}
}

// neverStarts is a pod in ContainerCreating.
func neverStarts(i int) func(*Observed) {
	return func(o *Observed) {
		isStartingFor(i, time.Hour)(o)
		o.Pods[i].Started, o.Pods[i].NeverStarted = time.Time{}, true
	}
}

// Case SS-52 in test/checks/cases.
func TestOnlyWhatIsUnderWayHoldsARequest(t *testing.T) {
	stopsInTime := func(o *Observed) { o.Pods[2].StopsBy = o.Now.Add(30 * time.Second) }
	isNew := func(o *Observed) { o.Pods[2].Created, o.Pods[2].Started = o.Now, o.Now }
	for name, c := range map[string]struct {
		o    Observed
		want EvictionAnswer
	}{
		"all is well":                     {converged(3), Permits},
		"it leads":                        {with(converged(3), ledBy(1)), Permits},
		"another pod has a permission":    {afterStep(with(converged(3), evict(2))), Postpones},
		"another pod stops":               {with(converged(3), terminating(2), stopsInTime), Postpones},
		"another pod starts":              {with(converged(3), isStartingFor(2, 10*time.Second)), Postpones},
		"clients have not found it":       {with(converged(3), recreated(2, time.Second)), Postpones},
		"a rollout replaces another pod":  {afterStep(outdated(3), missing(2)), Postpones},
		"a pod is stuck terminating":      {with(converged(3), terminating(2), stopsInTime, later(time.Hour)), Refuses},
		"a pod has never become Ready":    {with(converged(3), isStartingFor(2, time.Hour)), Refuses},
		"a member hangs":                  {with(converged(3), timesOut(2)), Refuses},
		"a new member has lost its peers": {with(converged(3), recreated(2, 0), isNew, lacksPeers(2)), Refuses},
		"one starts, and another hangs":   {with(converged(5), isStartingFor(2, time.Second), timesOut(3)), Refuses},
		"the alarm CORRUPT":               {with(converged(3), raisesCorrupt), Refuses},
	} {
		if d := Next(with(c.o, evict(1))); d.Eviction != c.want {
			t.Errorf("%s: answer %d, want %d: %s", name, d.Eviction, c.want, d)
		}
	}
}

// Two pods cannot start on their node, as with a broken network plugin. Their eviction is the cure.
// Case SS-52 in test/checks/cases.
func TestAPodInWhichEtcdHasNeverStartedMayLeaveWithoutAQuorum(t *testing.T) {
	noQuorum := with(converged(3), parallel, neverStarts(1), neverStarts(2), lacksPeers(0), func(o *Observed) {
		o.Commit, o.Budget = 0, snapshot.Budget{Read: snapshot.Yes, Found: true, Name: "etcd", HoldsUnready: true}
	})
	if !mayGo(noQuorum, 1) || mayGo(noQuorum, 0) {
		t.Errorf("the pod without a member: %s\nthe last member: %s", Next(with(noQuorum, evict(1))), Next(with(noQuorum, evict(0))))
	}
	for name, change := range map[string]func(*Observed){
		"etcd has run in it before": func(o *Observed) { o.Pods[1].NeverStarted = false },
		"its member answers":        func(o *Observed) { o.Members[1] = o.Members[0] },
		"its data would be lost":    func(o *Observed) { o.Template.Data = snapshot.Ephemeral },
		"its claim is being deleted": func(o *Observed) {
			o.Claims = snapshot.Claims{Read: snapshot.Yes, Deleted: []snapshot.DeletedClaim{1: {Name: "data-etcd-1"}}}
		},
	} {
		if mayGo(with(noQuorum, change), 1) {
			t.Errorf("it may go although %s", name)
		}
	}
}

// Another webhook denies each eviction that etcdroll allows, and the tools ask as often as kubectl drain.
// Case SS-52 in test/checks/cases.
func TestToolsThatNeverEvictHoldNoRollout(t *testing.T) {
	for _, asked := range [][]int{{1}, {0, 1, 2}} {
		o, lastPermission := with(outdated(3), ledBy(0)), time.Time{}
		for second := 0; o.Record.Step == nil || !o.Record.Step.Replaces(); second++ {
			if second == 240 {
				t.Fatalf("%v: no step: %s", asked, admitted(with(o, ordinaryEvent)))
			}
			if o = with(o, ordinaryEvent, later(time.Second)); second%5 < len(asked) {
				o = with(o, evict(asked[second%5]))
			}
			d := admitted(o)
			if d.Step == rollout.StepEvict {
				lastPermission = o.Now
			}
			o = with(o, written(d))
		}
		if since := o.Now.Sub(lastPermission); lastPermission.IsZero() || since < 15*time.Second {
			t.Errorf("%v: a member restarts %s after a permission", asked, since)
		}
	}
}

// Case SS-52 in test/checks/cases.
func TestAnUnusedPermissionYieldsOnlyToARolloutThatIsDueAndNotForLong(t *testing.T) {
	unused := func(o Observed) Observed { return with(afterStep(afterStep(with(o, evict(1)))), later(20*time.Second)) }
	due := with(outdated(3), ledBy(0))
	if d := Next(with(unused(due), evict(1))); d.Outcome != Blocked || !strings.Contains(d.Message, "another webhook") {
		t.Errorf("a rollout is due: %s", d)
	}
	for name, o := range map[string]Observed{
		"no rollout is due":             unused(converged(3)),
		"the rollout is paused":         unused(with(due, func(o *Observed) { o.Paused = true })),
		"the answer has only been lost": with(afterStep(with(due, evict(1))), later(20*time.Second)),
		"the tool asks once a minute":   with(unused(due), later(40*time.Second)),
	} {
		if !mayGo(o, 1) {
			t.Errorf("%s: %s", name, Next(with(o, evict(1))))
		}
	}
}
