package rollout

import "reflect"

// This file declares once, for each field of the record, what resets it. Apart from that, a field changes only when
// etcdroll learns something new about it, or when a rule shortens a count. Of the record of another StatefulSet, only the
// History, the sequence number and what is at stake are kept.

// occasion is something that resets fields of the record. Occasions combine with |.
type occasion uint16

const never occasion = 0

const (
	// NewRollout is the beginning of any rollout: for a new template, or for the same one after scaling, an outdated pod
	// or an eviction. A revert is a new template like any other.
	NewRollout occasion = 1 << iota
	// TemplateChange comes on top of newRollout if the template has changed.
	TemplateChange
	// FreshStart comes on top of newRollout if the rollout before had finished.
	FreshStart

	Convergence // the rollout finishes
	Sleep       // the StatefulSet has neither replicas nor pods
	BlockChange // a block ends, or another one is reported
	HaltChange  // a halt begins, or ends by a resume
	// ManualResume comes on top of haltChange if a person resumes, and not the setting autoResume.
	ManualResume
)

// Trait is what else must be known about a field. Traits combine with |.
type Trait uint8

const Plain Trait = 0

const (
	// Edited is a map, slice or pointer whose content is changed in place, so clone copies it. Any other field is only
	// replaced as a whole.
	Edited Trait = 1 << iota
	// AtStake is dangerous to lose: without it, a rollout could go on that must not, or skip a hook. Observed.AtStake
	// reads only these fields, and a test compares the two. The others are found out again, or only cost history, a wait
	// or further attempts.
	AtStake
)

// Lifetime is the declaration of some fields.
type Lifetime struct {
	resetBy occasion
	Traits  Trait
	Fields  []any // pointers into the record
}

// Lifetimes names each field of r once.
func (r *Record) Lifetimes() []Lifetime {
	j := &r.Jobs
	return []Lifetime{
		// What is true of the StatefulSet, its pods and its data, whatever is rolled out.
		{never, AtStake, []any{&r.UID, &r.Mismatch}},
		{never, Plain, []any{&r.Seq, &r.EverConverged, &r.BeforeBase, &r.History, &r.Dropped, &r.Repeats}},
		{never, Plain, []any{&r.SilentSince, &r.SilenceChecked, &r.Busy, &r.Blind, &r.Placements, &r.OldEntries}},
		{never, Plain, []any{&r.Problems, &r.Evicted, &r.Parts, &r.MissingSince}},
		{Sleep, Plain, []any{&r.Eviction, &r.Starts}},
		{Sleep | ManualResume, Plain, []any{&r.BrokenLink}},
		{Sleep | ManualResume, AtStake, []any{&r.Doubt}},

		// The members and their elections. A template that interrupts a rollout must hide no change of them. But before a
		// resume, a person may have replaced a member.
		{FreshStart | Sleep | ManualResume, Plain, []any{&r.Cluster}},
		{FreshStart | Sleep | ManualResume, Edited, []any{&r.Members}},
		{FreshStart | Sleep, Plain, []any{&r.Term}},
		{FreshStart, Plain, []any{&r.UnplannedAt, &r.UnwatchedSince}},

		// What is under way, and must be followed to its end even if the template changes.
		{FreshStart | Convergence | Sleep | HaltChange, Edited, []any{&r.Step}},
		{FreshStart | Convergence | Sleep, Plain, []any{&r.UnconfirmedMove, &r.Drains}},
		{Convergence | Sleep, Plain, []any{&r.Promotion, &r.Revisions}},
		{Convergence, AtStake, []any{&j.Current}},
		{Convergence, Plain, []any{&r.FoundUnlockedAt, &r.OldVersion, &r.Asleep, &r.Spread, &r.ScaledFrom}},

		// The counts that end in a halt. After a person has resumed, each limit counts from 0 again.
		{NewRollout | Convergence | ManualResume, Edited, []any{&r.Attempts, &r.MoveTries}},
		{NewRollout | ManualResume, Plain, []any{&r.Contention}},
		{NewRollout | Convergence | ManualResume, Plain, []any{&r.Probation}},
		{FreshStart | Convergence | ManualResume, Edited, []any{&r.RecentRevisions}},

		// What is known about one rollout, and stays to be read after its end.
		{NewRollout, AtStake, []any{&r.Target, &r.Done}},
		{NewRollout, Plain, []any{&r.FirstSeq, &r.Generation, &r.Started, &r.LeaderMoves, &r.MovedAt, &r.WorstLag}},
		{NewRollout, Plain, []any{&r.UnplannedElections, &r.Unguarded, &r.DNSCacheSeconds, &r.Remarks, &r.Remarked}},
		{NewRollout, Plain, []any{&r.GatesPassed, &r.VerdictIsDue, &r.WaitsUntil, &r.NeedsTurn}},
		{NewRollout, Plain, []any{&r.InsistedAt}},
		{NewRollout | Sleep, Plain, []any{&r.FirstTerm}},
		{TemplateChange, Plain, []any{&r.StartedRefused}},

		// What only an unfinished rollout needs. Its summary keeps what people want to know.
		{NewRollout | Convergence, AtStake, []any{&r.Base, &j.Rehearsal, &j.Refused, &j.Owed}},
		{NewRollout | Convergence, Edited, []any{&r.Pods, &r.Stops, &r.Overrides, &r.About}},
		{NewRollout | Convergence, Plain, []any{&r.Hold, &r.PromotedForNode, &r.HeldMove, &r.Elections, &r.Replaced}},
		{NewRollout | Convergence, Plain, []any{
			&j.Rehearsals, &j.FirstPassed, &j.NotChecked, &j.Version, &j.NoNode, &j.RefusedAt, &j.Retried,
			&j.Trial, &j.Undecided, &j.Skipped, &j.Dropped, &j.Early, &j.Tried, &j.Untried,
			&j.Before, &j.BeforeJob, &j.BeforeRuns, &j.BeforeFor, &j.Reported, &j.Problem, &j.Denied,
		}},
		{NewRollout | Convergence | Sleep, Plain, []any{&r.Woke}},

		// What stands behind the block or the halt that the status shows.
		{NewRollout | BlockChange, Edited | AtStake, []any{&r.BlockedBy}},
		{NewRollout | BlockChange, AtStake, []any{&r.Findings}},
		{NewRollout | BlockChange, Plain, []any{&r.Refused, &r.BlockedWhile, &r.AlsoWaits, &r.RehearsalSays}},
		{NewRollout | BlockChange, Plain, []any{&r.Command, &r.Purpose, &r.Losses}},
		{NewRollout | Convergence | HaltChange, Plain, []any{&r.Recovery, &r.PassingHalt}},
	}
}

