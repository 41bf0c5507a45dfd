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
	case says("mapping values are not allowed"):
		cause = "a colon is not allowed here: check the indentation, write a space after the colon of each key, and put a value with a colon in quotes"
	}
	// The parser may name the line before the one with the fault.
	if number, char := oddIndentation(text, line, line+1); number > 0 {
		line, cause = number, "it is indented with "+char+": indent with plain spaces"
	}
	if line == 0 {
		return fmt.Errorf("it is no valid YAML: %s", cause)
	}
	return fmt.Errorf("line %d is no valid YAML: %s", linesBefore+line, cause)
}

// oddIndentation finds a line between first and last that is indented with something that only looks like spaces.
func oddIndentation(text string, first, last int) (number int, char string) {
	for line := range strings.Lines(text) {
		number++
		rest := []rune(strings.TrimLeft(line[:min(len(line), 2*MaxDepth)], " -\r\n"))
		switch {
		case number > last+1:
			return 0, ""
		case number < first || len(rest) == 0:
		case rest[0] == '\t':
			return number, "a tab"
		case unicode.IsSpace(rest[0]):
			return number, fmt.Sprintf("the character %U", rest[0])
		}
	}
	return 0, ""
}
