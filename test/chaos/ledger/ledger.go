// Package ledger saves the result of each round in a CSV file, and makes tables from many
// results.
package ledger

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
)

// Row is the result of one round.
type Row struct {
	Seed      int64
	Round     int
	Shape     string
	Faults    []string // kinds of the faults that had an effect
	Took      time.Duration
	Planned   int // leader moves
	Explained int // unplanned elections that a fault explains
	Unplanned int // unplanned elections that no fault explains
	Halts     int
	Acked     int
	Lost      int      // acknowledged writes that are lost
	Broken    []string // broken invariants
	When      time.Time
	Features  []string
}

// NewRow summarizes a round.
func NewRow(r judge.Record, v judge.Verdict) Row {
	row := Row{Seed: r.Plan.Seed, Round: r.Plan.Number, Shape: r.Plan.Shape.String(), Planned: v.Moves, Explained: len(v.Explained),
		Took: r.Report.To.Sub(r.Started), Halts: len(r.Halts), Acked: r.Acked, When: time.Now().UTC(), Features: r.Plan.Features.Names()}
	for _, i := range r.Incidents {
		row.Faults = append(row.Faults, string(i.Fault.Kind))
	}
	for _, f := range v.Findings {
		row.Broken = append(row.Broken, f.Invariant)
		switch f.Invariant {
		case "Elections":
			row.Unplanned++
		case "Writes":
			row.Lost++
		}
	}
	return row
}

var columns = []string{"seed", "round", "shape", "faults", "seconds", "moves", "elections explained", "elections unexplained", "halts", "acknowledged", "lost", "broken", "at", "features"}

func (r Row) cells() []string {
	return []string{strconv.FormatInt(r.Seed, 10), strconv.Itoa(r.Round), r.Shape, strings.Join(r.Faults, " "), fmt.Sprintf("%.1f", r.Took.Seconds()),
		strconv.Itoa(r.Planned), strconv.Itoa(r.Explained), strconv.Itoa(r.Unplanned), strconv.Itoa(r.Halts), strconv.Itoa(r.Acked), strconv.Itoa(r.Lost),
		strings.Join(r.Broken, " "), r.When.Format(time.RFC3339), strings.Join(r.Features, " ")}
}

// Append adds the row to the file. A new file gets the names of the columns first.
func Append(file string, r Row) error {
	_, err := os.Stat(file)
	fresh := errors.Is(err, fs.ErrNotExist)
	f, err := os.OpenFile(file, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return fmt.Errorf("append round: %w", err)
	}
	w := csv.NewWriter(f)
	if fresh {
		_ = w.Write(columns)
	}
	_ = w.Write(r.cells())
	w.Flush()
	return errors.Join(w.Error(), f.Close())
}

// Read returns all rows of a file.
func Read(file string) ([]Row, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	lines, err := csv.NewReader(f).ReadAll()
	if err != nil {
		return nil, fmt.Errorf("read rounds: %w", err)
	}
	var rows []Row
	for n, line := range lines {
		if n == 0 {
			continue
		}
		row, err := parse(line)
		if err != nil {
			return nil, fmt.Errorf("read rounds: line %d of %s: %w", n+1, file, err)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func parse(c []string) (Row, error) {
	var errs []error
	number := func(text string) int {
		n, err := strconv.Atoi(text)
		errs = append(errs, err)
		return n
	}
	seed, err := strconv.ParseInt(c[0], 10, 64)
	errs = append(errs, err)
	seconds, err := strconv.ParseFloat(c[4], 64)
	errs = append(errs, err)
	when, err := time.Parse(time.RFC3339, c[12])
	errs = append(errs, err)
	r := Row{Seed: seed, Round: number(c[1]), Shape: c[2], Faults: strings.Fields(c[3]), Took: time.Duration(seconds * float64(time.Second)),
		Planned: number(c[5]), Explained: number(c[6]), Unplanned: number(c[7]), Halts: number(c[8]), Acked: number(c[9]), Lost: number(c[10]),
		Broken: strings.Fields(c[11]), When: when}
	if len(c) > 13 { // older files lack this column
		r.Features = strings.Fields(c[13])
	}
	return r, errors.Join(errs...)
}

// Kinds counts the faults by kind.
func Kinds(rows []Row) map[plan.Kind]int {
	n := map[plan.Kind]int{}
	for _, r := range rows {
		for _, f := range r.Faults {
			n[plan.Kind(f)]++
		}
	}
	return n
}
