package adopt

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// nextSteps says what to do after the adoption.
func (f adoptFacts) nextSteps() []string {
	metadata := fmt.Sprintf("the label %s: \"true\"", keys.LabelManaged)
	if name := f.change.configName; name != "" {
		metadata += fmt.Sprintf(" and the annotation %s: %s", keys.AnnotationConfig, name)
	}
	manifest := "add " + metadata + " to your manifest"
	if f.observed.Set.Strategy != snapshot.OnDelete { // the API server refuses a partition there
		manifest += ". Set its partition to the replicas, and let Argo CD or Flux ignore that field"
	}
	return []string{manifest, "to see a rollout, run: " + f.pluginCommand("status")}
}

// onOneScreen is the report of an adoption, without the changes and the settings. While it is too long, the last note
// shrinks to its code, and then the last warning loses its remedy. No warning goes.
// forTheRest is the command that shows all.
func (r adoptReport) onOneScreen(style terminal.Style, forTheRest string) []string {
	r.Changes, r.Derived, r.Findings = nil, nil, slices.Clone(r.Findings)
	var codes []string
	lacksRemedy := false
	lines := func(style terminal.Style) []string {
		rest := "the settings"
		if len(codes) > 0 {
			rest += " and more notes (" + strings.Join(codes, ", ") + ")"
		}
		if lacksRemedy {
			rest = "all remedies, " + rest
		}
		return append(r.lines(style), "to see "+rest+", run: "+forTheRest)
	}
	for i := len(r.Findings) - 1; i >= 0 && !fitsOneScreen(lines(smallScreen)); i-- {
		if found := &r.Findings[i]; found.Severity == check.Note {
			codes, r.Findings = slices.Insert(codes, 0, string(found.Code)), r.Findings[:i]
		} else {
			found.Remedy, lacksRemedy = "", true
		}
	}
	return lines(style)
}

// smallScreen stands for each terminal, so that the report has the same content everywhere.
var smallScreen = terminal.Style{Width: 80, Height: 24}

func fitsOneScreen(lines []string) bool {
	return slices.Equal(smallScreen.Screen(lines), lines)
}
