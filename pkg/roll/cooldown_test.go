package roll

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// young makes pod i one that has been Ready for ten seconds, in the first run of etcd. DNS caches have forgotten its predecessor.
func young(i int) func(*Observed) {
	return func(o *Observed) {
		since := o.Now.Add(-10 * time.Second)
		o.Pods[i].Created, o.Pods[i].Started, o.Pods[i].ReadyChanged, o.Pods[i].FirstRun = since, since, since, true
		o.DNS.CacheTime = 5 * time.Second
	}
}

func hasRestarted(i int) func(*Observed) { return func(o *Observed) { o.Pods[i].FirstRun = false } }

func TestADrainNeedsNoCooldownBesideAProvenTemplate(t *testing.T) {
	idle := with(converged(3), young(2), evict(1))
	paused := afterStep(with(converged(3), newTemplate("etcd-next"), pauses))
	for name, c := range map[string]struct {
		o    Observed
		goes bool
	}{
		"the last finished template": {idle, true},
		"while another one waits":    {with(paused, young(2), evict(1)), true},
		"etcd has restarted":         {with(idle, hasRestarted(2)), false},
		"an unfinished template":     {with(paused, young(2), evict(1), func(o *Observed) { o.Pods[2].Revision = "etcd-next" }), false},
		"clients have not found it":  {with(idle, func(o *Observed) { o.DNS = snapshot.DNS{} }), false},
		"it does not serve":          {with(idle, silent(2)), false},
		"a blind function":           {with(idle, silent(0), silent(1), silent(2)), false},
		"the command restart":        {with(idle, restart(1)), false},
	} {
		if d := Next(c.o); (d.Step == rollout.StepEvict) != c.goes {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestTheLastMemberNeedsNoCooldown(t *testing.T) {
	last := with(onePodReplaced(), later(time.Hour), updated(0, 1), newRevisionIsCurrent, young(0))
	for name, c := range map[string]struct {
		o         Observed
		converges bool
	}{
		"it is healthy":           {last, true},
		"it does not serve":       {with(last, silent(0)), false},
		"it has restarted":        {with(last, hasRestarted(0)), false},
		"another one is as young": {with(last, young(1)), false},
		"it is the only one":      {with(outdated(1), updated(0), newRevisionIsCurrent, young(0)), false},
		"minReadySeconds":         {with(last, func(o *Observed) { o.Set.MinReady = 11 * time.Second }), false},
		"a hook is owed":          {with(last, hookAfterEach), false},
		"a later wave waits":      {with(last, triggerSays(rollout.Hold{Awaited: true})), false},
		"it has said so before":   {afterStep(with(last, triggerSays(rollout.Hold{Awaited: true})), continued), false},
	} {
		if d := Next(c.o); (d.Outcome == Converged) != c.converges {
			t.Errorf("%s: %s", name, d)
		}
	}
	if d := Next(afterStep(last, newTemplate("etcd-next"))); d.Reason != rollout.ReasonCoolingDown {
		t.Errorf("the next rollout: %s", d)
	}
}
