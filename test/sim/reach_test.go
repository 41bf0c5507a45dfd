package sim

import (
	"slices"
	"strings"
	"testing"
)

// The walks must use each rule, reason and gate, except for those in unreachableBecause. gaps must
// report a single mistake in this, by its name.
func TestEveryGapIsReported(t *testing.T) {
	exists := map[string]bool{}
	newCoverage().forEach(func(name string, _ int) { exists[name] = true })
	if gaps := coverageOf(exists, "").gaps(); len(gaps) > 0 {
		t.Fatalf("nothing is missing, but gaps reports: %v", gaps)
	}
	delete(exists, tooRare)
	for name := range exists {
		want := name + " was never used"
		if why := unreachableBecause[name]; why != "" {
			want = name + " was used 1 times, although " + why
		}
		if gaps := coverageOf(exists, name).gaps(); !slices.Equal(gaps, []string{want}) {
			t.Errorf("%s: %v", name, gaps)
		}
	}
	for name := range unreachableBecause {
		if !exists[name] {
			t.Errorf("%s is in unreachableBecause, but does not exist", name)
		}
	}
}

// coverageOf returns the coverage of walks that have used everything that can be reached. The one with
// the name wrong is the opposite: it was used although it cannot be reached, or it was not used.
func coverageOf(all map[string]bool, wrong string) *coverage {
	c := newCoverage()
	for name := range all {
		reachable := unreachableBecause[name] == ""
		if used := reachable != (name == wrong); !used {
			continue
		}
		for prefix, list := range map[string]counts{"rule ": c.rules, "reason ": c.reasons, "failed gate ": c.gates} {
			if short, found := strings.CutPrefix(name, prefix); found {
				list[short]++
			}
		}
	}
	return c
}
