package safetext

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/hashicorp/go-multierror"
)

// Quoted makes a value that a person wrote safe and short enough for a message. Spaces
// stay, and invisible characters are spelled out, because they may be the mistake.
func Quoted(value string) string {
	value = WithoutLogins(value)
	if runes := []rune(value); len(runes) > 80 {
		value = string(runes[:77]) + "..."
	}
	return fmt.Sprintf("%q", value)
}

// JoinErrors makes one error of those that are not nil. It returns nil if all are nil. The
// text has one line, because it appears in annotations and logs.
func JoinErrors(errs ...error) error {
	list := multierror.Append(nil, errs...)
	list.ErrorFormat = func(errs []error) string {
		var texts []string
		for _, err := range errs {
			texts = append(texts, err.Error())
		}
		return strings.Join(texts, "; ")
	}
	return list.ErrorOrNil()
}

// OneLine makes a text from another program or person safe for a message: printable, on one
// line, without the password of a URL, and with at most maxLength characters.
func OneLine(text string, maxLength int) string {
	text = strings.Join(strings.FieldsFunc(WithoutLogins(text), func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || r == unicode.ReplacementChar
	}), " ")
	if runes := []rune(text); len(runes) > maxLength {
		return string(runes[:maxLength-3]) + "..."
	}
	return text
}
