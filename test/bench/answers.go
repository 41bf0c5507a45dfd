package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

// answers has a table for each question of docs/evidence.md, with the name of its place there.
var answers = []struct {
	place string
	text  func(runs) string
}{
	{headlinePlace, headlineTable},
	{"machine", machinesText},
	{"clients", clientsTable},
	{"serial clients", serialTable},
	{"faulty members", faultsTable},
	{"time", timeTable},
	{"drains", drainsTable},
	{"targets", targetsText},
}

// column has the range of one value over the runs of a row.
type column struct {
	name, format string
	value        func(run) float64
}

func count(name string, value func(run) int) column {
	return column{name, "%.0f", func(r run) float64 { return float64(value(r)) }}
}

var (
	pauseColumn     = column{"longest pause, seconds", "%.1f", pause}
	tookColumn      = column{"duration, seconds", "%.0f", took}
	failedColumn    = count("failed writes", func(r run) int { return r.FailedWrites })
	electionsColumn = count("unplanned elections", func(r run) int { return r.Elections })
)

func clientsTable(all runs) string {
	rows := allRows(func(r row) bool { return r.day == healthy })
	label := func(r row) string { return fmt.Sprintf("%.0f s | %s", r.dnsCache.Seconds(), r.method) }
	lost := count("lost leases and watch events", func(r run) int { return r.LostLeases + r.LostWatchEvents })
	return rangeTable(all, rows, "DNS cache | done by", label, pauseColumn, failedColumn, electionsColumn, lost, tookColumn)
}

func serialTable(all runs) string {
	rows := allRows(func(r row) bool { return r.day == leaderMoves || r.day == muchData })
	return rangeTable(all, rows, "what happens", func(r row) string { return string(r.day) }, tookColumn,
		column{"slowest write, seconds", "%.2f", func(r run) float64 { return r.Serial.Slowest }},
		column{"slowest with the recipe", "%.2f", func(r run) float64 { return r.Recipe.Slowest }},
		count("failed writes", func(r run) int { return r.Serial.Failed }),
		count("failed with the recipe", func(r run) int { return r.Recipe.Failed }))
}

func drainsTable(all runs) string {
	rows := allRows(func(r row) bool { return r.day.drains() })
	lost := count("lost leases", func(r run) int { return r.LostLeases })
	return rangeTable(all, rows, "what happens | done by", row.String, column{"last eviction, seconds", "%.0f", lastEviction}, pauseColumn, electionsColumn, lost)
}

func faultsTable(all runs) string {
	rows := allRows(func(r row) bool { return r.day.bad() })
	label := func(r row) string { return fmt.Sprintf("%s | %s", r.day, r.method) }
	replaced := count(fmt.Sprintf("pods replaced, of %d", upgrade.Members), func(r run) int { return r.Replaced })
	return rangeTable(all, rows, "what happens | done by", label, replaced, pauseColumn, failedColumn, electionsColumn)
}

// rangeTable leaves out the rows without a run. label returns the cells below labelHead.
func rangeTable(all runs, rows []row, labelHead string, label func(row) string, columns ...column) string {
	head := labelHead + " | runs"
	for _, c := range columns {
		head += " | " + c.name
	}
	text := tableHead(head)
	for _, r := range rows {
		made := all.of(r)
		if len(made) == 0 {
			continue
		}
		text += fmt.Sprintf("| %s | %d |", label(r), len(made))
		for _, c := range columns {
			text += " " + span(c.format, made.sorted(c.value)) + " |"
		}
		text += "\n"
	}
	return text + writeRates(all.of(rows...))
}

// timeTable has the medians that have a target.
func timeTable(all runs) string {
	text := tableHead("what happens | median | native | etcdroll | etcdroll divided by native | target")
	for _, r := range races {
		if native, ours, measured := r.medians(all); measured {
			text += fmt.Sprintf("| %s | %s | %.0f | %.0f | %.2f | %.2f |\n", r.scenario, r.what, native, ours, ours/native, r.target)
		}
	}
	return text
}

func targetsText(all runs) string {
	text := ""
	for _, r := range allRows(func(r row) bool { return len(all.of(r)) == 0 }) {
		text += fmt.Sprintf("- No run is saved for: %s, %s.\n", r.scenario, r.method)
	}
	if missed := missedTargets(all); missed != nil {
		text += "- " + strings.ReplaceAll(missed.Error(), "\n", "\n- ") + "\n"
	}
	return cmp.Or(text, "The rollouts and drains on this page meet each target.\n")
}

func tableHead(cells string) string {
	return "| " + cells + " |\n" + strings.Repeat("|---", strings.Count(cells, "|")+1) + "|\n"
}

// machinesText names each machine, because a benchmark can be continued on another one.
func machinesText(all runs) string {
	var machines []string
	for _, r := range all {
		machines = append(machines, r.Machine)
	}
	slices.Sort(machines)
	return fmt.Sprintf("The benchmark ran on: %s.\n", strings.Join(slices.Compact(machines), "; and "))
}

// writeRates is the line below a table that gives the load of its runs.
func writeRates(shown runs) string {
	if len(shown) == 0 {
		return ""
	}
	rates := shown.sorted(func(r run) float64 { return float64(r.WritesPerSecond) })
	return fmt.Sprintf("\nEach client tries %s writes a second.\n", span("%.0f", rates))
}
