package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/chaos/ledger"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/chaos/timeline"
)

// report prints the result of a round and saves it.
func (t *runner) report(p plan.Round, r judge.Record, v judge.Verdict, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err != nil {
		t.notRun++
		fmt.Printf("round %d COULD NOT RUN: %v\n  %s\n  %s\n", p.Number, err, p, t.replayCommand(p))
		return
	}
	row := ledger.NewRow(r, v)
	t.rows = append(t.rows, row)
	if t.csv != "" {
		if err := ledger.Append(t.csv, row); err != nil {
			fmt.Println(err)
		}
	}
	fmt.Printf("round %d %s: %.1f s, %d faults, %d leader moves, %d unplanned elections, %d halts, %d writes (%s)\n", p.Number, verdict(v), row.Took.Seconds(),
		len(r.Incidents), v.Moves, len(v.Explained)+row.Unplanned, len(r.Halts), r.Acked, strings.Join(append([]string{p.Shape.String()}, row.Features...), ", "))
	text := t.describe(p, r, v)
	file := filepath.Join(t.Cluster.Dir, fmt.Sprintf("seed-%d-round-%d.txt", p.Seed, p.Number))
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		fmt.Println(err)
	}
	switch {
	case t.search != nil:
		t.search.checkVerdict(p, v)
	case len(v.Findings) > 0:
		t.failed++
		fmt.Print(text)
	}
}

func verdict(v judge.Verdict) string {
	if len(v.Findings) > 0 {
		return "BROKEN"
	}
	return "ok"
}

// describe returns the plan, the broken guarantees and the timeline of a round.
func (t *runner) describe(p plan.Round, r judge.Record, v judge.Verdict) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n", p)
	for _, f := range v.Findings {
		fmt.Fprintf(&b, "BROKEN %s: %s\n", f.Invariant, f.Text)
	}
	fmt.Fprintf(&b, "to repeat it: %s\n%s", t.replayCommand(p), timeline.Text(r, v))
	return b.String()
}

// replayCommand is the command that runs the same round again.
func (t *runner) replayCommand(p plan.Round) string {
	command := fmt.Sprintf("go run ./test/chaos -seed %d -round %d", p.Seed, p.Number)
	if t.without != "" {
		command += " -without " + t.without
	}
	return command
}

// summary prints the tables and says whether etcdroll kept every guarantee.
func (t *runner) summary(took time.Duration) bool {
	fmt.Printf("\n%s\n%d rounds in %s, that is %.0f an hour with %d at the same time; %d could not run\n", ledger.Tables(t.rows), len(t.rows), took.Round(time.Second),
		float64(len(t.rows))/took.Hours(), t.parallel, t.notRun)
	if t.failed == 0 && t.notRun == 0 {
		fmt.Println("every guarantee was kept")
		return true
	}
	fmt.Printf("%d rounds broke a guarantee, %d could not run\n", t.failed, t.notRun)
	return false
}
