package wait

import (
	"fmt"
	"strings"

	"github.com/etcdroll/etcdroll/internal/plugin/report"
	"github.com/etcdroll/etcdroll/internal/plugin/terminal"
)

// The values of --for.
const (
	forConverged = "converged"
	forAccepted  = "accepted"
)

// printAccepted says what has not happened yet, because the next step of a pipeline often deletes what the old pods use.
func (w *waiter) printAccepted(s report.Status) {
	trial := "Its gates have passed, and etcd has started with it in a trial."
	if !s.Accepted.TrialPassed {
		trial = "Its gates have passed. No trial has run, because " + strings.TrimSuffix(terminal.OneLine(s.Accepted.WhyNoTrial), ".") + "."
	}
	lines := []string{fmt.Sprintf("%s has accepted revision %s, but has not rolled it out: %d of %d pods run it",
		w.subject(), s.UpdateRevision, s.Updated, s.Replicas)}
	for _, line := range []string{
		trial + " etcdroll checks again before a member stops.",
		"The members still need their old nodes, Secrets and ConfigMaps. Delete none of them before the rollout has finished.",
	} {
		lines = append(lines, w.Style().Wrap("  ", "    ", line)...)
	}
	// The message is not wrapped, because it can end with a command.
	w.PrintLines(append(lines, fmt.Sprintf("  %s: %s", s.Reason, s.Message)))
}
