package main

import (
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/test/lib/measure"
)

// The names of figures. docs/evidence.md has those of inDocument, and the CSV file has all.
const (
	peakOfThree     = "memory used at most, three members"
	peakOfNine      = "memory used at most, nine members with TLS"
	medianStep      = "time for one step, median"
	rolloutRequests = "requests to the API server for a rollout of three members"
	processorOfNine = "CPU time for a rollout of nine members with TLS"
	startTime       = "time to start, median (and range)"
	machine         = "machine"
)

var inDocument = []string{peakOfThree, peakOfNine, rolloutRequests}

const figuresFile = "evidence/footprint.csv" // one line for each figure

// publish saves the figures and updates the table in the document.
func publish(docs string, list []figure) error {
	var text strings.Builder
	w := csv.NewWriter(&text)
	_ = w.Write([]string{"what", "measured", "target", "result"})
	for _, f := range list {
		_ = w.Write([]string{f.what, f.measured, f.target, f.result()})
	}
	w.Flush()
	if err := os.WriteFile(filepath.Join(docs, figuresFile), []byte(text.String()), 0o644); err != nil {
		return err
	}
	return measure.ReplaceFigures(filepath.Join(docs, "evidence.md"), "footprint", table(list))
}

// readFigures reads the figures that publish has saved.
func readFigures(docs string) ([]figure, error) {
	file, err := os.Open(filepath.Join(docs, figuresFile))
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	lines, err := csv.NewReader(file).ReadAll()
	var list []figure
	for _, line := range lines[min(1, len(lines)):] { // without the names of the columns
		list = append(list, figure{what: line[0], measured: line[1], target: line[2], met: line[3] == met})
	}
	return list, err
}

// table returns the table in Markdown.
func table(list []figure) string {
	var b strings.Builder
	b.WriteString("| the function | measured | target |\n|---|---|---|\n")
	for _, what := range inDocument {
		if i := slices.IndexFunc(list, func(f figure) bool { return f.what == what }); i >= 0 {
			target := list[i].target
			if target != "" {
				target += ": " + list[i].result()
			}
			fmt.Fprintf(&b, "| %s | %s | %s |\n", what, list[i].measured, target)
		}
	}
	return b.String()
}

const met = "met"

// result says whether the figure meets its target, or "" if there is none.
func (f figure) result() string {
	switch {
	case f.target == "":
		return ""
	case f.met:
		return met
	}
	return "missed"
}

// missedTargets returns an error for each figure that misses its target.
func missedTargets(list []figure) (missed error) {
	for _, f := range list {
		if f.target != "" && !f.met {
			missed = errors.Join(missed, fmt.Errorf("%s: %s, and the target is %s", f.what, f.measured, f.target))
		}
	}
	return missed
}
