package stored

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/oldnames"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/settings"
)

// State is what etcdroll has written into the annotations of a StatefulSet, in today's format.
type State struct {
	Status rollout.Status
	Record rollout.Record // with its History

	// An annotation that cannot be read counts as missing, and its error is for the log.
	RecordErr, HistoryErr error
}

// Read reads the status, the record and the history, whichever release has written them.
func Read(annotations map[string]string) State {
	s := State{Status: Status(annotations)}
	s.Record, s.RecordErr = parseRecord(annotations[keys.AnnotationRollout])
	history, err := parseHistory(annotations[keys.AnnotationHistory])
	if s.HistoryErr = err; len(history) > 0 { // otherwise a record of format version 1 may have brought its last rollout
		s.Record.History = history
	}
	completeFromHistory(&s.Record)
	return s
}

// Status is the part of Read that decodes no JSON, for callers that look at many StatefulSets.
func Status(annotations map[string]string) rollout.Status {
	return rollout.Status{
		Phase:             rollout.Phase(annotations[keys.AnnotationPhase]),
		ConvergedRevision: annotations[keys.AnnotationConvergedRevision],
		ConvergedRelease:  annotations[keys.AnnotationConverged],
		HaltedRevision:    annotations[keys.AnnotationHaltedRevision],
		HaltID:            annotations[keys.AnnotationHaltID],
		Reason:            oldnames.Current(oldnames.Reason, rollout.Reason(annotations[keys.AnnotationReason])),
		Message:           annotations[keys.AnnotationMessage],
		Unauthenticated:   annotations[keys.AnnotationAuthentication] == keys.AuthenticationNone,
	}
}

// parseRecord reads the record of the rollout from its annotation. Without the annotation,
// the record is empty. An unreadable annotation also gives an empty record, and an error for
// the log. This is safe, because a halt is stored in other annotations.
func parseRecord(text string) (rollout.Record, error) {
	if text == "" {
		return rollout.Record{}, nil
	}
	var r rollout.Record
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		return rollout.Record{}, fmt.Errorf("annotation %s: %w", keys.AnnotationRollout, err)
	}
	if r.Seq < 0 {
		return rollout.Record{}, fmt.Errorf("annotation %s: negative sequence %d", keys.AnnotationRollout, r.Seq)
	}
	migrate(text, &r)
	return r, nil
}

// parseHistory reads the history of rollouts from its annotation. No decision depends on the
// history, so the caller only logs the error of an unreadable annotation. The next write
// replaces the annotation.
func parseHistory(text string) ([]rollout.Summary, error) {
	if text == "" {
		return nil, nil
	}
	var history []rollout.Summary
	if err := json.Unmarshal([]byte(text), &history); err != nil {
		return nil, fmt.Errorf("annotation %s: %w", keys.AnnotationHistory, err)
	}
	return history, nil
}

// StatusAnnotations returns all annotations of the status. An empty value removes
// the annotation.
func StatusAnnotations(s rollout.Status) map[string]string {
	authentication := ""
	if s.Unauthenticated {
		authentication = keys.AuthenticationNone
	}
	return map[string]string{
		keys.AnnotationAuthentication:    authentication,
		keys.AnnotationPhase:             string(s.Phase),
		keys.AnnotationConvergedRevision: s.ConvergedRevision,
		keys.AnnotationConverged:         s.ConvergedRelease,
		keys.AnnotationHaltedRevision:    s.HaltedRevision,
		keys.AnnotationHaltID:            s.HaltID,
		keys.AnnotationReason:            string(s.Reason),
		keys.AnnotationMessage:           safetext.EachCause(s.Message, messageLength),
	}
}

// messageLength is the longest message in an annotation, in characters.
const messageLength = 2000

// maxRecord is the longest record and the longest history, in bytes. All annotations of an
// object, also those of other programs, share 256 KiB.
const maxRecord = 8 << 10

// EncodeRecord returns the record as JSON. If the text is too long, EncodeRecord leaves out
// more and more parts of the record, first those that only people read.
func EncodeRecord(r rollout.Record) (string, error) {
	r.Stops = slices.Clone(r.Stops[max(0, len(r.Stops)-10):]) // the last ten
	for i := range r.Stops {
		r.Stops[i].Message = safetext.EachCause(r.Stops[i].Message, 300)
	}
	shorten := []func(){
		func() {}, // the whole record
		func() { r.Stops, r.Overrides, r.Elections, r.Replaced = nil, nil, nil, nil },
		func() { r.Purpose = "" },
		// A problem that lasts would be found and written again at each check.
		func() { r.Evicted, r.Problems = nil, lookup.Where(r.Problems, rollout.PodProblem.Lasts) },
		func() { r.Remarks.Warnings, r.Remarks.Notes = cutShort(r.Remarks.Warnings), cutShort(r.Remarks.Notes) },
		func() { r.Jobs = withShortTexts(r.Jobs) },
		func() {
			if r.Recovery != nil {
				r.Recovery = new(*r.Recovery)
				r.Recovery.HaltMessage = safetext.EachCause(r.Recovery.HaltMessage, 300)
			}
		},
		func() {
			r.RecentRevisions = r.RecentRevisions[max(0, len(r.RecentRevisions)-settings.MaxRevisionsPerHour-1):]
		}, // one more than allowed halts the rollout
		func() { r.Starts, r.Revisions = nil, nil },
	}
	for _, leaveOut := range shorten {
		leaveOut()
		text, err := json.Marshal(r)
		if err != nil {
			return "", fmt.Errorf("encode record: %w", err)
		}
		if len(text) <= maxRecord {
			return string(text), nil
		}
	}
	return "", fmt.Errorf("the record does not fit into %d bytes", maxRecord)
}

