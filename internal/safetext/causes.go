package safetext

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	longestList   = 600 // characters, so that a list still fits into the annotations
	usualCause    = 150
	shortestCause = 24
)

// EachCause is BothEnds for a text that may list several causes, as the scheduler and Pod Security do. It leaves out
// the explanations in parentheses first, and keeps each cause even if the result is then longer than length. Only a list
// above 600 characters has its causes shortened.
func EachCause(text string, length int) string {
	text = OneLine(text, len(text)+length)
	fits := func(text string, room int) bool { return utf8.RuneCountInString(text) <= room }
	if fits(text, length) {
		return text
	}
	causes := splitList(text)
	if len(causes) > longestList {
		return BothEnds(text, length)
	}
	// The first explanation stays longest, as an example of the others.
	for i := len(causes) - 1; i >= 0 && !fits(strings.Join(causes, " "), length); i-- {
		causes[i] = withoutExplanation(causes[i])
	}
	if len(causes) == 1 {
		return BothEnds(causes[0], length)
	}
	room := max(length, longestList)
	for width := max(length, usualCause); width >= shortestCause; width = width * 4 / 5 {
		short := slices.Clone(causes)
		for i := range short {
			short[i] = BothEnds(short[i], width)
		}
		if list := strings.Join(short, " "); fits(list, room) {
			return list
		}
	}
	return BothEnds(text, room)
}

// splitList splits after each comma, semicolon and sentence that is outside of parentheses.
func splitList(text string) (causes []string) {
	depth, start := 0, 0
	for i, r := range text {
		switch {
		case r == '(':
			depth++
		case r == ')':
			depth = max(0, depth-1)
		case r == ' ' && depth == 0 && endsCause(text[:i]):
			causes, start = append(causes, text[start:i]), i+1
		}
	}
	return append(causes, text[start:])
}

func endsCause(text string) bool {
	return strings.ContainsAny(text[len(text)-1:], ",;.") && !strings.HasSuffix(text, "...")
}

// explanation matches the parentheses with which a cause ends. One word in them is a name, such as OOMKilled.
var explanation = regexp.MustCompile(` \([^() ]* [^()]*\)([,;.]?)$`)

// withoutExplanation keeps parentheses with a chain of errors, because that is a cause itself.
func withoutExplanation(cause string) string {
	if strings.Contains(explanation.FindString(cause), ": ") {
		return cause
	}
	return explanation.ReplaceAllString(cause, "$1")
}
