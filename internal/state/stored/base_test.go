package stored

import (
	"testing"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Otherwise a revert that spans the upgrade of etcdroll would be held before its last member.
func TestAnOlderRecordGetsItsBaseFromTheHistory(t *testing.T) {
	history := []roll.Summary{{Target: "a"}, {Target: "b"}, {Target: "c", Superseded: true}}
	for name, c := range map[string]struct {
		record roll.Record
		want   string
	}{
		"a running rollout":  {roll.Record{UID: "set", History: history}, "b"},
		"a newer record":     {roll.Record{UID: "set", Base: "x", History: history}, "x"},
		"a finished rollout": {roll.Record{UID: "set", Done: true, History: history}, ""},
		"no history":         {roll.Record{UID: "set"}, ""},
	} {
		if completeFromHistory(&c.record); c.record.Base != c.want {
			t.Errorf("%s: %q", name, c.record.Base)
		}
	}
}
