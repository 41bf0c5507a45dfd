package roll

import (
	"fmt"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// A member that defragments or receives a snapshot answers no Status, like one that hangs. etcd's metrics tell the two
// apart. A restart would only throw the work away, so etcdroll neither repairs nor halts meanwhile.

const (
	// busyLimit ends the wait, because the work itself can hang, for example on a disk.
	busyLimit = 30 * time.Minute
	// busyLingers bridges a reading of the metrics that is lost, and the time until the member has caught up and is Ready.
	busyLingers = time.Minute
)

func isOverLimit(s rollout.BusySpell) bool { return s.Seen.Sub(s.Since) >= busyLimit }

// spellOf is the recorded spell, brought up to date. One that is over its limit lasts until the member is well again.
func (o *Observed) spellOf(i int) (spell rollout.BusySpell, exists bool) {
	pod := o.Pod(i)
	isWell := pod.Ready && serves(o.Member(i))
	if isWell || pod.Missing() || !o.runs(i) {
		return spell, false
	}
	spell, exists = o.Record.Busy[pod.UID]
	if exists && isOverLimit(spell) {
		return spell, true
	}
	exists = exists && !o.hasLasted(spell.Seen, busyLingers)
	switch what := o.Busy(i); {
	case what == "":
		return spell, exists
	case !exists:
		return rollout.BusySpell{What: what, Since: o.Now, Seen: o.Now}, true
	case o.hasLasted(spell.Seen, noteChecksEvery):
		spell.What, spell.Seen = what, o.Now
	}
	return spell, true
}

// busyWith is "" unless etcdroll waits for the work of this member.
func (o *Observed) busyWith(i int) string {
	if spell, exists := o.spellOf(i); exists && !isOverLimit(spell) {
		return spell.What
	}
	return ""
}

func (o *Observed) isBusy(i int) bool { return o.busyWith(i) != "" }

func noteBusyMembers(r *rollout.Record, o *Observed) {
	if !o.Probed {
		return
	}
	r.Busy = nil
	for i, pod := range o.Pods {
		if spell, exists := o.spellOf(i); exists {
			r.Busy = copied(r.Busy)
			r.Busy[pod.UID] = spell
		}
	}
}

// whyBusy says what etcdroll waits for, and how long; "" if no member is busy.
func (v *view) whyBusy() string {
	var parts []string
	for _, i := range v.o.podsWhere(v.o.isBusy) {
		spell, _ := v.o.spellOf(i)
		parts = append(parts, fmt.Sprintf("etcdroll waits while %s %s, at most until %s",
			v.o.Set.PodName(i), spell.What, spell.Since.Add(busyLimit).UTC().Format(time.RFC3339)))
	}
	return strings.Join(parts, "; ")
}

// onlyBusyMembersFail says that their work explains why gates do not pass.
func (v *view) onlyBusyMembersFail() bool {
	failsAnyway := func(i int) bool { return !serves(v.o.Member(i)) && !v.o.isBusy(i) }
	return v.o.anyPod(v.o.isBusy) && !v.o.anyPod(failsAnyway)
}

// awaitBusyMembers is for a step. A problem that it has noted before may have been this work, so its time begins again.
func (v *view) awaitBusyMembers(step rollout.Step) Decision {
	d := v.waitVisibly(rollout.ReasonMemberBusy, step.Index, inASecond, v.whyBusy())
	if step.ProblemAt.IsZero() {
		return v.unlessReported(d)
	}
	d.Write.Record.Step.ProblemAt, d.Write.Record.Step.LowestApplied = time.Time{}, 0
	return d
}
