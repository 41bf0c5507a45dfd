package safetext

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

var parserPrefix = regexp.MustCompile(`^(?:error converting YAML to JSON: )?(?:yaml: )?(?:line (\d+): )?`)

// ExplainSyntax rewords an error of a YAML parser for the person who wrote the text. It never shows a value,
// which may be a password. linesBefore is the number of lines of the file before the text.
func ExplainSyntax(text string, linesBefore int, err error) error {
	prefix := parserPrefix.FindStringSubmatch(err.Error())
	cause := OneLine(strings.TrimPrefix(err.Error(), prefix[0]), 200)
	line, _ := strconv.Atoi(prefix[1])
	says := func(words string) bool { return strings.Contains(cause, words) }
	switch {
	case says("exceeded max depth"):
		return errTooDeep
	case says("unsupported value"):
		return errors.New("it has the value .inf or .nan: write a number")
	case says("map key"):
		return errors.New("a key is empty, a list or a mapping: write a name before the colon")
	case says("cannot decode"):
		return errors.New("a value does not fit its tag (!!): remove the tag")
	case says("anchor '"): // the name may be a password
		cause = "a value begins with *, and names no anchor before it: put it in quotes"
	case says("mapping values are not allowed"):
		cause = "a colon is not allowed here: check the indentation, write a space after the colon of each key, and put a value with a colon in quotes"
	}
	// The parser may name the line before the one with the fault.
	if number, fault := oddLine(text, line); number > 0 {
		line, cause = number, fault
	}
	if line == 0 {
		return fmt.Errorf("it is no valid YAML: %s", cause)
	}
	return fmt.Errorf("line %d is no valid YAML: %s", linesBefore+line, cause)
}

var braceAndMore = regexp.MustCompile(`:\s+\{\w+\}[^\s,\]}]`)

// oddLine looks near a line for what an editor or a web page has put there.
func oddLine(text string, near int) (number int, fault string) {
	for line := range strings.Lines(text) {
		if number++; number > near+2 {
			break
		}
		invisible := strings.IndexFunc(line, func(r rune) bool { return r > unicode.MaxASCII && !unicode.IsPrint(r) })
		switch {
		case number < near-1, strings.HasPrefix(strings.TrimSpace(line), "#"):
		case number >= near && strings.HasPrefix(strings.TrimLeft(line, " -"), "\t"):
			return number, "it is indented with a tab: indent with spaces"
		case braceAndMore.MatchString(line):
			return number, "a value begins with a brace: put the value in quotes"
		case strings.HasPrefix(line, "```"):
			return number, "it is a fence of Markdown: remove it"
		case invisible >= 0:
			return number, fmt.Sprintf("it has the invisible character %U: remove it, or write a plain space", []rune(line[invisible:])[0])
		}
	}
	return 0, ""
}
