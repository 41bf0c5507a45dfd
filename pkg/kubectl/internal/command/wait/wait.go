package wait

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/render"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// The values of --for.
const (
	forConverged = "converged"
	forAccepted  = "accepted"
)

// options are the flags.
type options struct {
	*plugin.CLI
	timeout time.Duration
	quiet   bool
	goal    string // the value of --for
}

// waiter waits until the rollout of one StatefulSet is complete.
type waiter struct {
	options
	cluster     *plugin.Cluster
	name        string
	amongOthers bool

	installation installationCheck

	compared evidence.Comparison
	narrator render.Narrator
	hasTitle bool
	latest   *render.View // for the message after a timeout
	remarked []string     // the keys of the warnings and notes that were printed

	// revision is the template that the command waits for. toldSkip says that its skipped rehearsal has had its line.
	revision string
	toldSkip bool
}

func Command(c *plugin.CLI) *cobra.Command {
	o := options{CLI: c}
	command := &cobra.Command{
		Use: "wait [NAME... | --all | -l SELECTOR]", Short: "Wait until a rollout has finished",
		Long: `Waits until all pods run the latest template and all members are healthy. If the rollout has
finished and a member is down, the command waits until the member is back. It prints a line for
each thing that happens. An alarm, a Service without members or a wrong setting gets a warning.
So do a rehearsal that was skipped, and a template that another replaces during the wait.

With --for=accepted, it also succeeds once the template has passed, and only a window, a hold or
an approval is left. The members then still need their old nodes, Secrets and ConfigMaps.

It waits for several StatefulSets at the same time, and exits with 0 only if each would alone.
Otherwise 2 comes before 3, and 3 before 1.

Exit codes:
  0  the rollout has finished, or with --for=accepted only has to wait
  1  it has not finished within --timeout, or a member is still down
  2  it has halted, a hook has failed or may not run, or its template is refused; the error says why
  3  the command cannot wait, for example because the StatefulSet does not exist`,
		Example: "  kubectl etcdroll wait etcd -n prod --timeout=30m\n  kubectl etcdroll wait etcd -n prod --for=accepted\n" +
			"  kubectl etcdroll wait --all -n prod",
	}
	selection := c.AddSelection(command, plugin.OptionalName)
	command.RunE = func(command *cobra.Command, names []string) error { return o.wait(command.Context(), selection, names) }
	command.Flags().DurationVar(&o.timeout, "timeout", 30*time.Minute, "how long to wait; 0 checks once")
	command.Flags().BoolVarP(&o.quiet, "quiet", "q", false, "print nothing but warnings while waiting")
	command.Flags().StringVar(&o.goal, "for", forConverged, "converged, or accepted: do not wait for a window, a hold or an approval")
	_ = command.RegisterFlagCompletionFunc("for", cobra.FixedCompletions([]string{forConverged, forAccepted}, cobra.ShellCompDirectiveNoFileComp))
	c.AddViaFlag(command)
	return command
}

// RereadEvery is how often the command looks without an event of the watch, which shows neither why a pod does
// not start, nor whether a member answers. Tests shorten it.
var RereadEvery = 5 * time.Second

func (o options) wait(ctx context.Context, selection *plugin.Selection, names []string) error {
	if o.timeout < 0 {
		return fmt.Errorf("--timeout=%s must not be negative: use 0 to check once", o.timeout)
	}
	if o.goal != forConverged && o.goal != forAccepted {
		return fmt.Errorf("--for=%s is unknown: use converged or accepted", o.goal)
	}
	if len(names) == 0 && !selection.IsSeveral(names) {
		_, only, err := o.ConnectTo(ctx, "")
		if err != nil {
			return err
		}
		names = []string{only.Name}
	}
	cluster, names, err := selection.Connect(ctx, names)
	switch {
	case err != nil:
		return err
	case len(names) > 1:
		return o.waitForAll(ctx, cluster, names)
	}
	w := waiter{options: o, cluster: cluster, name: names[0]}
	return w.run(ctx)
}

