package roll

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func TestAWaitForANamespaceSaysWhichOneToRestoreOrRemove(t *testing.T) {
	hold := rollout.Hold{WaitsFor: UnseenSetsIn("staging")}
	o := afterStep(with(outdated(3), triggerSays(hold)))
	if o.Status.Phase != rollout.PhasePending || o.Status.Reason != rollout.ReasonWaitingForNamespace {
		t.Errorf("%+v", o.Status)
	}
	if said := o.Status.Message + "\n" + o.Advice(o.Status.Reason).String(); !golden.Matches(t, "", said) {
		t.Error(said)
	}
	if d := Next(with(o, continued)); !d.NothingToDo() {
		t.Errorf("the wait does not last: %s", d)
	}
}
