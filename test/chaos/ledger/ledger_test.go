package ledger

import (
	"flag"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/lib/measure"
)

var update = flag.Bool("update", false, "write the figures into docs/evidence.md and test/chaos/README.md")

func TestTheDocumentsHaveTheFiguresOfAllRounds(t *testing.T) {
	rows, err := Read("../../../docs/evidence/chaos.csv")
	if err != nil {
		t.Fatal(err)
	}
	for file, figures := range map[string]string{"../../../docs/evidence.md": Summary(rows), "../README.md": Tables(rows)} {
		if err := measure.CheckFigures(file, "chaos", figures, *update); err != nil {
			t.Error(err)
		}
	}
}

func row(seed int64, round int) Row {
	return Row{Seed: seed, Round: round, Shape: "3 RollingUpdate TLS", Faults: []string{string(plan.Freeze), string(plan.Lose)}, Took: 12500 * time.Millisecond,
		Planned: 2, Explained: 1, Acked: 250, Broken: []string{}, Features: []string{"window", "rehearsal"}, When: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}
}

func TestTheTablesCountAllRows(t *testing.T) {
	file := filepath.Join(t.TempDir(), "rounds.csv")
	want := []Row{row(1, 0), row(1, 1), row(2, 0)}
	want[1].Broken, want[1].Unplanned, want[1].Lost = []string{"Elections", "Writes"}, 1, 1
	for _, r := range want {
		if err := Append(file, r); err != nil {
			t.Fatal(err)
		}
	}
	got, err := Read(file)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("read\n%+v\nwant\n%+v", got, want)
	}
	if s := Summary(got); !strings.Contains(s, "3 rollouts with 6 faults. Rollouts with a broken guarantee: 1. Lost writes: 1 of 750.") {
		t.Error(s)
	}
	tables := Tables(got)
	for _, line := range []string{"| rounds | 3 |", "| number of seeds | 2 |", "| rounds with a broken guarantee | 1 |", "| lost writes | 1 |",
		"| unplanned elections without an explanation | 1 |", "| acknowledged writes | 750 |", "| 3 RollingUpdate TLS | 3 |", "| freeze-member | 3 |", "| cut-member | 0 |", "| window | 3 |", "| hold-time | 0 |", "| mean duration of a round | 12.5s |",
		"| 1 | 1 | 3 RollingUpdate TLS | Elections, Writes |"} {
		if !strings.Contains(tables, line) {
			t.Errorf("no %q in\n%s", line, tables)
		}
	}
}

func TestARowHasTheFindingsOfTheJudge(t *testing.T) {
	r := judge.Record{Plan: plan.New(1, 2), Acked: 7, Incidents: []judge.Incident{{Fault: plan.Fault{Kind: plan.Cut}}}}
	got := NewRow(r, judge.Verdict{Moves: 2, Findings: []judge.Finding{{Invariant: "Writes"}, {Invariant: "I1"}, {Invariant: "Elections"}}})
	if got.Lost != 1 || got.Unplanned != 1 || got.Planned != 2 || got.Acked != 7 || !reflect.DeepEqual(got.Broken, []string{"Writes", "I1", "Elections"}) {
		t.Errorf("%+v", got)
	}
}
