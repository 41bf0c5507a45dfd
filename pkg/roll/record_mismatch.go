package roll

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// suspicionLasts is how long the second probe may take to come. Without a limit, one wrong reading could stop a
// cluster that is too busy ever to be seen at one index.
const suspicionLasts = 30 * time.Second

// noteMismatch begins, confirms or ends the Mismatch.
func noteMismatch(r *rollout.Record, o *Observed) {
	if m := r.Mismatch; m != (rollout.Mismatch{}) {
		a, b := o.Member(m.Pods[0]), o.Member(m.Pods[1])
		switch {
		case m.Confirmed && o.ResumeToken == m.Token(), outlivedBy(m, a, b):
			r.Mismatch = rollout.Mismatch{}
		case snapshot.Contradict(a, b):
			// A decision may update the record twice with one probe, but no write comes in between.
			r.Mismatch.Confirmed = m.Confirmed || r.Seq > m.Seq
			return
		case snapshot.Agree(a, b), !m.Confirmed && o.Probed && o.Now.Sub(m.Since) >= suspicionLasts:
			r.Mismatch = rollout.Mismatch{}
		default:
			return
		}
	}
	for j, b := range o.Members {
		if i := slices.IndexFunc(o.Members[:j], func(a snapshot.Member) bool { return snapshot.Contradict(a, b) }); i >= 0 {
			a := o.Members[i]
			r.Mismatch = rollout.Mismatch{
				Pods: [2]int{i, j}, Members: [2]snapshot.ID{a.ID, b.ID}, Applied: min(a.First.Applied, b.First.Applied),
				Seq: r.Seq, Since: o.Now.UTC().Truncate(time.Second),
			}
			return
		}
	}
}

// outlivedBy says that one of the two copies is gone, because its member was replaced, removed or restored.
func outlivedBy(m rollout.Mismatch, now ...snapshot.Member) bool {
	for i, member := range now {
		isOther := func(p snapshot.Peer) bool { return p.ID == m.Members[1-i] }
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

// MismatchToken is the value of the annotation etcdroll.dev/resume with which a person makes etcdroll forget a confirmed
// difference between two members. It is "" unless the status shows one: nobody must end it by resuming something else.
func (o Observed) MismatchToken() string {
	isShown := o.Blocked() && slices.Contains(o.Record.BlockedBy, string(guard.RevisionsConsistent))
	if !isShown || !o.ownsRecord() || !o.Record.Mismatch.Confirmed {
		return ""
	}
	return o.Record.Mismatch.Token()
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
	return o.Record.Mismatch.Confirmed && o.ResumeToken == o.Record.Mismatch.Token()
}
