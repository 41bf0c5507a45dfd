package terminal

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"os"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/term"

	"github.com/etcdroll/etcdroll/internal/safetext"
)

// Style is what the output can show. The zero style is plain text of any width.
type Style struct {
	Width    int // columns; 0 is unlimited
	Height   int // lines; 0 is unlimited
	Terminal bool
	Coloured bool
	Unicode  bool
}

// StyleOf returns what the output can show. NO_COLOR with any value and TERM=dumb switch
// colours off.
func StyleOf(out io.Writer, getenv func(string) string) Style {
	file, isFile := out.(*os.File)
	if !isFile || !term.IsTerminal(int(file.Fd())) || getenv("TERM") == "dumb" {
		return Style{}
	}
	s := Style{Terminal: true, Coloured: getenv("NO_COLOR") == "", Width: 80}
	if width, height, err := term.GetSize(int(file.Fd())); err == nil && width > 0 {
		s.Width, s.Height = width, height
	}
	locale := strings.ToUpper(cmp.Or(getenv("LC_ALL"), getenv("LC_CTYPE"), getenv("LANG")))
	s.Unicode = strings.Contains(locale, "UTF-8") || strings.Contains(locale, "UTF8")
	return s
}

// Colour is the parameter of the terminal's colour code.
type Colour string

const (
	Plain   Colour = ""
	Good    Colour = "32"   // green
	Busy    Colour = "36"   // cyan
	Warning Colour = "33"   // yellow
	Bad     Colour = "31;1" // red and bold
	Faint   Colour = "2"
	Bold    Colour = "1"
)

const resetColour = "\x1b[0m"

func (s Style) Paint(c Colour, text string) string {
	if !s.Coloured || c == Plain || text == "" {
		return text
	}
	return "\x1b[" + string(c) + "m" + text + resetColour
}

// Bar draws a progress bar.
func (s Style) Bar(done, all, width int) string {
	full, empty := "#", "."
	if s.Unicode {
		full, empty = "█", "░"
	}
	filled := 0
	if all > 0 {
		filled = max(0, min(width, done*width/all))
	}
	return strings.Repeat(full, filled) + strings.Repeat(empty, width-filled)
}

var colourCode = regexp.MustCompile("\x1b\\[[0-9;]*m")

// columnsOf is how many columns the text takes; colours take none.
func columnsOf(text string) int {
	return utf8.RuneCountInString(colourCode.ReplaceAllString(text, ""))
}

// Screen returns what fits on the terminal, because lines that have scrolled out cannot be redrawn. Long lines
// stay whole: the terminal breaks them without a newline, so a command can be pasted.
func (s Style) Screen(lines []string) (screen []string) {
	room := s.Height - 1 // the last row stays free for the cursor
	for i, line := range lines {
		room -= s.rows(line)
		if isLast := i == len(lines)-1; s.Height > 1 && (room < 0 || room == 0 && !isLast) {
			return append(screen, "...")
		}
		screen = append(screen, line)
	}
	return screen
}

// rows is how many rows of the terminal the line takes.
func (s Style) rows(line string) int {
	if s.Width <= 0 {
		return 1
	}
	return max(1, (columnsOf(line)+s.Width-1)/s.Width)
}

// oneColumn matches a character with the colour codes before it, which take no room.
var oneColumn = regexp.MustCompile("(?s)(?:" + colourCode.String() + ")*.")

// Fit cuts a line at the width.
func (s Style) Fit(line string) string {
	if s.Width <= 0 || columnsOf(line) <= s.Width {
		return line
	}
	end := "..."
	if s.Width <= len(end) {
		end = ""
	}
	kept := strings.Join(oneColumn.FindAllString(line, s.Width-len(end)), "")
	if s.Coloured {
		end += resetColour
	}
	return kept + end
}

// Wrap breaks prose at spaces into lines of the width. The first line starts with first, the others with rest.
func (s Style) Wrap(first, rest, text string) []string { return s.WrapCommand(first, rest, text, "") }

// WrapCommand is Wrap with a command after the text. That stays in one line, because half of a pasted command could do
// something else.
func (s Style) WrapCommand(first, rest, text, command string) []string {
	words := strings.Fields(text)
	if command != "" {
		words = append(words, command)
	}
	lines := []string{first}
	for i, word := range words {
		switch last := len(lines) - 1; {
		case i == 0:
			lines[last] += word
		case s.Width > 0 && columnsOf(lines[last])+1+columnsOf(word) > s.Width:
			lines = append(lines, rest+word)
		default:
			lines[last] += " " + word
		}
	}
	return lines
}

// Redrawer replaces the lines that it has drawn before.
type Redrawer struct {
	Out   io.Writer
	drawn int // rows on the terminal
}

// Draw writes everything at once, so that nothing flickers, and clears the rest of the old
// lines.
func (r *Redrawer) Draw(style Style, lines []string) {
	const clearRestOfLine, clearLinesBelow = "\x1b[K", "\x1b[J"
	var text strings.Builder
	if r.drawn > 0 {
		fmt.Fprintf(&text, "\x1b[%dA", r.drawn) // moves the cursor up
	}
	text.WriteString("\r")
	r.drawn = 0
	for _, line := range style.Screen(lines) {
		text.WriteString(line)
		// After a full row, the cursor is still on its last character, which clearing would erase.
		if line == "" || columnsOf(line) != style.rows(line)*style.Width {
			text.WriteString(clearRestOfLine)
		}
		text.WriteString("\n")
		r.drawn += style.rows(line)
	}
	text.WriteString(clearLinesBelow)
	_, _ = io.WriteString(r.Out, text.String())
}

// OneLine makes text from outside safe for a terminal and for the rows of a table.
func OneLine(text string) string { return safetext.OneLine(text, math.MaxInt) }

// ShortDuration returns text such as 45s, 4m12s or 1h20m.
func ShortDuration(seconds float64) string {
	d := time.Duration(seconds * float64(time.Second)).Round(time.Second)
	switch {
	case d < 2*time.Minute:
		return fmt.Sprintf("%ds", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm%02ds", int(d.Minutes()), int(d.Seconds())%60)
	}
	return fmt.Sprintf("%dh%02dm", int(d.Hours()), int(d.Minutes())%60)
}
