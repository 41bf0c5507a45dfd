package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

func TestNoAdvicePointsToAnotherText(t *testing.T) {
	for _, r := range Reasons {
		if strings.Contains(r.Remedy, "the message") || strings.Contains(r.Remedy, "status shows") {
			t.Errorf("%s: %s", r.Reason, r.Remedy)
		}
	}
}

func TestAStartingPodGetsAdviceOnlyAfterItsDeadline(t *testing.T) {
	late := newPodNotReady()
	inTime := with(late, later(-time.Minute))
	if advice := Next(inTime).Advice(inTime); advice.String() != "Nothing to do." {
		t.Errorf("in time: %s", advice)
	}
	if advice := Next(late).Advice(late); !strings.Contains(advice.Command, "etcd-2") {
		t.Errorf("late: %s", advice)
	}
}

func TestARehearsalWithoutANodeDoesNotOrderANewTemplate(t *testing.T) {
	o := outdated(3)
	o.Record.Jobs.NoNode = true
	if advice := o.Advice(rollout.ReasonRehearsalFailed); strings.Contains(advice.Text, "Correct the template") {
		t.Error(advice)
	}
}

func TestTheStatusShowsTheCooldownAndItsEndOnce(t *testing.T) {
	o := afterStep(onePodReplaced(), later(5*time.Second))
	if o.Status.Reason != rollout.ReasonCoolingDown || !strings.Contains(o.Status.Message, "12:00:30") || Next(o).Write != nil {
		t.Errorf("status %+v, then %s", o.Status, Next(o))
	}
}
