package terminal

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode/utf8"
)

// Table is text in columns. It fits into the width of the terminal: it leaves out
// columns first, and then cuts the last column.
type Table struct {
	Indent       string
	Columns      []Column
	Rows         [][]Cell
	MinLastWidth int // the last column is never cut to fewer characters than this
}

// Column is one column of a table. If the terminal is too narrow, the column with the
// highest value of optional is left out first.
type Column struct {
	Title    string
	Optional int
}

// NeverLeftOut is the value of optional for a column that the table needs.
const NeverLeftOut = 0

type Cell struct {
	Text   string
	Colour Colour
}

// Drop leaves out the column at index i.
func (t *Table) Drop(i int) {
	t.Columns = slices.Delete(t.Columns, i, i+1)
	for n := range t.Rows {
		t.Rows[n] = slices.Delete(t.Rows[n], i, i+1)
	}
}

// Lines returns the table as text. If all is true, no column is left out.
func (t *Table) Lines(s Style, all bool) []string {
	titles := make([]Cell, len(t.Columns))
	for i, c := range t.Columns {
		titles[i] = Cell{c.Title, Faint}
	}
	t.Rows = slices.Insert(t.Rows, 0, titles)
	lines := t.align()
	for !all && s.Width > 0 && t.neededWidth(lines) > s.Width {
		leastImportant := slices.MaxFunc(t.Columns, func(a, b Column) int { return a.Optional - b.Optional })
		if leastImportant.Optional == NeverLeftOut {
			break
		}
		t.Drop(slices.Index(t.Columns, leastImportant))
		lines = t.align()
	}
	for i, row := range t.Rows {
		lines[i] = s.Fit(t.Indent + strings.TrimRight(s.paintCells(lines[i], row), " "))
	}
	return lines
}

// align pads the columns. The text must have no colours yet, because text/tabwriter
// would count their codes as characters.
func (t *Table) align() []string {
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, row := range t.Rows {
		texts := make([]string, len(row))
		for i := range row {
			row[i].Text = OneLine(row[i].Text)
			texts[i] = row[i].Text
		}
		_, _ = fmt.Fprintln(w, strings.Join(texts, "\t"))
	}
	_ = w.Flush()
	return strings.Split(strings.TrimSuffix(text.String(), "\n"), "\n")
}

// neededWidth returns the width at which all columns fit and enough of the last one is readable.
func (t *Table) neededWidth(lines []string) int {
	lastTitle := utf8.RuneCountInString(t.Columns[len(t.Columns)-1].Title)
	lastStart := utf8.RuneCountInString(lines[0]) - lastTitle // the first line has the titles
	longest := 0
	for _, line := range lines {
		longest = max(longest, utf8.RuneCountInString(line)-lastStart)
	}
	const shortest = 16 // a text that is cut after fewer characters says too little
	return len(t.Indent) + lastStart + min(longest, max(lastTitle, t.MinLastWidth, shortest))
}

// paintCells adds colours to a line that align has made.
func (s Style) paintCells(line string, row []Cell) string {
	var b strings.Builder
	for _, c := range row {
		at := strings.Index(line, c.Text) // there are only spaces before it
		b.WriteString(line[:at] + s.Paint(c.Colour, c.Text))
		line = line[at+len(c.Text):]
	}
	return b.String() + line
}
