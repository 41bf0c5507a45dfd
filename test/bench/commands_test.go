package main

import (
	"fmt"
	"testing"

	"github.com/etcdroll/etcdroll/test/lib/measure"
)

func TestTheDocumentHasTheSlowestCommands(t *testing.T) {
	all, err := readTimings("../../docs")
	if err != nil {
		t.Fatal(err)
	}
	if err := measure.CheckFigures("../../docs/evidence.md", timingsPlace, all.worstRows(), *update); err != nil {
		t.Error(err)
	}
}

func TestTheSlowestCallOfEachTargetIsShownByItsMedian(t *testing.T) {
	all := timings{
		{Call: "quick", Setting: "one", Took: []float64{9, 0.2, 0.1}, Target: 1},
		{Call: "cold", Setting: "zero", Took: []float64{30}},
		{Call: "slow", Setting: "one", Took: []float64{1, 0.1, 1}, Target: 1},
		{Call: "list", Setting: "many", Took: []float64{0.5}, Target: 5},
	}
	want := tableHead("call | with | median, seconds | target") + "| list | many | 0.50 | 5 |\n| slow | one | 1.00 | 1 |\n| cold | zero | 30.00 | none |\n"
	if got := all.worstRows(); got != want || all.missedTargets() != nil {
		t.Errorf("%v\n%s", all.missedTargets(), got)
	}
	all[3].Took[0] = 5.01
	checkContains(t, fmt.Sprint(all.missedTargets()), "list, with many: 5.01 s")
}
