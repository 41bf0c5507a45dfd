package stored

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// Otherwise a revert that spans the upgrade of etcdroll would be held before its last member.
func TestAnOlderRecordGetsItsBaseFromTheHistory(t *testing.T) {
	history := []rollout.Summary{{Target: "a"}, {Target: "b"}, {Target: "c", Superseded: true}}
	for name, c := range map[string]struct {
		record rollout.Record
		want   string
	}{
		"a running rollout":  {rollout.Record{UID: "set", History: history}, "b"},
		"a newer record":     {rollout.Record{UID: "set", Base: "x", History: history}, "x"},
		"a finished rollout": {rollout.Record{UID: "set", Done: true, History: history}, ""},
		"no history":         {rollout.Record{UID: "set"}, ""},
	} {
		if completeFromHistory(&c.record); c.record.Base != c.want {
			t.Errorf("%s: %q", name, c.record.Base)
		}
	}
}
