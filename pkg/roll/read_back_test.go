package roll

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/etcdroll/etcdroll/internal/stored"
)

// checkReadsBack fails unless the plugin would find the fact and the command of a message as the function has written them.
func checkReadsBack(t rapid.TB, d Decision) {
	t.Helper()
	texts := []string{d.Message}
	if d.Write != nil {
		texts = append(texts, d.Write.Status.Message)
	}
	for _, text := range texts {
		m, at := stored.ReadMessage(text), strings.LastIndex(text, "run: kubectl ")
		command := ""
		if at >= 0 && !strings.Contains(text[at:], "; ") { // one in the middle belongs to a message that this one quotes
			command = text[at+len("run: "):]
		}
		if m.Proposal.Action != 0 {
			if command == "" || !strings.HasPrefix(text, m.Fact) || strings.Contains(m.String(), command) {
				t.Fatalf("%s\nis read as the proposal %+v", text, m)
			}
		} else if m.Command != command || m.String() != text {
			t.Fatalf("%s\nis read as %+v", text, m)
		}
	}
}

func TestEachMessageReadsBackAsItWasWritten(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { checkReadsBack(t, Next(anyObservation(t))) })
}