// cutShort keeps the number of the texts, because the function writes again while it differs from what it has found.
func cutShort(texts []string) []string {
	const length = 60
	return lookup.Map(texts, func(text string) string { return safetext.OneLine(text, length) })
}

// withShortTexts never empties a failure, because it would then count as a pass.
func withShortTexts(jobs rollout.Jobs) rollout.Jobs {
	const length = 80
	jobs.NotChecked = nil
	for _, text := range []*string{
		&jobs.Trial.Failure, &jobs.Trial.LeftOut, &jobs.Trial.Refusal, &jobs.Skipped, &jobs.Dropped, &jobs.Problem, &jobs.Untried,
	} {
		*text = safetext.OneLine(*text, length)
	}
	if jobs.Current != nil {
		jobs.Current = new(*jobs.Current)
		jobs.Current.Failure = safetext.OneLine(jobs.Current.Failure, length)
	}
	if jobs.Rehearsal != nil {
		jobs.Rehearsal = new(*jobs.Rehearsal)
		jobs.Rehearsal.Failure = safetext.OneLine(jobs.Rehearsal.Failure, length)
	}
	return jobs
}

// HistoryLength is how many rollouts are kept.
const HistoryLength = 10

// EncodeHistory returns at most ten rollouts as JSON. If the text is too long, it leaves out details, those of the
// latest rollout last. If this is not enough, it returns "", because the history must not prevent a write.
func EncodeHistory(history []rollout.Summary) string {
	history = worthKeeping(history)
	latest := max(0, len(history)-1)
	for _, part := range [][]rollout.Summary{history[:latest], history[latest:]} {
		for _, leaveOut := range []func(*rollout.Summary){
			func(*rollout.Summary) {}, // the whole history
			func(r *rollout.Summary) {
				r.Restarted = r.Restarted || len(r.Pods) > 0
				r.Pods, r.Attempts, r.Overrides, r.Jobs = nil, nil, nil, rollout.Jobs{}
				r.Elections = slices.DeleteFunc(slices.Clone(r.Elections), func(e rollout.Election) bool { return e.Planned })
			},
			func(r *rollout.Summary) { r.Stops, r.Elections = nil, nil },
		} {
			for i := range part {
				leaveOut(&part[i])
				if text, err := json.Marshal(history); err == nil && len(text) <= maxRecord {
					return string(text)
				}
			}
		}
	}
	return ""
}

// waitsKept is how many entries of the history may be no rollout, but a wait for the members, as after a drain.
const waitsKept = 3

// worthKeeping first drops the rollouts that have touched no member, the oldest first. The last two always stay, so
// that a refused template can still be seen after its revert. A wait pushes out only other waits.
func worthKeeping(history []rollout.Summary) []rollout.Summary {
	var rollouts, waits []int
	for i, r := range history {
		if i > 0 && r.KeptAllPods(history[i-1]) && len(r.Unguarded)+len(r.Replaced) == 0 {
			waits = append(waits, i)
		} else {
			rollouts = append(rollouts, i)
		}
	}
	touchedNoMember := func(i int) bool {
		r := history[i]
		return !r.Restarted && len(r.Pods)+len(r.Unguarded)+len(r.Replaced)+r.LeaderMoves == 0
	}
	for len(rollouts) > HistoryLength {
		n := max(0, slices.IndexFunc(rollouts[:len(rollouts)-2], touchedNoMember))
		// Without the rollout before it, a wait would look like one itself.
		waits = slices.DeleteFunc(waits, func(i int) bool { return rollouts[n] < i && i < rollouts[n+1] })
		rollouts = slices.Delete(rollouts, n, n+1)
	}
	kept := slices.Concat(rollouts, waits[max(0, len(waits)-waitsKept):])
	slices.Sort(kept)
	return lookup.Map(kept, func(i int) rollout.Summary { return history[i] })
}

// ReleaseProblem checks the name of a rollout, which a user writes into the annotation etcdroll.dev/release. The
// user can then wait for this name with kubectl wait --for=jsonpath=...=NAME, but kubectl does not understand every
// text.
func ReleaseProblem(name string) *rollout.ConfigProblem {
	const maxLength = 256
	if !strings.ContainsAny(name, "=\n") && len(name) <= maxLength {
		return nil
	}
	return settings.Invalid("annotation %s: %s contains \"=\", a line break or more than %d characters; use a plain name such as v42 or a commit hash",
		keys.AnnotationRelease, safetext.Quoted(name), maxLength)
}

// completeFromHistory gives its Base to the record of a rollout that an earlier version has begun. That version looked
// the revision up in the history.
func completeFromHistory(r *rollout.Record) {
	for _, earlier := range slices.Backward(r.History) {
		if r.Base == "" && r.UID != "" && !r.Done && !earlier.Superseded {
			r.Base = earlier.Target
		}
	}
}
