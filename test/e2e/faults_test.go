package e2e

import (
	"testing"

	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/relay"
)

// etcdroll's function kills itself right before or after it writes to the StatefulSet, or before or
// after it moves the leader. With "odd", this happens the 1st, 3rd, 5th time and so on, and with
// "even" the 2nd, 4th and so on. Pod 2 leads at the start, so that two leader moves are needed.
// Case KN-12 in test/checks/cases.
func TestTheFunctionIsKilledBeforeAndAfterWritesAndMoves(t *testing.T) {
	for _, crash := range []struct{ checkpoint, times string }{
		{"before-write", "odd"}, {"before-write", "even"}, {"after-write", "odd"}, {"after-write", "even"},
		{"before-effect", "odd"}, {"after-effect", "odd"}, // here, the effect is a leader move
	} {
		t.Run(crash.checkpoint+", "+crash.times, func(t *testing.T) {
			t.Parallel()
			s := newTestbed(t, quickOptions())
			installation := s.installRights()
			function := s.mustStart(installation.StartCrashingFunction(crash.checkpoint, crash.times))
			s.mustStart(installation.StartTrigger(function.URL, "--leader-elect=false"))
			s.waitConverged()
			s.moveLeaderTo(2)
			killedBefore := function.Exits()
			s.startRollout(etcdset.ToVersion("3.7.3"))
			r := s.waitCleanRollout()
			if r.Planned != 2 {
				t.Errorf("%d leader moves, want 2; etcdroll announced %+v", r.Planned, r.Announced)
			}
			killed := function.Exits() - killedBefore
			t.Logf("the function was killed %d times", killed)
			if killed == 0 {
				t.Error("the function was never killed, so this test proves nothing")
			}
		})
	}
}

// There are two of each of etcdroll's programs. Each trigger sends its events to its own function.
// No Lease prevents that both act at the same time.
// Case KN-11 in test/checks/cases.
func TestTwoFunctionsRunAtOnce(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	installation := s.installRights()
	for range 2 {
		s.startPrograms(installation)
	}
	s.waitConverged()
	s.moveLeaderTo(2)
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.checkFewestMoves(s.waitCleanRollout())
}

// rolloutThroughRelay makes a rollout while a relay between etcdroll's trigger and function loses,
// repeats or delays events. It checks that nothing went wrong in the rollout, and returns the
// events.
func rolloutThroughRelay(t *testing.T, policy relay.Policy) []relay.Event {
	t.Helper()
	s := newTestbed(t, quickOptions())
	installation := s.installRights()
	function := s.mustStart(installation.StartFunction())
	relayed, err := relay.Start(function.URL, policy)
	s.must(err)
	t.Cleanup(relayed.Stop)
	s.mustStart(installation.StartTrigger(relayed.URL, "--leader-elect=false"))
	s.waitConverged()
	s.moveLeaderTo(2)
	before := len(relayed.Events())
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.checkFewestMoves(s.waitCleanRollout())
	return relayed.Events()[before:]
}

// Case KN-05 in test/checks/cases.
func TestARolloutSucceedsWhenEverySecondEventIsLost(t *testing.T) {
	t.Parallel()
	events := rolloutThroughRelay(t, relay.LoseEverySecond)
	lost := 0
	for _, e := range events {
		if e.Delivery.Lost {
			lost++
		}
	}
	if lost < 3 {
		t.Errorf("only %d of %d events were lost, so this test proves little", lost, len(events))
	}
}

// Cases KN-04 and KN-08 in test/checks/cases.
func TestEventsComeLateOutOfOrderAndThreeTimes(t *testing.T) {
	t.Parallel()
	rolloutThroughRelay(t, relay.DelayAndTriple)
}

// etcdroll's trigger is killed twice: while Kubernetes may replace a pod, and while the StatefulSet
// is locked. Each time, the new trigger must wait until the Lease of the killed one expires.
func TestTheTriggerIsKilledDuringARollout(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	installation := s.installRights()
	function := s.mustStart(installation.StartFunction())
	trigger := s.mustStart(installation.StartTrigger(function.URL))
	s.waitConverged()
	s.moveLeaderTo(1)
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.must(s.observer.UntilSeen(s.ctx, rolloutTimeout, "the StatefulSet was never unlocked", observer.SetState.Unlocked))
	trigger.Kill()
	s.must(trigger.Start())
	s.waitReplacedAndLocked(1)
	trigger.Kill()
	s.must(trigger.Start())
	s.checkFewestMoves(s.waitCleanRollout())
}
