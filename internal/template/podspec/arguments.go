package podspec

import (
	"slices"
	"strings"
	"unicode"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// Argument is one word of a command line, or a flag and the next word, which may be its value. Leaving one out does not
// change the meaning of the others.
type Argument []string

// argumentsIn reads --name=value, --name value and --name, with one dash or two.
func argumentsIn(words []string) (list []Argument) {
	takesValue := false
	for _, word := range words {
		if takesValue && isValue(word) {
			list[len(list)-1] = append(list[len(list)-1], word)
		} else {
			list = append(list, Argument{word})
		}
		mayBeAnyFlag := script.IsUnknown(word) && Argument{word}.Flag() == ""
		takesValue = mayBeAnyFlag || !isValue(word) && !strings.Contains(word, "=")
	}
	return list
}

// isValue reports whether the word is a value and not the next flag. -1 is a value.
func isValue(word string) bool {
	return !strings.HasPrefix(word, "-") || (len(word) > 1 && word[1] >= '0' && word[1] <= '9')
}

// Flag returns the name without its dashes; "" if the argument is no flag, or if its name is not known.
func (a Argument) Flag() string {
	name, _, _ := strings.Cut(a[0], "=")
	if isValue(a[0]) || script.IsUnknown(name) {
		return ""
	}
	return strings.TrimPrefix(name[1:], "-")
}

// Value is what follows the equals sign, or else the next word.
func (a Argument) Value() (value string, isGiven bool) {
	if len(a) > 1 {
		return a[1], true
	}
	_, value, isGiven = strings.Cut(a[0], "=")
	return value, isGiven
}

// parseFlags returns the last value of each flag, and "true" for a switch. White space in a value counts, as it does for
// etcd. That around a name is overlooked, because etcd then does not start, which is a finding of its own.
func parseFlags(words []string) map[string]string {
	words = slices.Clone(words)
	for i, word := range words {
		switch trimmed := strings.TrimSpace(word); {
		case isValue(trimmed):
		case strings.Contains(word, "="):
			words[i] = strings.TrimLeftFunc(word, unicode.IsSpace)
		default:
			words[i] = trimmed
		}
	}
	flags := map[string]string{}
	for _, a := range argumentsIn(words) {
		value, isGiven := a.Value()
		if !isGiven {
			value = "true"
		}
		// Messages quote the settings of etcd, and a second flag in the same word may have a password.
		if strings.Contains(value, " --") {
			value = safetext.Value("", value)
		}
		// A name with a space has its value in it. etcd has no such setting, and no message may name it.
		if name := a.Flag(); name != "" && !strings.ContainsFunc(name, unicode.IsSpace) {
			flags[name] = value
		}
	}
	return flags
}
