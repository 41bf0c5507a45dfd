package plan

import (
	"reflect"
	"strings"
	"testing"
)

func TestSeedAndNumberAlwaysGiveTheSamePlan(t *testing.T) {
	for n := range 200 {
		if a, b := New(7, n), New(7, n); !reflect.DeepEqual(a, b) {
			t.Fatalf("round %d:\n%s\n%s", n, a, b)
		}
	}
	if New(7, 3).String() == New(8, 3).String() {
		t.Error("two seeds give the same plan")
	}
}

func TestEveryKindShapeAndCheckpointOccurs(t *testing.T) {
	kinds, sizes, points, anchors := map[Kind]int{}, map[Shape]int{}, map[string]int{}, map[Anchor]int{}
	for n := range 1000 {
		r := New(1, n)
		sizes[r.Shape]++
		for _, f := range r.Faults {
			kinds[f.Kind]++
			points[f.At]++
			anchors[f.When.Anchor]++
		}
	}
	for _, k := range Kinds {
		if kinds[k] < 10 {
			t.Errorf("%s occurs %d times in 1000 rounds", k, kinds[k])
		}
	}
	if len(kinds) != len(Kinds) {
		t.Errorf("%d kinds occur, %d are listed", len(kinds), len(Kinds))
	}
	for _, p := range Checkpoints {
		if points[p] == 0 {
			t.Errorf("the function is never killed at %s", p)
		}
	}
	for _, a := range []Anchor{Start, Opened, Replaced, Moving} {
		if anchors[a] == 0 {
			t.Errorf("no fault has the anchor %s", a)
		}
	}
	for _, members := range []int{1, 3, 5} {
		for _, s := range []Shape{{}, {OnDelete: true}, {TLS: true}, {Parallel: true}} {
			if s.Members = members; sizes[s] == 0 {
				t.Errorf("no StatefulSet %s", s)
			}
		}
	}
}

func TestPlansMakeSense(t *testing.T) {
	for n := range 2000 {
		r := New(5, n)
		disturbed := 0
		for _, f := range r.Faults {
			if disturbsMember(f.Kind) {
				disturbed++
			}
			if f.Member < Leader || f.Member >= r.Shape.Members || f.When.Nth > r.Shape.Members || f.Duration < 0 {
				t.Fatalf("out of range: %s", r)
			}
			if f.Kind == Rotate && !r.Shape.TLS || f.Kind == ResetPartition && r.Shape.OnDelete {
				t.Fatalf("the fault has no effect on this StatefulSet: %s", r)
			}
			if r.Shape.Members == 1 && (f.Kind == Drain || f.Kind == MoveLeader || f.Kind == Cut) {
				t.Fatalf("the fault makes no sense for a single member: %s", r)
			}
		}
		if disturbed > 1 {
			t.Fatalf("two members are disturbed at the same time: %s", r)
		}
		if r.Has(CrashNode) && (r.Has(Drain) || r.Shape.Members == 5) {
			t.Fatalf("two members can be on the node that crashes: %s", r)
		}
		if r.Leader < 0 || r.Leader >= r.Shape.Members || len(r.Faults) == 0 {
			t.Fatalf("no valid leader, or no fault: %s", r)
		}
	}
}

func TestAPlanIsOneReadableLine(t *testing.T) {
	for n := range 500 {
		text := New(11, n).String()
		if strings.ContainsAny(text, "\n") || strings.Contains(text, "%!") {
			t.Fatal(text)
		}
		for _, f := range New(11, n).Faults {
			if !strings.Contains(text, string(f.Kind)) || !strings.Contains(text, f.When.String()) {
				t.Fatalf("%s does not contain %s", text, f.Kind)
			}
		}
	}
}
