package observe_test

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestAFullDatabaseRestartsOnlyIfThatDefragmentsIt(t *testing.T) {
	defragments := flags("--bootstrap-defrag-threshold-megabytes=1")
	for words, test := range map[string]struct {
		after edit
		inUse int64
	}{
		"may now replace": {defragments, 100}, "compact and defragment soon": {defragments, 900}, "most of the file is free": {nil, 100},
	} {
		c := newChange(t, nil, test.after)
		for _, m := range c.Members {
			m.Quota, m.DBSize, m.DBInUse = 2048<<20, 2040<<20, test.inUse<<21
		}
		if _, d := c.decide(roll.Intent{}); !strings.Contains(d.Message, words) {
			t.Errorf("want %q: %s", words, d)
		}
	}
}

func TestTheFlagThatDefragmentsIsAdvisedOnlyIfItWouldHelp(t *testing.T) {
	for name, after := range map[string]edit{"it is set": flags("--bootstrap-defrag-threshold-megabytes=1"), "it is not set": nil} {
		c := newChange(t, nil, after)
		for _, m := range c.Members {
			m.Quota, m.DBSize, m.DBInUse = 2048<<20, 2040<<20, 1000<<20
		}
		c.Members[0].DBInUse = 1100 << 20
		if _, d := c.decide(roll.Intent{}); !strings.Contains(d.Message, "of its quota") || strings.Contains(d.Message, "bootstrap-defrag") {
			t.Errorf("%s: %s", name, d)
		}
	}
}
