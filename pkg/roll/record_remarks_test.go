package roll

import (
	"slices"
	"testing"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func warned(warnings ...string) func(*Observed) {
	return func(o *Observed) {
		o.Successors = slices.Repeat([]snapshot.Successor{{Warnings: warnings}}, len(o.Pods))
	}
}

func TestAWaitingRolloutRecordsANewWarningButNoNewMeasurement(t *testing.T) {
	o := with(outdated(3), windowClosed, warned("takes 300Mi"))
	o = with(o, written(Next(o)))
	if d := Next(with(o, warned("takes 301Mi"))); d.Write != nil {
		t.Errorf("a new measurement is written: %s", d)
	}
	for _, warnings := range [][]string{nil, {"takes 300Mi", "ignores X"}} {
		if d := Next(with(o, warned(warnings...))); d.Write == nil || !slices.Equal(d.Write.Record.Remarks.Warnings, warnings) {
			t.Errorf("%q is not written: %s", warnings, d)
		}
	}
}

func TestTheRecordHasRoomForSixWarnings(t *testing.T) {
	got := Next(with(outdated(3), warned("a", "b", "c", "d", "e", "f", "g", "h"))).Write.Record.Remarks.Warnings
	if want := []string{"a", "b", "c", "d", "e", "3 more warnings were left out"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
