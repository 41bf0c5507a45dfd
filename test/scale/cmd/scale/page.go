package main

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/etcdroll/etcdroll/test/lib/measure"
)

// targets are the highest values allowed for a number of StatefulSets.
var targets = []struct {
	sets   string
	column string
	max    float64
}{
	{"1000", "peak_scrape_mib", 64},
	{"10000", "peak_scrape_mib", 128},
	{"10000", "watches_statefulsets", 2}, // one checks the right to watch and ends at once, the other one stays
	{"10000", "watches_pods", 2},
	{"10000", "watches_other", 0},
	{"1000", "first_event_p99_ms", 250},
	{"1000", "idle_cpu_percent", 0.5},
	{"1000", "idle_writes", 0},
	{"1000", "idle_events", 0},
}

// missedTargets returns an error for each target that the results miss.
func (r row) missedTargets() (missed error) {
	for _, t := range targets {
		if t.sets != r["sets"] {
			continue
		}
		if n, err := r.number(t.column); err != nil || n > t.max {
			missed = errors.Join(missed, fmt.Errorf("%s StatefulSets: %s is %q, and must be at most %v", t.sets, t.column, r[t.column], t.max))
		}
	}
	return missed
}

// publish saves the results and updates the table in the document.
func publish(docs string, rows map[int]row) error {
	if err := writeRows(filepath.Join(docs, rowsFile), rows); err != nil {
		return err
	}
	return measure.ReplaceFigures(filepath.Join(docs, "evidence.md"), "scale", table(rows))
}

// table returns the table in Markdown.
func table(rows map[int]row) string {
	var b strings.Builder
	b.WriteString("| StatefulSets | memory limit to set | memory used at most | CPU without a rollout | time until a rollout begins, median |\n|---|---|---|---|---|\n")
	for _, sets := range slices.Sorted(maps.Keys(rows)) {
		limit := "128 MiB (default)"
		if sets > 1000 {
			limit = "256 MiB"
		}
		r := rows[sets]
		peak := 0.0 // the kernel's counter is not exact, so a later peak can be a little lower
		for _, when := range []string{"start", "idle", "change", "scrape"} {
			mib, _ := strconv.ParseFloat(r["peak_"+when+"_mib"], 64)
			peak = max(peak, mib)
		}
		fmt.Fprintf(&b, "| %d | %s | %.1f MiB | %s %% of a core | %s ms |\n", sets, limit, peak, r["idle_cpu_percent"], r["first_event_p50_ms"])
	}
	return b.String()
}
