package wait

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/plugin/install"
	"github.com/etcdroll/etcdroll/internal/plugin/report"
	"github.com/etcdroll/etcdroll/internal/plugin/terminal"
)

func (w *waiter) subject() string { return w.cluster.Namespace + "/" + w.name }

// tell writes to the error output, so that a script finds only the result on the other one.
func (w *waiter) tell(lines []report.Told) {
	if w.quiet {
		return
	}
	for _, line := range lines {
		w.hasTitle = w.hasTitle || line.Clock == ""
		first := fmt.Sprintf(" %5s  ", line.Clock)
		switch {
		case line.Clock == "", !w.hasTitle:
			first = w.subject() + ": "
		case w.amongOthers:
			first = w.subject() + first
		}
		_, _ = fmt.Fprintln(w.ErrOut, first+line.Text)
	}
}

// remark also prints with --quiet, because the log of a pipeline may be the only place where somebody looks.
func (w *waiter) remark(line string) {
	if slices.Contains(w.remarked, line) {
		return
	}
	w.remarked = append(w.remarked, line)
	if w.amongOthers {
		line = w.subject() + ": " + line
	}
	_, _ = fmt.Fprintln(w.ErrOut, line)
}

// warn says what is wrong in spite of the success. The function does not look at a StatefulSet that has nothing to do.
func (w *waiter) warn(ctx context.Context, set *appsv1.StatefulSet, s report.Status) {
	for _, text := range s.Cautions() {
		w.remark("warning: " + text)
	}
	// A pipeline seldom has the permissions to find the installation.
	var unknown *install.Installation
	for _, f := range unknown.Mistakes(ctx, w.cluster, set) {
		_, _ = fmt.Fprintln(w.ErrOut, "warning: "+terminal.OneLine(strings.TrimSuffix(f.What+"; "+f.Remedy, "; ")))
	}
}

func (w *waiter) printConverged(s report.Status) {
	state := "pods run revision " + s.UpdateRevision + ", and all pods are Ready"
	if s.Healthy {
		state = "pods run revision " + s.UpdateRevision + ", and all members are healthy"
	}
	line := w.subject() + " has converged: all " + state
	if result := w.narrator.Result(s); result != "" {
		line = w.subject() + " has " + result + ". All " + state
	}
	w.PrintLines(append([]string{line}, s.AfterRollout(w.Style())...))
}
