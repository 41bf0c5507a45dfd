package docs

import (
	"path"
	"strings"
	"testing"
)

// Words are counted as by wc -w docs/*.md, so tables and generated references count too.
func TestTheManualStaysShort(t *testing.T) {
	const maxPages, maxWords = 18, 24000
	pages, words := 0, 0
	for name := range documents(t) {
		if path.Dir(name) == "docs" {
			pages++
			words += len(strings.Fields(text(t, name)))
		}
	}
	if pages > maxPages || words > maxWords {
		t.Errorf("the manual has %d pages and %d words, want at most %d and %d", pages, words, maxPages, maxWords)
	}
}
