package main

import (
	"errors"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/lib/measure"
)

var update = flag.Bool("update", false, "write the table into docs/evidence.md")

func TestTheDocumentHasTheSavedFigures(t *testing.T) {
	list, err := readFigures("../../../../docs")
	if err != nil {
		t.Fatal(err)
	}
	if err := measure.CheckFigures("../../../../docs/evidence.md", "footprint", table(list), *update); err != nil {
		t.Error(err)
	}
}

func TestEachFigureIsSavedAndSomeAreInTheDocument(t *testing.T) {
	docs := t.TempDir()
	document := filepath.Join(docs, "evidence.md")
	for file, text := range map[string]string{document: "<!-- footprint: -->\n<!-- end of footprint -->\n", filepath.Join(docs, figuresFile): ""} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	want := []figure{newFigure("commit", "abc"), countUpTo(rolloutRequests, 140, requestsTarget), sizeBelow(peakOfThree, 65*measure.MiB, peakTarget)}
	if err := publish(docs, want); err != nil {
		t.Fatal(err)
	}
	if got, err := readFigures(docs); err != nil || !slices.Equal(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
	rows := "|---|---|\n| " + peakOfThree + " | 65.0 MiB | < 64 MiB: missed |\n| " + rolloutRequests + " | 140 | at most 140: met |\n\n"
	if text, err := os.ReadFile(document); err != nil || !strings.Contains(string(text), rows) {
		t.Errorf("%s, %v", text, err)
	}
	if err := missedTargets(want); err == nil || err.Error() != peakOfThree+": 65.0 MiB, and the target is < 64 MiB" {
		t.Error(err)
	}
}

func TestAFigureWithoutAMeasurementMissesItsTarget(t *testing.T) {
	for name, c := range map[string]struct {
		f    figure
		want bool
	}{
		"shorter":           {timeBelow("", 49999*time.Microsecond, 50*time.Millisecond), true},
		"as long":           {timeBelow("", 50*time.Millisecond, 50*time.Millisecond), false},
		"not measured":      {timeBelow("", 0, 50*time.Millisecond), false},
		"smaller":           {sizeBelow("", 30*measure.MiB-1, 30*measure.MiB), true},
		"as large":          {sizeBelow("", 30*measure.MiB, 30*measure.MiB), false},
		"size not measured": {sizeBelow("", 0, 30*measure.MiB), false},
		"too many":          {countUpTo("", 141, 140), false},
		"not counted":       {countUpTo("", 0, 140), false},
		"equal":             {countOf("", 2, 2), true},
		"not equal":         {countOf("", 3, 2), false},
		"result missing":    {figure{target: "1"}, false},
		"without target":    {newFigure("", "1"), false},
	} {
		if c.f.met != c.want {
			t.Errorf("%s: %+v", name, c.f)
		}
		if got := c.f.result() == met; got != c.want {
			t.Errorf("%s: result %q", name, c.f.result())
		}
	}
}

func TestMedianAndRange(t *testing.T) {
	took := []time.Duration{30 * time.Millisecond, 10 * time.Millisecond, 20 * time.Millisecond}
	if got := medianAndRange(took); got != "20.0 ms (10.0 ms to 30.0 ms)" {
		t.Error(got)
	}
}

func TestAPercentileIsOneOfTheTimes(t *testing.T) {
	times := []time.Duration{40, 10, 30, 20}
	for p, want := range map[float64]time.Duration{0: 10, 50: 20, 75: 30, 100: 40} {
		if got := percentile(times, p); got != want {
			t.Errorf("%v %%: %d, want %d", p, got, want)
		}
	}
	if got := percentile(nil, 50); got != 0 {
		t.Errorf("of no times: %d", got)
	}
}
