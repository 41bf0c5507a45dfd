package wait

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/report"
	"github.com/etcdroll/etcdroll/internal/plugin/terminal"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// waiter waits until the rollout of one StatefulSet is complete.
type waiter struct {
	*plugin.CLI
	timeout time.Duration
	quiet   bool
	goal    string // the value of --for

	cluster  *plugin.Cluster
	compared report.Comparison
	latest   *report.Status // for the message after a timeout
	printed  string         // what the last printed line was about, to print no line twice
	remarked []string       // the lines of the warnings and notes that were printed
}

func Command(c *plugin.CLI) *cobra.Command {
	w := waiter{CLI: c}
	command := &cobra.Command{
		Use: "wait [NAME]", Short: "Wait until a rollout has finished",
		Long: `Waits until all pods run the latest template and all members are healthy. If the rollout has
finished and a member is down, the command waits until the member is back.

With --for=accepted, it also succeeds once the template has passed, and only a window, a hold or
an approval is left. The members then still need their old nodes, Secrets and ConfigMaps.

Exit codes:
  0  the rollout has finished, or with --for=accepted only has to wait
  1  it has not finished within --timeout, or a member is still down
  2  it has halted, or its template is refused; the error says why and what to do
  3  the command cannot wait, for example because the StatefulSet does not exist`,
		Example: "  kubectl etcdroll wait etcd -n prod --timeout=30m\n  kubectl etcdroll wait etcd -n prod --for=accepted",
		Args:    plugin.OptionalName, ValidArgsFunction: c.CompleteStatefulSet(events.ManagedSelector),
		RunE: func(command *cobra.Command, args []string) error {
			return w.run(command.Context(), strings.Join(args, ""))
		},
	}
	command.Flags().DurationVar(&w.timeout, "timeout", 30*time.Minute, "how long to wait; 0 checks once")
	command.Flags().BoolVarP(&w.quiet, "quiet", "q", false, "print nothing but warnings while waiting")
	command.Flags().StringVar(&w.goal, "for", forConverged, "converged, or accepted: do not wait for a window, a hold or an approval")
	_ = command.RegisterFlagCompletionFunc("for", cobra.FixedCompletions([]string{forConverged, forAccepted}, cobra.ShellCompDirectiveNoFileComp))
	c.AddViaFlag(command)
	return command
}

// RereadEvery is how often the command looks without an event of the watch, which shows neither why a pod does
// not start, nor whether a member answers. Tests shorten it.
var RereadEvery = 5 * time.Second

// run returns nil once the StatefulSet has converged, and no member is down. Otherwise the error has the exit code.
func (w *waiter) run(ctx context.Context, name string) error {
	if w.timeout < 0 {
		return fmt.Errorf("--timeout=%s must not be negative: use 0 to check once", w.timeout)
	}
	if w.goal != forConverged && w.goal != forAccepted {
		return fmt.Errorf("--for=%s is unknown: use converged or accepted", w.goal)
	}
	cluster, set, err := w.ConnectTo(ctx, name)
	if err != nil {
		return err
	}
	w.cluster, name = cluster, set.Name
	if done, err := w.check(ctx, set); done {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, w.timeout)
	defer cancel()
	watch := plugin.WatchSets(ctx, w.cluster, plugin.OnlyNamed(name))
	reread := time.Tick(RereadEvery)
	for {
		select {
		case <-ctx.Done():
			return w.timeOver(ctx)
		case <-reread:
		case <-watch.Changed: // the watch can show an old state, so it only says when to read
		}
		set, err := w.cluster.ManagedStatefulSet(ctx, name)
		switch {
		case ctx.Err() != nil:
			return w.timeOver(ctx)
		case plugin.IsPermanent(err):
			return err
		case err == nil:
			if done, err := w.check(ctx, set); done {
				return err
			}
		}
	}
}

