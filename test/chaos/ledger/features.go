package ledger

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
)

func countRows(rows []Row, condition func(Row) bool) (n int) {
	for _, r := range rows {
		if condition(r) {
			n++
		}
	}
	return n
}

func hasFeatures(r Row) bool { return len(r.Features) > 0 }

// featuresSentence is empty if no round had a feature.
func featuresSentence(rows []Row) string {
	if n := countRows(rows, hasFeatures); n > 0 {
		return fmt.Sprintf(" Rollouts with a window, a hold, rehearsals or hooks: %d.", n)
	}
	return ""
}

// featuresTable is empty if no round had a feature.
func featuresTable(rows []Row) string {
	if !slices.ContainsFunc(rows, hasFeatures) {
		return ""
	}
	var b strings.Builder
	b.WriteString("\n| feature | rollouts |\n|---|---|\n")
	for _, name := range plan.FeatureNames {
		fmt.Fprintf(&b, "| %s | %d |\n", name, countRows(rows, func(r Row) bool { return slices.Contains(r.Features, name) }))
	}
	return b.String()
}
