package guard

import (
	"cmp"
	"fmt"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// isOverrideOf says that the override is for this finding, or for its whole gate.
func isOverrideOf(o snapshot.Override, f Finding) bool {
	key := cmp.Or(f.Key, string(f.Gate))
	return o.Gate == f.Gate && (o.Finding == "" || o.Finding == key || o.Doubt == key)
}

// overrideReason is the user's reason for ignoring a finding; "" when there is no valid override. Only soft gates
// can be overridden.
func overrideReason(s snapshot.Snapshot, f Finding) string {
	if f.Passed || f.Kind != Soft {
		return ""
	}
	for _, o := range s.Overrides {
		if isOverrideOf(o, f) && o.ValidFor(s) {
			return o.Reason
		}
	}
	return ""
}

// whyOverrideIgnored says why the user's override for this gate does not apply; "" when there is no override for it.
func whyOverrideIgnored(s snapshot.Snapshot, f Finding) (why string) {
	for _, o := range s.Overrides {
		switch {
		case o.Gate != f.Gate:
		case !isOverrideOf(o, f):
			why = fmt.Sprintf("the override for this gate is for the finding %s, not for %s", o.Finding, cmp.Or(f.Key, string(f.Gate)))
		case o.Revision != s.Set.UpdateRevision:
			return fmt.Sprintf("the override for this gate is for revision %q", o.Revision)
		case !s.Now.Before(o.Until):
			return "the override for this gate ended at " + o.Until.UTC().Format(time.RFC3339)
		}
	}
	return why
}
