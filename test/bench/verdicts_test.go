package main

import (
	"testing"

	"github.com/etcdroll/etcdroll/test/measure"
)

func TestTheDocumentHasTheTableOfTheVerdicts(t *testing.T) {
	all, err := readVerdicts("../../docs")
	if err != nil {
		t.Fatal(err)
	}
	if err := measure.CheckFigures("../../docs/evidence.md", verdictsPlace, all.table(), *update); err != nil {
		t.Error(err)
	}
}

func TestEachVerdictMustComeWithinItsTarget(t *testing.T) {
	gate, start := verdicts[0].name, verdicts[1].name
	inTime := verdictRuns{{Mistake: gate, Window: windowOpen, Took: 5}, {Mistake: gate, Window: windowOpen, Took: 0.8}, {Mistake: start, Window: windowClosed, Took: 30}}
	if err := inTime.missedTargets(); err != nil {
		t.Error(err)
	}
	checkContains(t, inTime.table(), "| open | 2 | 0.8 to 5.0 | 5 |\n", "| closed | 1 | 30.0 | 30 |\n")
	for _, late := range []verdictRun{{Mistake: gate, Took: 5.1}, {Mistake: start, Took: 30.1}, {Mistake: start, TimedOut: true}} {
		checkContains(t, verdictRuns{late}.table(), "- missed target")
	}
}