// repeatsResetBy continues the table for the entries of Record.Repeats. The other kinds only expire.
var repeatsResetBy = map[WriteKind]occasion{
	WritesRevision: TemplateChange | ManualResume | Convergence,
	ReplacesPod:    TemplateChange | ManualResume | Convergence,
	MovesLeader:    TemplateChange | ManualResume,
	CreatesJob:     Convergence,
}

// Reset gives the zero value to each field whose lifetime ends on one of these occasions.
func (r *Record) Reset(now occasion) {
	r.eachField(func(l Lifetime) bool { return l.resetBy&now != 0 }, reflect.Value.SetZero)
	r.KeepWrites(func(w Repetition) bool { return repeatsResetBy[w.Kind]&now == 0 })
}

// Clone returns a record that a decision can edit without changing the observation. Its edited maps are never nil.
func (r Record) Clone() Record {
	r.eachField(func(l Lifetime) bool { return l.Traits&Edited != 0 }, unshare)
	return r
}

// eachField applies change to the fields whose declaration matches.
func (r *Record) eachField(matches func(Lifetime) bool, change func(field reflect.Value)) {
	for _, l := range r.Lifetimes() {
		if !matches(l) {
			continue
		}
		for _, pointer := range l.Fields {
			change(reflect.ValueOf(pointer).Elem())
		}
	}
}

// unshare replaces a map, a slice or a pointer with one to a copy of its content. A nil map becomes an empty one.
func unshare(field reflect.Value) {
	switch kind := field.Kind(); {
	case kind == reflect.Map:
		own := reflect.MakeMap(field.Type())
		for key, value := range field.Seq2() {
			own.SetMapIndex(key, value)
		}
		field.Set(own)
	case field.IsNil():
	case kind == reflect.Slice:
		field.Set(reflect.AppendSlice(reflect.Zero(field.Type()), field))
	default:
		own := reflect.New(field.Type().Elem())
		own.Elem().Set(field.Elem())
		field.Set(own)
	}
}
