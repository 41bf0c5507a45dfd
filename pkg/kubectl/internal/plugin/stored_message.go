package plugin

import (
	"cmp"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/etcdroll/etcdroll/internal/advice"
)

// The function stores its message as one text, in an annotation or an Event. In every release, a command comes last, as
// in "WHAT; PURPOSE, run: COMMAND". This file reads that format.

// commandOfFunction matches only the kinds of command that the function writes, without any syntax of the shell. A message
// also quotes pods and Jobs, whose words must not become advice. Package deletion reads the commands that delete a pod.
var commandOfFunction = regexp.MustCompile(`^(.*); ([^;]*run): (kubectl (?:` +
	`etcdroll (?:resume|approve|pause|status|disarm|plan) [a-z0-9.-]+ -n [a-z0-9-]+|` +
	`-n [a-z0-9-]+ (?:logs job/|describe statefulset )[a-z0-9.-]+|` +
	`-n [a-z0-9-]+ annotate (?:secret|cronjob) [a-z0-9.-]+ --overwrite etcdroll\.dev/statefulset=[a-z0-9.,-]+` +
	`(?: --field-manager=[a-z-]+)?))$`)

// SplitMessage takes the command off a message of the function. The advice is empty if there is none.
func SplitMessage(message string) (text string, advised advice.Advice) {
	found := commandOfFunction.FindStringSubmatch(message)
	if found == nil {
		return message, advice.Advice{}
	}
	return found[1], StoredAdvice(found[2], found[3])
}

var wordRun = regexp.MustCompile(`(?:^|,? )run$`)

// StoredAdvice takes a command with the words that the function stores before it, such as "to continue, run".
func StoredAdvice(words, command string) advice.Advice {
	purpose := cmp.Or(wordRun.ReplaceAllString(words, ""), "next")
	if before, isAlternative := strings.CutSuffix(purpose, ", or"); isAlternative {
		purpose = before + ". Otherwise"
	}
	if firstWord, _, _ := strings.Cut(purpose, " "); strings.Contains(firstWord, "-") { // the name of a pod keeps its case
		return advice.Say("").Run(purpose, command)
	}
	first, size := utf8.DecodeRuneInString(purpose)
	return advice.Say("").Run(string(unicode.ToUpper(first))+purpose[size:], command)
}

// InMessage adds the flags to the command of a message of the function, which knows no flags.
func (f ClusterFlags) InMessage(message string) string {
	const before = "run: "
	parts := strings.Split(message, before)
	for i := 1; i < len(parts); i++ {
		parts[i] = f.Command(parts[i])
	}
	return strings.Join(parts, before)
}
