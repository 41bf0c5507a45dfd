package story

import (
	"flag"
	"fmt"
	"testing"

	"github.com/etcdroll/etcdroll/test/lib/measure"
)

var update = flag.Bool("update", false, "write the exceptions into README.md")

func TestTheDocumentShowsEveryException(t *testing.T) {
	table := "| property | exception | why |\n|---|---|---|\n"
	for _, e := range Exceptions {
		table += fmt.Sprintf("| %s | %s | %s |\n", e.Property, e.Name, e.Reason)
	}
	if err := measure.CheckFigures("README.md", "exceptions", table, *update); err != nil {
		t.Error(err)
	}
}
