package wait

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/render"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

func (w *waiter) subject() string { return w.cluster.Namespace + "/" + w.name }

// tell writes to the error output, so that a script finds only the result on the other one.
func (w *waiter) tell(lines []render.Told) {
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
	if w.amongOthers {
		line = w.subject() + ": " + line
	}
	_, _ = fmt.Fprintln(w.ErrOut, line)
}

// passOnRemarks prints each warning and each note about the template once.
func (w *waiter) passOnRemarks(s render.View) {
	once := func(key, line string) {
		if !slices.Contains(w.remarked, key) {
			w.remarked = append(w.remarked, key)
			w.remark(line)
		}
	}
	for _, f := range s.Warnings {
		once(f.Key, "warning: "+s.Warning(f))
	}
	for _, text := range s.TemplateNotes {
		once(text, "note: "+text)
	}
}

// followTemplate warns that a success will no longer be that of the change which the pipeline has applied.
func (w *waiter) followTemplate(set snapshot.Set) {
	latest := set.UpdateRevision
	if !set.StatusCurrent() || latest == w.revision {
		return
	}
	if w.revision != "" {
		w.remark("warning: another template has replaced revision " + w.revision + ", so this command now waits for " + latest)
	}
	w.revision, w.toldSkip = latest, false
}

// warnOfSkip speaks once for a template, although each member has its own rehearsal, with other words.
func (w *waiter) warnOfSkip(s render.View) {
	if why := s.WhyUnrehearsed(); why != "" && !w.toldSkip {
		w.remark("warning: a rehearsal of revision " + s.Set.Status.UpdateRevision + " was skipped, because " + why)
		w.toldSkip = true
	}
}

// warn says what is wrong in spite of the success. The function does not look at a StatefulSet that has nothing to do.
func (w *waiter) warn(ctx context.Context, set *appsv1.StatefulSet, s render.View) {
	for _, caution := range s.Cautions() {
		w.remark("warning: " + s.Flags.Advice(caution))
	}
	// A pipeline seldom has the permissions to find the installation.
	var unknown *install.Installation
	for _, f := range unknown.Mistakes(ctx, w.cluster, set) {
		w.remark("warning: " + terminal.OneLine(strings.TrimSuffix(f.What+"; "+f.Remedy, "; ")))
	}
}

func (w *waiter) printConverged(s render.View) {
	state := "pods run revision " + s.Set.Status.UpdateRevision + ", and all pods are Ready"
	if s.Healthy {
		state = "pods run revision " + s.Set.Status.UpdateRevision + ", and all members are healthy"
	}
	line := w.subject() + " has converged: all " + state
	if result := w.narrator.Result(s); result != "" {
		line = w.subject() + " has " + result + ". All " + state
	}
	w.PrintLines(append([]string{line}, check.Lines(w.Style(), s.Flags, s.AfterRollout()...)...))
}

// printAccepted says what has not happened yet, because the next step of a pipeline often deletes what the old pods use.
func (w *waiter) printAccepted(s render.View) {
	trial := "Its gates have passed, and etcd has started with it in a trial."
	if !s.Accepted.TrialPassed {
		trial = "Its gates have passed. No trial has run, because " + strings.TrimSuffix(terminal.OneLine(s.Accepted.WhyNoTrial), ".") + "."
	}
	lines := []string{fmt.Sprintf("%s has accepted revision %s, but has not rolled it out: %d of %d pods run it",
		w.subject(), s.Set.Status.UpdateRevision, s.Updated, s.Observed.Set.Replicas)}
	for _, line := range []string{
		trial + " etcdroll checks again before a member stops.",
		"The members still need their old nodes, Secrets and ConfigMaps. Delete none of them before the rollout has finished.",
	} {
		lines = append(lines, w.Style().Wrap("  ", "    ", line)...)
	}
	// The message is not wrapped, because it can end with a command.
	w.PrintLines(append(lines, fmt.Sprintf("  %s: %s", s.Reason, s.Message())))
}
