package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcdroll/etcdroll/test/lib/measure"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

// run is the result of one rollout. All times are in seconds.
type run struct {
	Row             string
	Number          int // from 0 for each row
	Machine         string
	WritesPerSecond int // of each client

	Pause           float64 // the longest time without an acknowledged write, of the worst client
	Client          string  // the worst one
	FailedWrites    int     // of all clients
	LostWatchEvents int
	LostLeases      int
	Elections       int     // unplanned ones
	Moves           int     // of the leader, by etcdroll
	NeedlessMoves   int     `json:",omitempty"`
	Replaced        int     // pods
	MemberDown      float64 // how long at least one member did not answer
	PeerDown        float64 // the same, without the time in which a stopping member still served its peers
	Took            float64
	Unfinished      string `json:",omitempty"` // the state at the end, if the rollout did not finish; then Took is 0

	FirstStop      float64      `json:",omitempty"` // until the first pod was deleted
	LastEviction   float64      `json:",omitempty"` // of a drain
	Rounds         int          `json:",omitempty"` // of one with pauses
	WithoutWrites  float64      `json:",omitempty"`
	Serial, Recipe upgrade.Felt `json:",omitzero"`
	Recovery
}

type runs []run

// of returns the runs of these rows.
func (all runs) of(rows ...row) runs {
	return slices.DeleteFunc(slices.Clone(all), func(r run) bool {
		return !slices.ContainsFunc(rows, func(w row) bool { return w.String() == r.Row })
	})
}

// withoutHalfPairs drops the run of a slow day whose other method has none, because the target compares two
// rollouts that were measured together.
func (all runs) withoutHalfPairs() runs {
	halves := allRows(func(r row) bool { return r.day.slow() && len(all.of(r.rows()...)) < len(r.rows()) })
	return slices.DeleteFunc(slices.Clone(all), func(r run) bool { return len(runs{r}.of(halves...)) > 0 })
}

// sorted returns one value of each run, the smallest first.
func (all runs) sorted(value func(run) float64) (values []float64) {
	for _, r := range all {
		values = append(values, value(r))
	}
	slices.Sort(values)
	return values
}

func (all runs) median(value func(run) float64) float64 { return median(all.sorted(value)) }

func median(sorted []float64) float64 { return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2 }

func pause(r run) float64 { return r.Pause }
func took(r run) float64  { return r.Took }

const runsFile = "evidence/benchmarks.jsonl" // one line for each run

func readRuns(docs string) (all runs, err error) {
	text, err := os.ReadFile(filepath.Join(docs, runsFile))
	if err != nil {
		return nil, err
	}
	for lines := json.NewDecoder(bytes.NewReader(text)); ; {
		var r run
		if err := lines.Decode(&r); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, fmt.Errorf("read %s: %w", runsFile, err)
		}
		all = append(all, r)
	}
}

// readme repeats the headline. Its path begins in the folder docs.
const readme = "../README.md"

// publish saves the runs and updates the figures in docs/evidence.md and the README.
func publish(docs string, all runs) error {
	var text bytes.Buffer
	lines := json.NewEncoder(&text)
	for _, r := range all {
		if err := lines.Encode(r); err != nil {
			return err
		}
	}
	if err := os.WriteFile(filepath.Join(docs, runsFile), text.Bytes(), 0o644); err != nil {
		return err
	}
	for _, answer := range answers {
		if err := measure.ReplaceFigures(filepath.Join(docs, "evidence.md"), answer.place, answer.text(all)); err != nil {
			return err
		}
	}
	return measure.ReplaceFigures(filepath.Join(docs, readme), headlinePlace, headlineTable(all))
}
