package docs

import (
	"regexp"
	"strings"
	"testing"
)

// make bench rewrites docs/evidence.md, but not the excerpt in the README.
func TestTheFiguresOfTheReadmeAreThoseOfTheBenchmark(t *testing.T) {
	_, section, _ := strings.Cut(text(t, "README.md"), "\n## How long writes pause\n")
	section, _, _ = strings.Cut(section, "\n## ")
	rows := regexp.MustCompile(`(?m)^(\|[^|]+\|[^|]+\|)( \d[^|]*\|)$`).FindAllStringSubmatch(section, -1)
	if len(rows) == 0 {
		t.Fatal("the README has no figures")
	}
	evidence := text(t, "docs/evidence.md")
	for _, row := range rows {
		const runs = ` \d+ \|` // the README leaves out this column
		if !regexp.MustCompile(regexp.QuoteMeta(row[1]) + runs + regexp.QuoteMeta(row[2])).MatchString(evidence) {
			t.Errorf("docs/evidence.md does not have this row of the README: %s", row[0])
		}
	}
}
