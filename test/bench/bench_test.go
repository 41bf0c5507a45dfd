package main

import (
	"flag"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/lib/measure"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

var update = flag.Bool("update", false, "write the table into docs/evidence.md")

func TestTheDocumentHasTheTableOfAllRuns(t *testing.T) {
	runs, err := readRuns("../../docs")
	if err != nil {
		t.Fatal(err)
	}
	for _, answer := range answers {
		if err := measure.CheckFigures("../../docs/evidence.md", answer.place, answer.text(runs), *update); err != nil {
			t.Error(err)
		}
	}
	if err := measure.CheckFigures("../../README.md", headlinePlace, headlineTable(runs), *update); err != nil {
		t.Error(err)
	}
}

func TestTheHeadlineShowsEveryOutcomeOfBothMethods(t *testing.T) {
	quota, flag, drains := on(smallQuota)[0].rows(), on(misspeltFlag)[0].rows(), on(nodeUpgrade)[0].rows()
	checkContains(t, headlineTable(runs{
		{Row: quota[0].String(), MemberDown: 9, WithoutWrites: 80},
		{Row: flag[0].String(), MemberDown: 30, Elections: 1},
		{Row: quota[1].String(), MemberDown: 40},
		{Row: flag[1].String(), MemberDown: 40},
		{Row: drains[2].String(), MemberDown: 150, Elections: 2, LastEviction: 110, Took: 160},
		{Row: drains[3].String(), MemberDown: 140, LastEviction: 180, Took: 230},
	}), "after 60 s | 2 | 0 to 80 / **0** | 9 to 30 / **40** | 0 to 1 / **0** | |\n",
		"with `/readyz` | 1 | 0 / **0** | 150 / **140** | 2 / **0** | 110 / **180** |\n")
}

var (
	tunedRow   = row{raced, upgrade.Tuned}.String()
	fastestRow = row{raced, fastest}.String()
)

func checkContains(t *testing.T, text string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}
}

func TestEachCellHasTheSmallestAndTheLargestValue(t *testing.T) {
	checkContains(t, table(runs{
		{Row: fastestRow, Pause: 0.06, Took: 40.2, Moves: 2},
		{Row: tunedRow, Pause: 4.25, Elections: 2, Took: 80, FailedWrites: 7, LostLeases: 1},
		{Row: fastestRow, Number: 1, Pause: 0.12, Took: 39.9, Moves: 1, FailedWrites: 1},
		{Row: tunedRow, Number: 1, Pause: 0.1, Elections: 1, Took: 70, FailedWrites: 7},
		{Row: row{scenarios[2], byDefault}.String(), Replaced: 1, Pause: 0.3},
	}),
		"| 5 s | tuned native update | 2 | 0.1 to 4.2 | 7 | 1 to 2 | 0 to 1 | 70 to 80 |\n",
		"| etcdroll, cool-down 0 s, recommended template | 2 | 0.1 | 0 to 1 | 0 | 0 | 40 |\n",
		"| etcdroll, cool-down 30 s, recommended template | 1 | 1 | 0.3 | 0 | 0 |\n")
}

func TestEtcdrollMustMeetEachTarget(t *testing.T) {
	native := run{Row: tunedRow, Pause: 21, Elections: 3, LostLeases: 1, Took: 80}
	plain := run{Row: row{raced, upgrade.Method{Etcdroll: true}}.String(), Pause: 1.2, FailedWrites: 9, Took: 200}
	if err := missedTargets(runs{native, plain, {Row: fastestRow, Pause: 0.2, FailedWrites: 2, Moves: 2, Took: 60}}); err != nil {
		t.Error(err)
	}
	for want, r := range map[string]run{
		"paused for 1.21 s":              {Row: plain.Row, Pause: 1.21},
		"1 lost watch events":            {Row: plain.Row, LostWatchEvents: 1},
		"1 lost leases":                  {Row: plain.Row, LostLeases: 1},
		"1 unplanned elections":          {Row: plain.Row, Elections: 1},
		"1 leader moves too many":        {Row: plain.Row, NeedlessMoves: 1},
		"the median pause is 0.21 s":     {Row: fastestRow, Pause: 0.21},
		"3 failed writes for 2 leader":   {Row: fastestRow, FailedWrites: 3, Moves: 2},
		"took 0.762 times as long":       {Row: fastestRow, Took: 61},
		"down for 0.3 s":                 {Row: on(movedData)[0].rows()[1].String(), MemberDown: 0.3},
		"2.0 s without writes":           {Row: on(peerTLS)[0].rows()[1].String(), WithoutWrites: 2},
		"1 failed writes with":           {Row: on(leaderMoves)[0].rows()[0].String(), Recipe: upgrade.Felt{Failed: 1}},
		"a write took 0.251 s":           {Row: on(leaderMoves)[0].rows()[0].String(), Recipe: upgrade.Felt{Slowest: 0.251}},
		"only 199 writes":                {Row: on(leaderMoves)[0].rows()[0].String(), Recipe: upgrade.Felt{Writes: 199}, Took: 1},
		"1.5 s without writes":           {Row: on(nodeUpgrade)[0].rows()[1].String(), WithoutWrites: 1.5},
		"2 unplanned elections":          {Row: on(nodeUpgrade)[0].rows()[3].String(), Elections: 2},
		"last eviction came after 301 s": {Row: on(nodeUpgrade)[0].rows()[1].String(), LastEviction: 301},
		"replaced 2 pods":                {Row: row{scenarios[3], byDefault}.String(), Replaced: 2},
	} {
		if err := missedTargets(runs{native, r}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func TestAnInterruptedBenchmarkMakesOnlyTheMissingRuns(t *testing.T) {
	saved := runs{{Row: tunedRow, Number: 1}}
	if got := (row{raced, upgrade.Tuned}).missing(saved, 3); !slices.Equal(got, []int{0, 2}) {
		t.Errorf("runs %v, want 0 and 2", got)
	}
	if got := (row{scenarios[3], upgrade.Tuned}).missing(saved, 3); !slices.Equal(got, []int{0}) {
		t.Errorf("runs %v of a bad day, want only 0", got)
	}
}
