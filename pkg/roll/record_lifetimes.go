package roll

import "reflect"

// This file declares once, for each field of the record, what resets it. Apart from that, a field changes only when
// etcdroll learns something new about it, or when a rule shortens a count. Of the record of another StatefulSet, only the
// History, the sequence number and what is at stake are kept.

// occasion is something that resets fields of the record. Occasions combine with |.
type occasion uint16

const never occasion = 0

const (
	// newRollout is the beginning of any rollout: for a new template, or for the same one after scaling, an outdated pod
	// or an eviction. A revert is a new template like any other.
	newRollout occasion = 1 << iota
	// templateChange comes on top of newRollout if the template has changed.
	templateChange
	// freshStart comes on top of newRollout if the rollout before had finished.
	freshStart

	convergence // the rollout finishes
	sleep       // the StatefulSet has neither replicas nor pods
	blockChange // a block ends, or another one is reported
	haltChange  // a halt begins, or ends by a resume
	// manualResume comes on top of haltChange if a person resumes, and not the setting autoResume.
	manualResume
)

// trait is what else must be known about a field. Traits combine with |.
type trait uint8

const plain trait = 0

const (
	// edited is a map, slice or pointer whose content is changed in place, so clone copies it. Any other field is only
	// replaced as a whole.
	edited trait = 1 << iota
	// atStake is dangerous to lose: without it, a rollout could go on that must not, or skip a hook. Observed.AtStake
	// reads only these fields, and a test compares the two. The others are found out again, or only cost history, a wait
	// or further attempts.
	atStake
)

// lifetime is the declaration of some fields.
type lifetime struct {
	resetBy occasion
	Traits  trait
	Fields  []any // pointers into the record
}

// lifetimes names each field of r once.
func (r *Record) lifetimes() []lifetime {
	j := &r.Jobs
	return []lifetime{
		// What is true of the StatefulSet, its pods and its data, whatever is rolled out.
		{never, atStake, []any{&r.UID, &r.Mismatch}},
		{never, plain, []any{&r.Seq, &r.EverConverged, &r.BeforeBase, &r.History, &r.Dropped, &r.Repeats}},
		{never, plain, []any{&r.SilentSince, &r.SilenceChecked, &r.Busy, &r.Blind, &r.Placements, &r.OldEntries}},
		{sleep, plain, []any{&r.Eviction, &r.Starts}},
		{sleep | manualResume, plain, []any{&r.BrokenLink}},
		{sleep | manualResume, atStake, []any{&r.Doubt}},

		// The members and their elections. A template that interrupts a rollout must hide no change of them. But before a
		// resume, a person may have replaced a member.
		{freshStart | sleep | manualResume, plain, []any{&r.Cluster}},
		{freshStart | sleep | manualResume, edited, []any{&r.Members}},
		{freshStart | sleep, plain, []any{&r.Term}},
		{freshStart, plain, []any{&r.UnplannedAt, &r.UnwatchedSince}},

		// What is under way, and must be followed to its end even if the template changes.
		{freshStart | convergence | sleep | haltChange, edited, []any{&r.Step}},
		{freshStart | convergence | sleep, plain, []any{&r.UnconfirmedMove, &r.Drains}},
		{convergence | sleep, plain, []any{&r.Promotion, &r.Revisions}},
		{convergence, atStake, []any{&j.Current}},
		{convergence, plain, []any{&r.FoundUnlockedAt, &r.OldVersion, &r.Asleep, &r.Spread, &r.ScaledFrom}},

		// The counts that end in a halt. After a person has resumed, each limit counts from 0 again.
		{newRollout | convergence | manualResume, edited, []any{&r.Attempts, &r.MoveTries}},
		{newRollout | manualResume, plain, []any{&r.Contention}},
		{freshStart | convergence | manualResume, edited, []any{&r.RecentRevisions}},

		// What is known about one rollout, and stays to be read after its end.
		{newRollout, atStake, []any{&r.Target, &r.Done}},
		{newRollout, plain, []any{&r.FirstSeq, &r.Generation, &r.Started, &r.LeaderMoves, &r.MovedAt, &r.WorstLag}},
		{newRollout, plain, []any{&r.UnplannedElections, &r.Unguarded, &r.DNSCacheSeconds, &r.Remarks, &r.Remarked}},
		{newRollout, plain, []any{&r.GatesPassed, &r.VerdictIsDue, &r.WaitsUntil, &r.NeedsTurn}},
		{newRollout, plain, []any{&r.MissingSince, &r.InsistedAt}},
		{newRollout | sleep, plain, []any{&r.FirstTerm}},
		{templateChange, plain, []any{&r.StartedRefused}},

		// What only an unfinished rollout needs. Its summary keeps what people want to know.
		{newRollout | convergence, atStake, []any{&r.Base, &j.Rehearsal, &j.Refused, &j.Owed}},
		{newRollout | convergence, edited, []any{&r.Pods, &r.Stops, &r.Overrides, &r.About}},
		{newRollout | convergence, plain, []any{&r.Hold, &r.PromotedForNode, &r.Elections, &r.Replaced}},
		{newRollout | convergence, plain, []any{
			&j.Rehearsals, &j.FirstPassed, &j.NotChecked, &j.Version, &j.NoNode, &j.RefusedAt, &j.Retried,
			&j.Trial, &j.Undecided, &j.Skipped, &j.Dropped, &j.Early, &j.Tried, &j.Untried,
			&j.Before, &j.BeforeRuns, &j.BeforeFor, &j.Reported, &j.Problem,
		}},
		{newRollout | convergence | sleep, plain, []any{&r.Woke}},

		// What stands behind the block or the halt that the status shows.
		{newRollout | blockChange, edited | atStake, []any{&r.BlockedBy}},
		{newRollout | blockChange, atStake, []any{&r.Findings}},
		{newRollout | blockChange, plain, []any{&r.Refused, &r.BlockedWhile, &r.AlsoWaits, &r.RehearsalSays}},
		{newRollout | blockChange, plain, []any{&r.Command, &r.Purpose, &r.Losses}},
		{newRollout | convergence | haltChange, plain, []any{&r.Recovery, &r.PassingHalt}},
	}
}

// repeatsResetBy continues the table for the entries of Record.Repeats. The other kinds only expire.
var repeatsResetBy = map[writeKind]occasion{
	writesRevision: templateChange | manualResume | convergence,
	replacesPod:    templateChange | manualResume | convergence,
	movesLeader:    templateChange | manualResume,
	createsJob:     convergence,
}

// reset gives the zero value to each field whose lifetime ends on one of these occasions.
func (r *Record) reset(now occasion) {
	r.eachField(func(l lifetime) bool { return l.resetBy&now != 0 }, reflect.Value.SetZero)
	r.keepWrites(func(w repetition) bool { return repeatsResetBy[w.Kind]&now == 0 })
}

// clone returns a record that a decision can edit without changing the observation. Its edited maps are never nil.
func (r Record) clone() Record {
	r.eachField(func(l lifetime) bool { return l.Traits&edited != 0 }, unshare)
	return r
}

// eachField applies change to the fields whose declaration matches.
func (r *Record) eachField(matches func(lifetime) bool, change func(field reflect.Value)) {
	for _, l := range r.lifetimes() {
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
