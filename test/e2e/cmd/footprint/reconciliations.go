package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"
)

// loggedReconciliation is a line of the function's log about one reconciliation.
type loggedReconciliation struct {
	At         time.Time `json:"time"`
	Step       string    `json:"step"`
	Result     string    `json:"result"`
	DurationMs int64     `json:"durationMs"`
}

func (l loggedReconciliation) duration() time.Duration {
	return time.Duration(l.DurationMs) * time.Millisecond
}

func (l loggedReconciliation) began() time.Time { return l.At.Add(-l.duration()) }

// step is a reconciliation in which the function changed the StatefulSet.
type step struct {
	kind             string
	began            time.Time
	measured, logged time.Duration // by the timing proxy, and by the function's log
}

// readLoggedReconciliations reads the reconciliations from the function's log.
func readLoggedReconciliations(file string) ([]loggedReconciliation, error) {
	log, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var lines []loggedReconciliation
	for text := range bytes.Lines(log) {
		complete := bytes.HasSuffix(text, []byte("\n"))
		if !complete || !bytes.Contains(text, []byte(`"msg":"reconciliation"`)) {
			continue
		}
		var l loggedReconciliation
		if err := json.Unmarshal(text, &l); err != nil {
			return nil, fmt.Errorf("read log: %w", err)
		}
		lines = append(lines, l)
	}
	return lines, nil
}

// tolerance is how much the measured time and the logged time may differ. The log has whole
// milliseconds.
const tolerance = 2 * time.Millisecond

// matchSteps finds the log line of each reconciliation, and returns the reconciliations in which the function
// wrote something. It is an error if the times do not match.
func matchSteps(reconciliations []reconciliation, lines []loggedReconciliation) ([]step, error) {
	if len(lines) < len(reconciliations) {
		return nil, errors.New("the function has answered more reconciliations than it logged")
	}
	reconciliations, lines = slices.Clone(reconciliations), slices.Clone(lines)
	slices.SortStableFunc(reconciliations, func(a, b reconciliation) int { return a.began.Compare(b.began) })
	slices.SortStableFunc(lines, func(a, b loggedReconciliation) int { return a.began().Compare(b.began()) })
	var steps []step
	for i, v := range reconciliations {
		l := lines[i]
		if l.began().Before(v.began.Add(-tolerance)) || l.began().After(v.began.Add(v.took+tolerance)) {
			return nil, fmt.Errorf("reconciliation %d of %d began at %s and was logged from %s on", i+1, len(reconciliations),
				v.began.Format(time.StampMicro), l.began().Format(time.StampMicro))
		}
		if l.Result == "written" {
			steps = append(steps, step{kind: l.Step, began: v.began, measured: v.took, logged: l.duration()})
		}
	}
	return steps, nil
}

// durationsOf returns the measured durations of one kind of step, or of all steps if kind
// is empty.
func durationsOf(steps []step, kind string) []time.Duration {
	var took []time.Duration
	for _, s := range steps {
		if kind == "" || s.kind == kind {
			took = append(took, s.measured)
		}
	}
	return took
}

// stepFigures reports the median of all steps. It also lists each kind of
// step, the slowest first.
func stepFigures(steps []step, rolls int) []figure {
	var logged []time.Duration
	kinds := map[string]bool{}
	for _, s := range steps {
		logged, kinds[s.kind] = append(logged, s.logged), true
	}
	all := durationsOf(steps, "")
	list := []figure{
		newFigure(medianStep, inMillis(percentile(all, 50))),
		newFigure("time for one step, slowest", inMillis(percentile(all, 100))),
		newFigure("number of steps, and of rollouts", fmt.Sprintf("%d in %d", len(all), rolls)),
		newFigure("time for one step in the function's log, median", inWholeMillis(percentile(logged, 50))),
	}
	for _, kind := range slowestFirst(steps, kinds) {
		took := durationsOf(steps, kind)
		list = append(list, newFigure(fmt.Sprintf("step `%s`, %d of them: median and slowest", kind, len(took)),
			inMillis(percentile(took, 50))+", "+inMillis(percentile(took, 100))))
	}
	return list
}

func slowestFirst(steps []step, kinds map[string]bool) []string {
	var list []string
	for kind := range kinds {
		list = append(list, kind)
	}
	slices.SortFunc(list, func(a, b string) int {
		return cmp.Or(cmp.Compare(percentile(durationsOf(steps, b), 50), percentile(durationsOf(steps, a), 50)), cmp.Compare(a, b))
	})
	return list
}
