package guard

import (
	"cmp"
	"fmt"
	"time"
)

// ValidFor says that the override counts now. It needs a reason, and is valid for one revision until it expires.
func (o Override) ValidFor(s Snapshot) bool {
	return o.Revision == s.Set.UpdateRevision && o.Revision != "" && s.Now.Before(o.Until) && o.Reason != ""
}

// names says that the override is for this finding, or for its whole gate.
func (o Override) names(f Finding) bool {
	key := cmp.Or(f.Key, string(f.Gate))
	return o.Gate == f.Gate && (o.Finding == "" || o.Finding == key || o.Doubt == key)
}

// overrideReason is the user's reason for ignoring a finding; "" when there is no valid override. Only soft gates
// can be overridden.
func overrideReason(s Snapshot, f Finding) string {
	if f.Passed || f.Kind != Soft {
		return ""
	}
	for _, o := range s.Overrides {
		if o.names(f) && o.ValidFor(s) {
			return o.Reason
		}
	}
	return ""
}

// whyOverrideIgnored says why the user's override for this gate does not apply; "" when there is no override for it.
func whyOverrideIgnored(s Snapshot, f Finding) (why string) {
	for _, o := range s.Overrides {
		switch {
		case o.Gate != f.Gate:
		case !o.names(f):
			why = fmt.Sprintf("the override for this gate is for the finding %s, not for %s", o.Finding, cmp.Or(f.Key, string(f.Gate)))
		case o.Revision != s.Set.UpdateRevision:
			return fmt.Sprintf("the override for this gate is for revision %q", o.Revision)
		case !s.Now.Before(o.Until):
			return "the override for this gate ended at " + o.Until.UTC().Format(time.RFC3339)
		}
	}
	return why
}