// run returns nil once the StatefulSet has converged, and no member is down. Otherwise the error has the exit code.
func (w *waiter) run(ctx context.Context) error {
	set, err := w.cluster.ManagedStatefulSet(ctx, w.name)
	if err != nil {
		return err
	}
	if done, err := w.check(ctx, set); done {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, w.timeout)
	defer cancel()
	watch := plugin.WatchSets(ctx, w.cluster, plugin.OnlyNamed(w.name))
	reread := time.Tick(RereadEvery)
	for {
		select {
		case <-ctx.Done():
			return w.timeOver(ctx)
		case <-reread:
		case <-watch.Changed: // the watch can show an old state, so it only says when to read
		}
		set, err := w.cluster.ManagedStatefulSet(ctx, w.name)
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
	s := render.Of(w.cluster, evidence.WithPods(ctx, w.cluster, set, &w.compared))
	if ctx.Err() != nil { // s may lack the member that is down
		w.latest = cmp.Or(w.latest, &s)
		return true, w.timeOver(ctx)
	}
	s.Situation = s.Beside(w.installation.latest(ctx, w.cluster, s.Situation))
	w.latest = &s
	w.followTemplate(s.Observed.Set)
	w.tell(w.narrator.Past(s))
	w.passOnRemarks(s)
	w.warnOfSkip(s)
	switch {
	case s.Rollout == situation.Converged:
		w.printConverged(s)
	case s.NeedsPerson():
		return true, s.Problem(false).Fail(plugin.ExitStop)
	case w.goal == forAccepted && s.Accepted != nil:
		w.printAccepted(s)
	case w.timeout == 0:
		return true, w.timedOut(ctx)
	default:
		w.tell(w.narrator.Present(w.narrator.Believe(s)))
		return false, nil
	}
	w.warn(ctx, set, s)
	return true, nil
}

// timeOver returns the error for a wait that ended by --timeout or by a signal such as Ctrl-C.
func (w *waiter) timeOver(ctx context.Context) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return w.timedOut(context.WithoutCancel(ctx))
	}
	return w.unfinished("the wait for " + w.subject() + " was interrupted")
}

// timedOut does not ask for patience before it knows that etcdroll is there to reward it.
func (w *waiter) timedOut(ctx context.Context) error {
	if w.installation.found == nil {
		w.latest.Situation = w.latest.Beside(evidence.FindObstacle(ctx, w.cluster, w.latest.Situation))
		w.passOnRemarks(*w.latest)
	}
	return w.unfinished(w.notInTime())
}

func (w *waiter) notInTime() string {
	what := " has not converged"
	switch {
	case w.latest.IsDegraded():
		what = " is not healthy"
	case w.goal == forAccepted:
		what = " has not accepted its template"
	}
	if w.timeout == 0 {
		return w.subject() + what
	}
	return w.subject() + what + " within " + w.timeout.String()
}

// unfinished says whether the rollout needs a person, or only more time.
func (w *waiter) unfinished(what string) error {
	s := render.Of(w.cluster, w.latest.Calm())
	p, phase, again := s.Problem(false), s.PhaseWord(), s.Command("wait")
	if w.goal == forAccepted {
		again += " --for=accepted"
	}
	patience := []advice.Advice{
		advice.Say("").Run("To wait longer", again),
		advice.Say("").Run("If nothing has happened for minutes", s.Command("plan")),
	}
	switch {
	case s.IsOutdated() && !s.Cause.Exists() && s.Kind.IsProblem():
		phase = string(rollout.PhasePending)
		p = plugin.Problem{Evidence: []string{"etcdroll has not reported on the latest change yet"}, Etcd: p.Etcd, Advice: patience}
	case s.Kind.IsProblem():
	case s.Doubt != "":
		p.Evidence = []string{"the template had passed, but this command now finds " + terminal.OneLine(s.Doubt)}
		p.Advice = []advice.Advice{advice.Say("").Run("For the remedy", s.Command("plan"))}
	case s.Accepted != nil:
		p.Advice = append(p.Advice, advice.Say("The template has passed. If that is enough for a pipeline, add --for=accepted."))
	case s.Phase == rollout.PhaseRolling:
		if s.Reason == rollout.ReasonRehearsing && len(s.Evidence.JobPods) > 0 {
			patience[1] = advice.Say("If no node can ever fit the pod of the rehearsal, correct the template or revert it.")
		}
		p.Code, p.Evidence, p.Advice = "", []string{s.Awaited()}, patience
	case s.Reason == "":
		p.Advice = append(p.Advice, advice.Say("").Run("To see what etcdroll waits for", s.Command("plan")))
	}
	p.What = fmt.Sprintf("%s: %s, %s", what, phase, s.Progress())
	// Among other StatefulSets, the latest lines of this one may be far above.
	if !w.quiet && !w.amongOthers {
		p = w.narrator.Untold(p)
	}
	return p.Fail(plugin.ExitError)
}
