package roll

import (
	"slices"
	"strconv"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Mismatch says that the revisions of two members have contradicted each other. Under load, many probes cannot compare
// them, and one such probe would be enough to restart a member. So the gate RevisionsConsistent fails while the record
// has a Mismatch.
type Mismatch struct {
	Pods    [2]int      `json:"pods"`
	Members [2]guard.ID `json:"members"`
	Applied uint64      `json:"applied"` // an index that both had applied
	Seq     int64       `json:"seq"`     // of the record that the first probe has found
	Since   time.Time   `json:"since"`

	// Confirmed says that a second probe has shown it too. One can be wrong, because etcd reads its revision and its
	// applied index without a common lock.
	Confirmed bool `json:"confirmed,omitempty"`
}

// suspicionLasts is how long the second probe may take to come. Without a limit, one wrong reading could stop a
// cluster that is too busy ever to be seen at one index.
const suspicionLasts = 30 * time.Second

// noteMismatch begins, confirms or ends the Mismatch.
func (r *Record) noteMismatch(o *Observed) {
	if m := r.Mismatch; m != (Mismatch{}) {
		a, b := o.Member(m.Pods[0]), o.Member(m.Pods[1])
		switch {
		case m.Confirmed && o.ResumeToken == m.token(), m.outlivedBy(a, b):
			r.Mismatch = Mismatch{}
		case guard.Contradict(a, b):
			// A decision may update the record twice with one probe, but no write comes in between.
			r.Mismatch.Confirmed = m.Confirmed || r.Seq > m.Seq
			return
		case guard.Agree(a, b), !m.Confirmed && o.Probed && o.Now.Sub(m.Since) >= suspicionLasts:
			r.Mismatch = Mismatch{}
		default:
			return
		}
	}
	for j, b := range o.Members {
		if i := slices.IndexFunc(o.Members[:j], func(a guard.Member) bool { return guard.Contradict(a, b) }); i >= 0 {
			a := o.Members[i]
			r.Mismatch = Mismatch{
				Pods: [2]int{i, j}, Members: [2]guard.ID{a.ID, b.ID}, Applied: min(a.First.Applied, b.First.Applied),
				Seq: r.Seq, Since: o.Now.UTC().Truncate(time.Second),
			}
			return
		}
	}
}

// outlivedBy says that one of the two copies is gone, because its member was replaced, removed or restored.
func (m Mismatch) outlivedBy(now ...guard.Member) bool {
	for i, member := range now {
		isOther := func(p guard.Peer) bool { return p.ID == m.Members[1-i] }
		switch {
		case member.Reached && member.ID != m.Members[i]:
			return true
		case !serves(member):
		case member.Peers != nil && !slices.ContainsFunc(member.Peers, isOther):
			return true
		case member.Last.Applied < m.Applied: // a restore can keep all IDs, but begins a new log
			return true
		}
	}
	return false
}

// token names this Mismatch in the annotation etcdroll.dev/resume, so that a late request cannot end a newer one.
func (m Mismatch) token() string { return "mismatch-" + strconv.FormatInt(m.Seq, 10) }

// pods is nil without a Mismatch.
func (m Mismatch) pods() []int {
	if m == (Mismatch{}) {
		return nil
	}
	return m.Pods[:]
}

// MismatchToken is the value of the annotation etcdroll.dev/resume with which a person makes etcdroll forget a confirmed
// difference between two members. It is "" unless the status shows one: nobody must end it by resuming something else.
func (o Observed) MismatchToken() string {
	isShown := o.Blocked() && slices.Contains(o.Record.BlockedBy, string(guard.RevisionsConsistent))
	if !isShown || !o.ownsRecord() || !o.Record.Mismatch.Confirmed {
		return ""
	}
	return o.Record.Mismatch.token()
}

// mismatchChanged says that the record must be written for its Mismatch, also after a refused eviction.
// Otherwise, a decision with nothing to do has not asked the members.
func (v *view) mismatchChanged(d Decision) bool {
	hasLooked := !d.NothingToDo() || v.o.Intent.Kind == Evict && v.o.Set.Managed && !v.o.Set.Deleting
	canBeNoted := (v.o.RecordUnfinished() || v.rec.Done) && v.o.Set.StatusCurrent()
	return hasLooked && canBeNoted && v.rec.Mismatch != v.o.Record.Mismatch
}

// forgetsMismatch says that a person has asked for that, and the request must now be removed.
func (o *Observed) forgetsMismatch() bool {
	return o.Record.Mismatch.Confirmed && o.ResumeToken == o.Record.Mismatch.token()
}
