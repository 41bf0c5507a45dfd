package stored

import (
	"regexp"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/deletion"
)

// commandOfFunction matches only the kinds of command that the function writes, without any syntax of the shell. A message
// also quotes pods and Jobs, whose words must not become advice.
var commandOfFunction = regexp.MustCompile(`^(.*); ([^;]*run): (kubectl (?:` +
	`etcdroll (?:resume|approve|pause|status|disarm|plan) [a-z0-9.-]+ -n [a-z0-9-]+|` +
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
	return m
}
