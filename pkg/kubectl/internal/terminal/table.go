package terminal

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/etcdroll/etcdroll/internal/lookup"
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
	titles := lookup.Map(t.Columns, func(c Column) Cell { return Cell{c.Title, Faint} })
	t.Rows = slices.Insert(t.Rows, 0, titles)
	for _, row := range t.Rows {
		for i := range row {
			row[i].Text = OneLine(row[i].Text)
		}
	}
	for !all && s.Width > 0 && t.neededWidth() > s.Width {
		leastImportant := slices.MaxFunc(t.Columns, func(a, b Column) int { return a.Optional - b.Optional })
		if leastImportant.Optional == NeverLeftOut {
			break
		}
		t.Drop(slices.Index(t.Columns, leastImportant))
	}
	lines, widths := make([]string, len(t.Rows)), t.widths()
	for n, row := range t.Rows {
		line := ""
		for i, c := range row {
			line += s.Paint(c.Colour, c.Text) + strings.Repeat(" ", widths[i]-utf8.RuneCountInString(c.Text)+gap)
		}
		lines[n] = s.Fit(t.Indent + strings.TrimRight(line, " "))
	}
	return lines
}

// gap is the number of spaces between two columns.
const gap = 2

// widths returns the length of the longest text in each column.
func (t *Table) widths() []int {
	widths := make([]int, len(t.Columns))
	for _, row := range t.Rows {
		for i, c := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(c.Text))
		}
	}
	return widths
}

// neededWidth returns the width at which all columns fit and enough of the last one is readable.
func (t *Table) neededWidth() int {
	widths, last := t.widths(), len(t.Columns)-1
	const shortest = 16 // a text that is cut after fewer characters says too little
	needed := len(t.Indent) + min(widths[last], max(utf8.RuneCountInString(t.Columns[last].Title), t.MinLastWidth, shortest))
	for _, width := range widths[:last] {
		needed += width + gap
	}
	return needed
}