// check reports whether the wait is over, and returns its result. A halt does not end the wait
// if the user has already resumed the rollout, and etcdroll has not reacted yet, or if etcdroll is about to resume it.
func (w *waiter) check(ctx context.Context, set *appsv1.StatefulSet) (done bool, result error) {
	s := report.WithPods(ctx, w.cluster, set, &w.compared)
	if ctx.Err() != nil { // s may lack the member that is down
		w.latest = cmp.Or(w.latest, &s)
		return true, w.timeOver(ctx)
	}
	w.latest = &s
	w.printNewRemarks(s)
	isResumed := observe.Read(set, nil, w.cluster.Clock()).ResumedByAnnotation()
	switch {
	case s.Converged && !s.IsDegraded():
		health := "all pods are Ready"
		if s.Healthy {
			health = "all members are healthy"
		}
		w.Printf("%s/%s has converged: all pods run revision %s, and %s", s.Namespace, s.Name, s.UpdateRevision, health)
		if warning := s.AfterRollout(w.Style()); len(warning) > 0 {
			w.PrintLines(warning)
		}
		return true, nil
	case s.Refused:
		return true, stopped(s, "is refused")
	case s.Phase == roll.PhaseHalted && !isResumed && !s.AutoResumes:
		return true, stopped(s, "has halted")
	case w.goal == forAccepted && s.Accepted != nil:
		w.printAccepted(s)
		return true, nil
	}
	w.printIfNew(s)
	return false, nil
}

func stopped(s report.Status, how string) error {
	why, advice := ": "+sentence(cmp.Or(s.Cause, s.Message)), cmp.Or(s.Advice, s.Remedy)
	if s.CauseGone { // the remedy says so too
		why = "."
	} else if s.HaltID != "" && s.Cause == "" {
		advice = sentence(advice) + " " + s.ResumeAdvice()
	}
	if s.Phase == roll.PhasePaused { // its reason is the pause, and not what is wrong
		return plugin.Fail(plugin.ExitStop, "%s. The rollout of %s/%s is paused, and %s%s What to do: %s", s.Health, s.Namespace, s.Name, how, why, advice)
	}
	return plugin.Fail(plugin.ExitStop, "%s. The rollout of %s/%s %s: %s%s What to do: %s", s.Health, s.Namespace, s.Name, how, s.Reason, why, advice)
}

// sentence adds a full stop if the text has none.
func sentence(text string) string {
	if text == "" || text[len(text)-1] == '.' {
		return text
	}
	return text + "."
}

// timeOver returns the error for a wait that ended by --timeout or by a signal such as Ctrl-C.
func (w *waiter) timeOver(ctx context.Context) error {
	s := w.latest
	switch {
	case !errors.Is(ctx.Err(), context.DeadlineExceeded):
		return plugin.Fail(plugin.ExitError, "interrupted: %s", s.Line())
	case s.IsDegraded() && s.Cause != "":
		return plugin.Fail(plugin.ExitError, "not healthy within %s: %s", w.timeout, s.Line())
	case s.IsDegraded():
		return plugin.Fail(plugin.ExitError, "not healthy within %s: %s For more, run: %s", w.timeout, sentence(s.Line()), s.Command("status"))
	case s.Doubt != "":
		return plugin.Fail(plugin.ExitError, "not %s within %s: the template of %s/%s had passed, but this command now finds %s For more, run: %s",
			w.goal, w.timeout, s.Namespace, s.Name, sentence(terminal.OneLine(s.Doubt)), s.Command("plan"))
	case terminal.HasCommand(s.Line()): // nothing may follow it, so that it can be pasted
		return plugin.Fail(plugin.ExitError, "not %s within %s: %s", w.goal, w.timeout, s.Line())
	case s.Accepted != nil:
		return plugin.Fail(plugin.ExitError, "not converged within %s: %s The template has passed. If that is enough for a pipeline, add --for=accepted",
			w.timeout, sentence(s.Line()))
	}
	return plugin.Fail(plugin.ExitError, "not %s within %s: %s To see what etcdroll waits for, run: %s", w.goal, w.timeout, sentence(s.Line()), s.Command("plan"))
}

// printIfNew writes the status to the error output if it has changed.
func (w *waiter) printIfNew(s report.Status) {
	text := fmt.Sprint(s.Health, s.Phase, s.Reason, s.Updated, s.Lock, s.WaitsFor, s.Down, s.Advice, s.LastResort)
	if w.quiet || text == w.printed {
		return
	}
	w.printed = text
	_, _ = fmt.Fprintln(w.ErrOut, s.Line())
}

// printNewRemarks also prints with --quiet, because the log of a pipeline may be the only place where somebody looks.
func (w *waiter) printNewRemarks(s report.Status) {
	for _, line := range s.Remarks() {
		if !slices.Contains(w.remarked, line) {
			w.remarked = append(w.remarked, line)
			_, _ = fmt.Fprintln(w.ErrOut, line)
		}
	}
}
