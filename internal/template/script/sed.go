package script

import (
	"regexp"
	"slices"
	"strings"
)

// etcdroll imitates the program sed, because scripts write the configuration file of etcd with it.
var (
	sedFlag = regexp.MustCompile(`^(-i.*|--in-place.*|-[eEr])$`) // may come before the command s/old/new/

	// basicToExtended converts an expression of sed without -E, where operators have a backslash, to one of Go.
	basicToExtended = strings.NewReplacer(`\(`, `(`, `\)`, `)`, `\?`, `?`, `\+`, `+`, `\|`, `|`, `(`, `\(`, `)`, `\)`, `?`, `\?`, `+`, `\+`, `|`, `\|`, `{`, `\{`, `}`, `\}`)
	// replacementToGo converts the new text, in which sed writes \1 for the first group and Go ${1}.
	replacementToGo = strings.NewReplacer(`$`, `$$`, `&`, `${0}`, `\1`, `${1}`, `\2`, `${2}`)
)

// sed imitates the program sed with the command s/old/new/. Scripts use it to write the name of
// the pod into a configuration file. After any other command of sed, the text is not known.
func sed(sim *simulation, s *shell, args []string) exitStatus {
	words := slices.DeleteFunc(slices.Clone(args), sedFlag.MatchString)
	text, file := s.input, ""
	if len(words) == 2 {
		file = absolute(s.dir, words[1])
		text = sim.contentOf(s, file)
	}
	extended := slices.Contains(args, "-E") || slices.Contains(args, "-r")
	changed, ok := sim.substitute(text, words, extended)
	switch {
	case !ok || isOnlyUnknown(text): // too complicated to imitate, so sed counts as an unknown program
		return sim.start(s, append([]string{"sed"}, args...))
	case slices.ContainsFunc(args, editsInPlace.MatchString):
		s.files.put(file, changed)
	default:
		s.print(changed)
	}
	return success
}

// substitute imitates the command s/old/new/ of the program sed, with which scripts edit the configuration file of
// etcd. The command is the first of the words. ok is false if it is another one, or too complicated. extended means
// that operators in old have no backslash.
func (sim *simulation) substitute(text string, words []string, extended bool) (changed string, ok bool) {
	if len(words) == 0 || len(words) > 2 || len(words[0]) < 2 || words[0][0] != 's' {
		return "", false
	}
	command, separator := words[0], words[0][1:2] // the separator need not be /
	parts := strings.Split(command[2:], separator)
	if len(parts) != 3 || strings.Contains(command, `\`+separator) {
		return "", false
	}
	expression, replacement, flags := parts[0], parts[1], parts[2]
	if flags != "" && flags != "g" {
		return "", false
	}
	if !extended {
		expression = basicToExtended.Replace(expression)
	}
	old, size := sim.compile(expression)
	if old == nil {
		return "", false
	}
	sim.handle(len(text) + itemCost*strings.Count(text, "\n"))
	replacement = replacementToGo.Replace(replacement)
	groups := strings.Count(replacement, "${")
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		sim.handle(size * len(line) / 8)
		matches := len(old.FindAllStringIndex(line, 8))
		if flags == "" && matches > 1 { // sed replaces only the first match, ReplaceAllString all
			return "", false
		}
		if matches == 8 { // or more
			matches = len(line)
		}
		if matches > 0 {
			sim.handle(matches*(len(replacement)+len(line)/8) + groups*len(line))
			lines[i] = old.ReplaceAllString(line, replacement)
		}
	}
	return strings.Join(lines, "\n"), true
}
