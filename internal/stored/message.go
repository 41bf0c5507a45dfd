package stored

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
)

// commandOfFunction matches only the kinds of command that the function writes, without any syntax of the shell. A message
// also quotes pods and Jobs, whose words must not become advice.
var commandOfFunction = regexp.MustCompile(`^(.*); ([^;]*run): (kubectl (?:` +
	`etcdroll (?:(?:resume|approve|pause|status|disarm|plan) [a-z0-9.-]+|doctor) -n [a-z0-9-]+(?: --halt-id=[a-z0-9-]+)?|` +
	`-n [a-z0-9-]+ (?:logs job/|describe statefulset )[a-z0-9.-]+|` +
	`-n [a-z0-9-]+ annotate (?:secret|cronjob) [a-z0-9.-]+ --overwrite etcdroll\.dev/statefulset=[a-z0-9.,-]+` +
	`(?: --field-manager=[a-z-]+)?))$`)

// ReadMessage reads what the function has stored as one text, in an annotation or an Event. In every release, a command
// comes last, as in "WHAT; PURPOSE, run: COMMAND".
func ReadMessage(text string) (m advice.Message) {
	m.Fact, m.Proposal = deletion.Cut(text)
	if found := commandOfFunction.FindStringSubmatch(m.Fact); found != nil {
		m.Fact, m.Words, m.Command = found[1], found[2], found[3]
	}
	m.InSettingsFile = strings.HasPrefix(m.Fact, settings.ConfigKey+":")
	return m
}

// Report is the message of a status, with what the record knows about it.
type Report struct {
	advice.Message
	// Cures says that the command is the way out. Any other only shows more.
	Cures bool
	// Problem is the part of the message that is about the settings or the credentials; nil if there is none.
	Problem *rollout.ConfigProblem
	// Names has the keys of the findings that the message lists.
	Names []string
}

// ReadReport takes a status and the record of the same write.
func ReadReport(status rollout.Status, record rollout.Record) Report {
	r := Report{Message: ReadMessage(status.Message)}
	switch {
	case record.Command == "", r.Proposal.Action != 0:
	case r.Command == record.Command:
		r.Cures = true
	case strings.HasSuffix(r.Fact, ": "+record.Command): // nobody can judge this command again, so it goes
		r.Fact = r.Fact[:max(0, strings.LastIndex(strings.TrimSuffix(r.Fact, record.Command), "; "))]
	}
	for _, reason := range []rollout.Reason{rollout.ReasonConfigInvalid, rollout.ReasonCredentialsInvalid, rollout.ReasonForeignSecret} {
		// If the gates have findings too, the problem comes after them.
		_, end, isCut := strings.Cut(r.String(), "; "+string(reason)+": ")
		if status.Reason == reason || isCut && slices.Contains(record.Findings, string(reason)) {
			r.Problem, r.Names = &rollout.ConfigProblem{Reason: reason, Message: cmp.Or(end, r.String())}, []string{string(reason)}
			break
		}
	}
	if status.Reason == rollout.ReasonGatesFailed || r.Problem != nil {
		r.Names = slices.Concat(r.Names, record.Findings, record.BlockedBy)
	}
	return r
}

// Has says that the function has reported this very problem.
func (r Report) Has(p rollout.ConfigProblem) bool {
	return r.Problem != nil && r.Problem.Message == p.Message
}
