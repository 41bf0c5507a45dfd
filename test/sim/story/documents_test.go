package story

import (
	"flag"
	"fmt"
	"strconv"
	"testing"

	"github.com/etcdroll/etcdroll/test/lib/measure"
)

var update = flag.Bool("update", false, "write the exceptions into README.md, and the losses at a deadline into the manual")

// writeDeadlines writes the manual's table of the losses at a drainer's deadline.
func writeDeadlines(t *testing.T, steady, outage *report) {
	t.Helper()
	table := "| installation | stories | with etcdroll | with a budget alone | with etcdroll, and never with the budget | of these, with three members |\n" +
		"|---|---|---|---|---|---|\n"
	row := func(name string, d deadlines) {
		stories := strconv.Itoa(d.stories)
		if d.stories >= 1000 {
			stories = fmt.Sprintf("%d,%03d", d.stories/1000, d.stories%1000)
		}
		table += fmt.Sprintf("| %s | %s | %d | %d | %d | %d |\n", name, stories, d.ours, d.twin, d.onlyOurs, d.onlyOursOfThree)
	}
	row("the default", steady.deadlines[installedByDefault])
	row("the default, while the function is silent or cannot write", outage.deadlines[installedByDefault])
	row("the default, while a pause or an approval holds the template", steady.deadlines[heldByAPerson])
	row("others, such as one without the webhook or the permissions for repairs", steady.deadlines[installedOtherwise])
	if err := measure.ReplaceFigures("../../../docs/evidence.md", "deadlines", table); err != nil {
		t.Error(err)
	}
}

func TestTheDocumentShowsEveryException(t *testing.T) {
	table := "| property | exception | why |\n|---|---|---|\n"
	for _, e := range Exceptions {
		table += fmt.Sprintf("| %s | %s | %s |\n", e.Property, e.Name, e.Reason)
	}
	if err := measure.CheckFigures("README.md", "exceptions", table, *update); err != nil {
		t.Error(err)
	}
}
