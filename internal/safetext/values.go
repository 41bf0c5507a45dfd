package safetext

import (
	"strings"
	"unicode"
)

// Value is the filter for one whole value of a manifest. flag is "" unless the value belongs to one.
func Value(flag, value string) string {
	// The path of a discovery URL is its token.
	if isAssigned(flag, value, "") || strings.HasSuffix(flag, "-user") || flag == "--discovery" {
		return Hidden
	}
	if address, _, hasQuery := strings.Cut(mask(value), "?"); hasQuery {
		return address + "?" + Hidden
	}
	return mask(value)
}

// Name returns the program or the flag with which a word of a command line begins. By mistake, one word can hold a
// whole command, and with it a password.
func Name(word string) string {
	word = strings.TrimSpace(word)
	if end := strings.IndexFunc(word, func(r rune) bool { return unicode.IsSpace(r) || r == '=' }); end >= 0 {
		word = word[:end]
	}
	return OneLine(word, 200)
}
