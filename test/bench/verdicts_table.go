package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// verdictRun is the time from one apply to the end of kubectl etcdroll wait, in seconds.
type verdictRun struct {
	Mistake  string
	Window   windowState
	Machine  string
	Took     float64
	TimedOut bool `json:",omitempty"`
}

type verdictRuns []verdictRun

const (
	verdictsFile  = "evidence/verdicts.json"
	verdictsPlace = "verdicts"
)

func readVerdicts(docs string) (verdictRuns, error) {
	return readSaved[verdictRuns](docs, verdictsFile)
}

func (all verdictRuns) publish(docs string) error {
	return save(docs, verdictsFile, all, verdictsPlace, all.table())
}

// times returns those of one row, the shortest first.
func (all verdictRuns) times(v verdict, window windowState) (took []float64) {
	for _, r := range all {
		if r.Mistake == v.name && r.Window == window {
			took = append(took, r.Took)
		}
	}
	slices.Sort(took)
	return took
}

func (all verdictRuns) table() string {
	if len(all) == 0 {
		return "No run is saved.\n"
	}
	text := tableHead("mistake | window | runs | seconds until `wait` fails | target")
	for _, v := range verdicts {
		for _, window := range windowStates {
			if took := all.times(v, window); len(took) > 0 {
				text += fmt.Sprintf("| %s | %s | %d | %s | %.0f |\n", v.name, window, len(took), span("%.1f", took), v.target)
			}
		}
	}
	if missed := all.missedTargets(); missed != nil {
		text += "\n- " + strings.ReplaceAll(missed.Error(), "\n", "\n- ") + "\n"
	}
	return text
}

// missedTargets holds each run to its target.
func (all verdictRuns) missedTargets() error {
	var missed []error
	for _, r := range all {
		isOfRun := func(v verdict) bool { return v.name == r.Mistake }
		switch i := slices.IndexFunc(verdicts, isOfRun); {
		case r.TimedOut:
			missed = append(missed, fmt.Errorf("missed target: %s, window %s: wait ran into its timeout", r.Mistake, r.Window))
		case i >= 0 && r.Took > verdicts[i].target:
			missed = append(missed, fmt.Errorf("missed target: %s, window %s: %.1f s", r.Mistake, r.Window, r.Took))
		}
	}
	return errors.Join(missed...)
}
