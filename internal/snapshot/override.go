package snapshot

import "time"

// Gate is the name of a check that must pass before a pod is taken down. The name is a
// statement that is true when the gate passes.
type Gate string

// Override is the user's wish to replace pods although one safety check (a soft gate) fails. It is valid only for
// the rollout to one revision.
type Override struct {
	Gate     Gate
	Finding  string // the Key of one finding; "" for all findings of the gate
	Doubt    string // a second Key that it covers, which says that the fault in Finding cannot be ruled out; mostly ""
	Revision string
	Until    time.Time
	Reason   string
}

// ValidFor says that the override counts now. It needs a reason, and is valid for one revision until it expires.
func (o Override) ValidFor(s Snapshot) bool {
	return o.Revision == s.Set.UpdateRevision && o.Revision != "" && s.Now.Before(o.Until) && o.Reason != ""
}
