package plan

import (
	"slices"
	"testing"
)

func TestHalfOfTheRoundsHaveATroubleThatLeavesAQuorum(t *testing.T) {
	troubles, ordinals := 0, map[int]bool{}
	for n := range 2000 {
		r := New(3, n)
		f := r.Trouble()
		if f.Kind == "" {
			continue
		}
		troubles++
		if r.Has(Freeze, Cut, Slow, CrashNode) || 2*len(f.Broken()) >= r.Shape.Members || slices.Contains(f.Broken(), r.Leader) {
			t.Fatalf("the trouble may cost the quorum or the leader: %s", r)
		}
		if f.Kind == FullDatabase && f.Variant == "" && !r.Shape.Parallel {
			t.Fatalf("Kubernetes would recreate only the first pod: %s", r)
		}
		if r.Has(GitOpsApply) && (f.Kind != BrokenMember || r.Shape.OnDelete) {
			t.Fatalf("the manifest says RollingUpdate during a repair: %s", r)
		}
		for _, index := range f.Broken() {
			ordinals[index] = true
		}
	}
	if troubles < 900 || troubles > 1100 || len(ordinals) != 5 {
		t.Errorf("%d troubles in 2000 rounds, broken ordinals %v", troubles, ordinals)
	}
}
