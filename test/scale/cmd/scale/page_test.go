package main

import (
	"flag"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/lib/measure"
)

const docs = "../../../../docs"

var update = flag.Bool("update", false, "write the table into docs/evidence.md")

func TestTheDocumentHasTheTableOfAllSizes(t *testing.T) {
	rows, err := readRows(filepath.Join(docs, rowsFile))
	if err != nil || len(rows) == 0 {
		t.Fatalf("%d sizes (%v)", len(rows), err)
	}
	if err := measure.CheckFigures(filepath.Join(docs, "evidence.md"), "scale", table(rows), *update); err != nil {
		t.Error(err)
	}
}

func TestASizeMustMeetEachOfItsTargets(t *testing.T) {
	r := row{"sets": "1000", "peak_scrape_mib": "64.0", "first_event_p99_ms": "250", "idle_cpu_percent": "0.50", "idle_writes": "0", "idle_events": "0"}
	if err := r.missedTargets(); err != nil {
		t.Error(err)
	}
	r["idle_writes"] = "1"
	delete(r, "peak_scrape_mib")
	err := r.missedTargets()
	for _, want := range []string{`idle_writes is "1"`, `peak_scrape_mib is ""`} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
