package roll

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// The function is blind if Kubernetes calls a pod Ready, and the function gets no word from any member. A NetworkPolicy,
// a service mesh or a missing permission does that to a healthy etcd, so it is no evidence against an eviction.

const (
	// blindLimit is how long a blind function refuses evictions. The webhook waits as long for one that does not answer.
	blindLimit = 2 * time.Minute
	// blindLingers bridges the pauses of a tool that retries seldom. After a longer one, the time begins again.
	blindLingers = 10 * time.Minute
)

// Blindness says that the function was blind, and that no check has reached a member since. The function keeps nothing in
// memory, so the record has the time.
type Blindness struct {
	Seconds int       `json:"seconds,omitempty"` // for which it had lasted at Checked
	Checked time.Time `json:"checked"`
}

// isBlind is false as soon as there is evidence: a member has answered, has refused the credentials or shows its work in
// its metrics, or a mistake in the configuration has kept the function from asking.
func (o *Observed) isBlind() bool {
	if !o.Probed || !o.anyPod(o.readyButUnreachable) || o.anyPod(o.hasShownLife) {
		return false
	}
	problem := o.ConfigProblem
	return problem == nil || problem.Forbidden || slices.ContainsFunc(o.Members, givesNoAnswer)
}

func (o *Observed) hasShownLife(i int) bool {
	return o.Member(i).Reached || o.refusesCredentials(i) || o.Busy(i) != ""
}

func (o *Observed) refusesCredentials(i int) bool {
	refusals := []guard.Problem{guard.CertificateRefused, guard.Unauthenticated, guard.PermissionDenied}
	return slices.Contains(refusals, o.Member(i).Problem)
}

// lasted counts at most gapInChecks of the time since the last check, so that two failures far apart are no two minutes.
func (b Blindness) lasted(now time.Time) time.Duration {
	unchecked := now.Sub(b.Checked)
	if unchecked > blindLingers {
		return 0
	}
	return time.Duration(b.Seconds)*time.Second + min(unchecked, gapInChecks)
}

// noteBlindness begins, measures or ends it.
func (r *Record) noteBlindness(o *Observed) {
	every := noteChecksEvery
	if time.Duration(r.Blind.Seconds)*time.Second >= blindLimit {
		// Nothing is left to count. The record only has to show that it lasts.
		every = blindLimit
	}
	switch {
	case o.anyPod(o.hasShownLife):
		r.Blind = Blindness{}
	case o.isBlind() && o.Now.Sub(r.Blind.Checked) >= every:
		now := o.Now.UTC().Truncate(time.Second)
		r.Blind = Blindness{Seconds: int(r.Blind.lasted(now).Seconds()), Checked: now}
	}
}

// blindnessChanged says that the record must be written, even after a refused eviction or beside a wait. Only a drain needs
// the time. But the end always counts, or a later lost answer would find the two minutes over.
func (v *view) blindnessChanged() bool {
	if !v.o.Probed || !v.o.Set.StatusCurrent() || v.rec.Blind == v.o.Record.Blind {
		return false
	}
	return v.o.Intent.Kind == Evict || v.rec.Blind == Blindness{}
}
