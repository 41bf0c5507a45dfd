package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// timing has the runs of one call, in seconds.
type timing struct {
	Call, Setting, Machine string
	Took                   []float64
	Target                 float64 `json:",omitempty"`
}

func (t timing) median() float64 { return median(slices.Sorted(slices.Values(t.Took))) }

type timings []timing

const timingsFile, timingsPlace = "evidence/commands.json", "commands"

func readTimings(docs string) (timings, error) { return readSaved[timings](docs, timingsFile) }

func (all timings) publish(docs string) error {
	return save(docs, timingsFile, all, timingsPlace, all.worstRows())
}

// worstRows has the slowest call for each target.
func (all timings) worstRows() string {
	slowestFirst := slices.SortedStableFunc(slices.Values(all), func(a, b timing) int {
		return cmp.Or(cmp.Compare(b.Target, a.Target), cmp.Compare(b.median(), a.median()))
	})
	return timings(slices.CompactFunc(slowestFirst, func(a, b timing) bool { return a.Target == b.Target })).table()
}

func (all timings) table() string {
	text := tableHead("call | with | median, seconds | target")
	for _, t := range all {
		target := "none"
		if t.Target > 0 {
			target = fmt.Sprint(t.Target)
		}
		text += fmt.Sprintf("| %s | %s | %.2f | %s |\n", t.Call, t.Setting, t.median(), target)
	}
	return text
}

func (all timings) missedTargets() (missed error) {
	for _, t := range all {
		if t.Target > 0 && t.median() > t.Target {
			missed = errors.Join(missed, fmt.Errorf("missed target: %s, with %s: %.2f s", t.Call, t.Setting, t.median()))
		}
	}
	return missed
}
