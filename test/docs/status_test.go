package docs

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/etcdroll/etcdroll/internal/patch"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/pkg/trigger"
)

// statusRows returns the rows of docs/reasons.md whose name has this prefix: the second cell by the name.
func statusRows(t *testing.T, prefix string) map[string]string {
	t.Helper()
	rows := map[string]string{}
	row := regexp.MustCompile("(?m)^\\| `(" + regexp.QuoteMeta(prefix) + "[^`]+)` \\|([^|]*)\\|")
	for _, cells := range row.FindAllStringSubmatch(text(t, "docs/reasons.md"), -1) {
		rows[cells[1]] = strings.NewReplacer("`", "", " ", "").Replace(cells[2])
	}
	return rows
}

func TestTheReferenceHasEachAnnotationThatTheFunctionWrites(t *testing.T) {
	written, err := patch.AnnotationsFor(&roll.Write{})
	if err != nil {
		t.Fatal(err)
	}
	got, want := slices.Sorted(maps.Keys(statusRows(t, "etcdroll.dev/"))), slices.Sorted(maps.Keys(written))
	if !slices.Equal(got, want) {
		t.Errorf("docs/reasons.md has\n%v\nand the function writes\n%v", got, want)
	}
}

func TestTheReferenceHasEachMetricWithItsLabels(t *testing.T) {
	// Descriptions, unlike a scrape, include the metrics that have no series yet.
	descriptions := make(chan *prometheus.Desc)
	go func() {
		defer close(descriptions)
		trigger.NewMetrics().Registry.Describe(descriptions)
		new(trigger.Trigger).Describe(descriptions)
	}()
	ours := regexp.MustCompile(`fqName: "(etcdroll_\w+)".*variableLabels: \{(?:namespace,name,?)?(.*?)\}`)
	served := map[string]string{}
	for d := range descriptions {
		if found := ours.FindStringSubmatch(d.String()); found != nil {
			served[found[1]] = found[2]
		}
	}
	if documented := statusRows(t, "etcdroll_"); len(served) == 0 || !maps.Equal(documented, served) {
		t.Errorf("docs/reasons.md has\n%v\nand the trigger serves\n%v", documented, served)
	}
}
