package plan

import (
	"strings"
	"testing"
)

func TestHalfOfTheRoundsHaveFeaturesThatFitThem(t *testing.T) {
	rounds, times := 0, map[string]int{}
	for n := range 2000 {
		r := New(3, n)
		f := r.Features
		rounds += min(1, len(f.Names()))
		for _, name := range f.Names() {
			times[name]++
			if !strings.Contains(r.String(), name) {
				t.Fatalf("%s does not contain %s", r, name)
			}
		}
		if f.Hold > 0 && (f.ApproveAfter > 0 || r.Shape.Members == 1) || f.ClosesAfter >= r.Shape.Members || f.Rehearse && r.Has(CrashNode, NoNode) {
			t.Fatalf("a feature does not fit: %s", r)
		}
	}
	if rounds < 900 || rounds > 1100 {
		t.Errorf("%d of 2000 rounds have features", rounds)
	}
	for _, name := range FeatureNames {
		if times[name] < 200 {
			t.Errorf("%s occurs %d times in 2000 rounds", name, times[name])
		}
	}
}
