package advice

import (
	"cmp"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/etcdroll/etcdroll/internal/deletion"
)

// Message is what the function says about a StatefulSet.
type Message struct {
	Fact string
	// Words lead to the command, as in "to continue, run". Both are empty if there is none.
	Words, Command string
	// Proposal stands for a command that can stop a member. That was safe when the function wrote it, and may not be now.
	// So the message does not have it, and whoever wants to show it asks package deletion again.
	Proposal deletion.Proposal
	// InSettingsFile says that the fact is a mistake in config.yaml.
	InSettingsFile bool
}

// String is the message as the function has worded it, without the proposal.
func (m Message) String() string {
	if m.Command == "" {
		return m.Fact
	}
	return m.Fact + "; " + m.Words + ": " + m.Command
}

var wordRun = regexp.MustCompile(`(?:^|,? )run$`)

// Advice has the command, with words that begin a sentence. It is empty if there is none.
func (m Message) Advice() Advice {
	if m.Command == "" {
		return Advice{}
	}
	purpose := cmp.Or(wordRun.ReplaceAllString(m.Words, ""), "next")
	if before, isAlternative := strings.CutSuffix(purpose, ", or"); isAlternative {
		purpose = before + ". Otherwise"
	}
	if firstWord, _, _ := strings.Cut(purpose, " "); strings.Contains(firstWord, "-") { // the name of a pod keeps its case
		return Say("").Run(purpose, m.Command)
	}
	first, size := utf8.DecodeRuneInString(purpose)
	return Say("").Run(string(unicode.ToUpper(first))+purpose[size:], m.Command)
}
