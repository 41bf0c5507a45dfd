package sabotage

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/checks/mutations"
)

const root = "../../.."

// Each function in the list exists, and the changed code compiles.
func TestEachSabotageCanBeMade(t *testing.T) {
	for _, s := range All {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			overlay, err := mutations.Overlay(root, t.TempDir(), s.Edits...)
			if err != nil {
				t.Fatal(err)
			}
			var altered []string
			for _, e := range s.Edits {
				if pkg := e.Package(); !slices.Contains(altered, pkg) {
					altered = append(altered, pkg)
				}
			}
			command := exec.CommandContext(t.Context(), "go", append([]string{"build", "-overlay", overlay}, altered...)...)
			command.Dir = root
			if output, err := command.CombinedOutput(); err != nil {
				t.Errorf("%v: %s", err, output)
			}
		})
	}
}

func TestMostInvariantsHaveASabotage(t *testing.T) {
	names, finds := map[string]bool{}, map[string]bool{}
	for _, s := range All {
		if names[s.Name] || s.Name == "all" || strings.ContainsAny(s.Name, " /") {
			t.Errorf("%q is not a valid name, or is used twice", s.Name)
		}
		names[s.Name], finds[s.Breaks] = true, true
	}
	for _, invariant := range []string{"I1", "I2", "I3", "I8", "I9", "I10"} {
		if !finds[invariant] {
			t.Errorf("no sabotage breaks %s", invariant)
		}
	}
	if got, ok := Find("nothing of the kind"); ok {
		t.Errorf("found %s", got.Name)
	}
}

// Each rule must apply in enough of the random rounds.
func TestEachRuleAppliesInManyRounds(t *testing.T) {
	for _, s := range All {
		rounds := 0
		for n := range 200 {
			if s.Applies(plan.New(1, n)) {
				rounds++
			}
		}
		if rounds < 40 {
			t.Errorf("%s applies in only %d of 200 rounds", s.Name, rounds)
		}
	}
}

func TestTheDocumentListsAllSabotages(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "test", "chaos", "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, section, found := strings.Cut(string(text), "\n## What it finds\n")
	section, _, _ = strings.Cut(section, "\n## ")
	if !found {
		t.Fatal("there is no such section")
	}
	var got []string
	for line := range strings.Lines(section) {
		if strings.HasPrefix(line, "|") {
			got = append(got, strings.TrimSpace(line))
		}
	}
	want := []string{"| without | the rule | found by |", "|---|---|---|"}
	for _, s := range All {
		want = append(want, fmt.Sprintf("| %s | %s | %s |", s.Name, s.Rule, s.Breaks))
	}
	if !slices.Equal(got, want) {
		t.Errorf("the list should be\n%s", strings.Join(want, "\n"))
	}
}
