package ledger

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
)

// Summary returns the most important results in one line.
func Summary(rows []Row) string {
	sum, faults, failed := total(rows)
	return fmt.Sprintf("The latest run had %d rollouts with %d faults. Rollouts with a broken guarantee: %d. Lost writes: %d of %d.%s\n",
		len(rows), faults, failed, sum.Lost, sum.Acked, featuresSentence(rows))
}

// Tables returns all results as tables in Markdown.
func Tables(rows []Row) string {
	var b strings.Builder
	b.WriteString(totalsTable(rows))
	b.WriteString("\n| StatefulSet | rollouts |\n|---|---|\n")
	shapes := map[string]int{}
	for _, r := range rows {
		shapes[r.Shape]++
	}
	for _, s := range slices.Sorted(maps.Keys(shapes)) {
		fmt.Fprintf(&b, "| %s | %d |\n", s, shapes[s])
	}
	b.WriteString(featuresTable(rows))
	b.WriteString(brokenTable(rows))
	b.WriteString("\n| fault | times |\n|---|---|\n")
	kinds := Kinds(rows)
	for _, k := range plan.Kinds {
		fmt.Fprintf(&b, "| %s | %d |\n", k, kinds[k])
	}
	return b.String()
}

// brokenTable lists the rounds with a broken guarantee.
func brokenTable(rows []Row) string {
	var b strings.Builder
	for _, r := range rows {
		if len(r.Broken) > 0 {
			fmt.Fprintf(&b, "| %d | %d | %s | %s |\n", r.Seed, r.Round, r.Shape, strings.Join(slices.Compact(slices.Clone(r.Broken)), ", "))
		}
	}
	if b.Len() == 0 {
		return ""
	}
	return "\n| seed | round | StatefulSet | broken |\n|---|---|---|---|\n" + b.String()
}

// total adds up the rows. It also counts the faults, and the rounds with a broken guarantee.
func total(rows []Row) (sum Row, faults, failed int) {
	for _, r := range rows {
		faults += len(r.Faults)
		failed += min(1, len(r.Broken))
		sum.Took += r.Took
		sum.Planned += r.Planned
		sum.Explained += r.Explained
		sum.Unplanned += r.Unplanned
		sum.Halts += r.Halts
		sum.Acked += r.Acked
		sum.Lost += r.Lost
	}
	return sum, faults, failed
}

func totalsTable(rows []Row) string {
	sum, faults, failed := total(rows)
	seeds := map[int64]bool{}
	var longest time.Duration
	for _, r := range rows {
		seeds[r.Seed] = true
		longest = max(longest, r.Took)
	}
	mean := time.Duration(0)
	if len(rows) > 0 {
		mean = sum.Took / time.Duration(len(rows))
	}
	var b strings.Builder
	b.WriteString("| what | value |\n|---|---|\n")
	for _, line := range []struct {
		name  string
		value any
	}{
		{"rounds", len(rows)}, {"number of seeds", len(seeds)}, {"rounds with a broken guarantee", failed}, {"faults", faults},
		{"leader moves", sum.Planned}, {"unplanned elections that a fault explains", sum.Explained}, {"unplanned elections without an explanation", sum.Unplanned},
		{"halts", sum.Halts}, {"acknowledged writes", sum.Acked}, {"lost writes", sum.Lost},
		{"mean duration of a round", mean.Round(100 * time.Millisecond)}, {"longest duration of a round", longest.Round(100 * time.Millisecond)},
	} {
		fmt.Fprintf(&b, "| %s | %v |\n", line.name, line.value)
	}
	return b.String()
}
