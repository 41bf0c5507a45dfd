package script

import (
	"strings"
	"testing"
)

func TestAnAssignmentChangesOnlyWhatItDoesInAShell(t *testing.T) {
	for text, want := range map[string]string{
		`A=1; A+=; run "$A"`:                          "run 1",
		`A=1; A=; run "$A"`:                           "run ",
		`A=1; f() { B=$A; }; A=2 C=3 f; run "$A$B$C"`: "run 12",
	} {
		calls := readUncached(Host{}, []string{"sh", "-c", text}).Calls
		if got := strings.Join(calls[len(calls)-1].Words, " "); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
