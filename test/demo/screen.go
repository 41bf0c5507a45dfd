package main

import (
	"fmt"
	"strings"
)

// columns is the width of the demo's own text. It only ever adds lines, so a file reads like the terminal.
const columns = 116

func heading(text string) { fmt.Printf("\n\n%s\n%s\n", text, strings.Repeat("=", len(text))) }

// say prints a paragraph.
func say(format string, args ...any) { fmt.Printf("\n%s\n", hang("", fmt.Sprintf(format, args...))) }

// hang puts the text behind the label, and goes on below its beginning when a line is full.
func hang(label, text string) string {
	var lines []string
	for word := range strings.FieldsSeq(text) {
		if last := len(lines) - 1; last >= 0 && len(label)+len(lines[last])+len(word) < columns {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return label + strings.Join(lines, "\n"+strings.Repeat(" ", len(label)))
}

// fit breaks the long lines of a command's output, which a command leaves whole for a pipe.
func fit(output string) string {
	lines := strings.Split(output, "\n")
	for i, line := range lines {
		if indent := len(line) - len(strings.TrimLeft(line, " ")); len(line) > columns {
			lines[i] = strings.TrimPrefix(hang(line[:indent]+"  ", line), "  ")
		}
	}
	return strings.Join(lines, "\n")
}
