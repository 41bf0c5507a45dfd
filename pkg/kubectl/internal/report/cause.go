package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
)

// cause is what a person should look at first. Its zero value is none.
type cause struct {
	// predicate and code make the headline, unless a halt or a block has its own.
	predicate, code string
	// key names the finding of a gate, if the cause is one.
	key        string
	evidence   []string
	advice     advice.Advice
	lastResort advice.Advice

	// endsByRepair says that etcdroll is about to replace the one pod that is down.
	endsByRepair bool
}

// The predicates, which follow the name of the StatefulSet.
const (
	isNotHealthy   = "is not healthy"
	needsAttention = "needs attention"
	cannotRollOut  = "cannot be rolled out"
)

func (c cause) exists() bool { return len(c.evidence) > 0 }

// describe names every finding, and advises on the first.
func describe(predicate string, list []diagnosis.Finding) cause {
	if len(list) == 0 {
		return cause{}
	}
	evidence := lookup.Map(list, diagnosis.Finding.String)
	return cause{predicate: predicate, code: string(list[0].Cause), evidence: evidence, advice: list[0].Remedy.Advice}
}

// setCause also fills the fields for programs, which have each part as one text.
func (s *Status) setCause(c cause) {
	subject := advice.Subject{Set: s.observed.Set}
	c.advice, c.lastResort = c.advice.For(subject), c.lastResort.For(subject)
	s.cause, s.Cause = c, strings.Join(c.evidence, "; ")
	if c.key != "" {
		s.Cause = c.key + ": " + s.Cause
	}
	s.Advice, s.LastResort = s.Flags.Advice(c.advice), s.Flags.Advice(c.lastResort)
}

func (s *Status) setRemedy(advice advice.Advice) { s.remedy, s.Remedy = advice, s.Flags.Advice(advice) }

func (s *Status) addNote(note advice.Advice) { s.Notes = append(s.Notes, s.remember(note)) }

func (s *Status) addWarning(warning advice.Advice) {
	s.Warnings = append(slices.Clip(s.Warnings), s.remember(warning))
}

// remember returns a note or a warning as text. It keeps the parts, so that the command is printed whole, and only once.
func (s *Status) remember(note advice.Advice) string {
	note.Command = s.Flags.Command(note.Command)
	s.noteParts[note.String()] = note
	return note.String()
}

func (s Status) partsOf(note string) advice.Advice {
	return cmp.Or(s.noteParts[note], advice.Say(note))
}
