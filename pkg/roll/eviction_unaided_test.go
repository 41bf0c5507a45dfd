package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// onlyPods leaves what the trigger can read.
func onlyPods(o *Observed) {
	o.Probed, o.Members, o.Commit, o.Alarms, o.AlarmsRead = false, nil, 0, nil, snapshot.Unknown
	o.Limits, o.Budget, o.Claims, o.Template.Data = snapshot.DefaultLimits(), snapshot.Budget{}, snapshot.Claims{}, snapshot.StorageUnknown
}

// Case SS-52 in test/checks/cases.
func TestWithoutTheFunctionOnePodGoesWhenAllOthersHaveBeenReadyForAMinute(t *testing.T) {
	doubted := refused(t, with(converged(3), lacksPeers(2)))
	unhealthy := with(onePodReplaced(), later(time.Hour), func(o *Observed) {
		o.Record.Step = nil
		o.Status = rollout.Status{Phase: rollout.PhaseHalted, Reason: rollout.ReasonNotHealthy, HaltID: "h", HaltedRevision: newRev}
	})
	told := func(d rollout.Dropped) func(*Observed) {
		return func(o *Observed) {
			d.ID, d.UID, d.Target = "loss", o.Set.UID, newRev
			o.Record, o.Status, o.Intent.Dropped = rollout.Record{}, rollout.Status{}, d
		}
	}
	asks := func(o Observed, changes ...func(*Observed)) Observed {
		return with(with(o, onlyPods, evict(1)), changes...)
	}
	for name, c := range map[string]struct {
		o       Observed
		refusal string
	}{
		"all are Ready":                  {asks(converged(3)), ""},
		"it leads":                       {asks(with(converged(3), ledBy(1))), ""},
		"a template waits":               {asks(outdated(3)), ""},
		"the function has died mid-step": {asks(afterStep(outdated(3), recreated(2, time.Minute), updated(2))), ""},
		"a leader move has no result":    {asks(afterStep(with(outdated(3), ledBy(2)), later(2*time.Minute))), ""},
		"another is Ready for a minute":  {asks(with(converged(3), recreated(2, time.Minute))), ""},
		"it has never started":           {asks(with(converged(3), parallel, neverStarts(1), neverStarts(2))), ""},
		"a person has resumed the doubt": {asks(doubted, func(o *Observed) { o.ResumeToken = o.DoubtID() }), ""},

		"another is Ready for 59 seconds": {asks(with(converged(3), recreated(2, 59*time.Second))), "etcd-2 Ready for 59s"},
		"another is not Ready":            {asks(with(converged(3), down(2))), "etcd-2 is not Ready"},
		"another is terminating":          {asks(with(converged(5), terminating(2))), "etcd-2 is terminating"},
		"another has a permission":        {asks(afterStep(with(converged(3), evict(2)))), "etcd-2 is being evicted"},
		"a step has begun":                {asks(afterStep(outdated(3))), "etcd-2 is being replaced"},
		"Kubernetes rolls by itself":      {asks(with(outdated(3), partitionSet(0))), "may replace etcd-2"},
		"two members":                     {asks(converged(2)), "1 of 2 voters"},
		"a doubt":                         {asks(doubted), "etcd-2 was not healthy"},
		"a doubt that a tool has dropped": {asks(converged(3), told(doubted.AtStake())), "etcd-2 was not healthy"},
		"a halt about health":             {asks(unhealthy), "halted because a member was not healthy"},
		"such a halt, dropped":            {asks(outdated(3), told(rollout.Dropped{Halt: rollout.ReasonNotHealthy})), "halted because"},
		"a refused template":              {asks(refusedByTheMembers(underOnDelete)), "was refused"},
		"such a refusal, dropped":         {asks(with(outdated(3), underOnDelete), told(rollout.Dropped{Refusal: rollout.ReasonGatesFailed})), "was refused"},
		"another minor version":           {asks(with(outdated(3), underOnDelete, imagesChangeMinor)), "minor version"},
	} {
		answer, message := WithoutFunction(c.o)
		if (answer == Permits) != (c.refusal == "") || !strings.Contains(message, c.refusal) || strings.Contains(message, "allowDowntime") {
			t.Errorf("%s: answer %d: %s", name, answer, message)
		}
	}
}
