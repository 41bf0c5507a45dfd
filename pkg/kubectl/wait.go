package kubectl

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/status"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// waiter waits until the rollout of one StatefulSet is complete.
type waiter struct {
	*plugin.CLI
	timeout time.Duration
	quiet   bool

	cluster *plugin.Cluster
	latest  *appsv1.StatefulSet // for the message after a timeout
	printed string              // what the last printed line was about, to print no line twice
}

func waitCommand(c *plugin.CLI) *cobra.Command {
	w := waiter{CLI: c}
	command := &cobra.Command{
		Use: "wait NAME", Short: "Wait until a rollout has finished",
		Long: `Waits until all pods run the latest template and all members are healthy.

Exit codes:
  0  the rollout has finished
  1  it has not finished within --timeout
  2  it has halted; the error says why and what to do
  3  the command cannot wait, for example because the StatefulSet does not exist`,
		Example: "  kubectl etcdroll wait etcd -n prod --timeout=30m",
		Args:    plugin.OneName, ValidArgsFunction: c.CompleteStatefulSet(events.ManagedSelector),
		RunE: func(command *cobra.Command, args []string) error { return w.run(command.Context(), args[0]) },
	}
	command.Flags().DurationVar(&w.timeout, "timeout", 30*time.Minute, "how long to wait; 0 checks once")
	command.Flags().BoolVarP(&w.quiet, "quiet", "q", false, "print nothing while waiting")
	return command
}

// rereadEvery limits the delay if the watch fails without an error.
const rereadEvery = 30 * time.Second

// run returns nil once the StatefulSet has converged. Otherwise the error has the exit code.
func (w *waiter) run(ctx context.Context, name string) error {
	if w.timeout < 0 {
		return fmt.Errorf("--timeout=%s must not be negative: use 0 to check once", w.timeout)
	}
	var err error
	w.cluster, w.latest, err = w.ConnectTo(ctx, name)
	if err != nil {
		return err
	}
	if done, err := w.outcome(w.latest); done {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, w.timeout)
	defer cancel()
	watch := plugin.WatchSets(ctx, w.cluster, w.cluster.Namespace, plugin.OnlyNamed(name))
	reread := time.NewTicker(rereadEvery)
	defer reread.Stop()
	w.update(w.latest)
	for {
		// The watch can show an old state, so read the StatefulSet again before the wait ends.
		readAgain := false
		select {
		case <-ctx.Done():
			return w.timeOver(ctx)
		case <-reread.C:
			readAgain = true
		case <-watch.Changed:
			sets, listed := watch.List()
			if len(sets) == 1 {
				w.update(sets[0])
				s := status.Of(w.cluster, sets[0])
				readAgain = s.Converged || s.Phase == roll.PhaseHalted
			} else {
				readAgain = listed // the StatefulSet was probably deleted
			}
		}
		if !readAgain {
			continue
		}
		set, err := w.cluster.ManagedStatefulSet(ctx, name)
		switch {
		case ctx.Err() != nil:
			return w.timeOver(ctx)
		case plugin.IsPermanent(err):
			return err
		case err == nil:
			w.update(set)
			if done, err := w.outcome(set); done {
				return err
			}
		}
	}
}

// outcome reports whether the wait is over, and returns its result. A halt does not end the wait
// if the user has already resumed the rollout, and etcdroll has not reacted yet.
func (w *waiter) outcome(set *appsv1.StatefulSet) (done bool, result error) {
	s := status.Of(w.cluster, set)
	isResumed := observe.Read(set, nil, w.cluster.Clock()).ResumedByAnnotation()
	switch {
	case s.Converged:
		w.Printf("%s/%s has converged: all pods run revision %s, and all members are healthy", s.Namespace, s.Name, s.UpdateRevision)
		return true, nil
	case s.Phase == roll.PhaseHalted && !isResumed:
		return true, plugin.Fail(plugin.ExitStop, "the rollout of %s/%s has halted: %s: %s What to do: %s %s",
			s.Namespace, s.Name, s.Reason, sentence(s.Message), sentence(s.Remedy), s.ResumeAdvice())
	}
	return false, nil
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
	s := status.Of(w.cluster, w.latest)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return plugin.Fail(plugin.ExitError, "not converged within %s: %s To see what etcdroll waits for, run: %s", w.timeout, sentence(s.Line()), s.Command("plan"))
	}
	return plugin.Fail(plugin.ExitError, "interrupted: %s", s.Line())
}

// update stores the StatefulSet as the latest one, and writes its status to the error output if
// the status has changed.
func (w *waiter) update(set *appsv1.StatefulSet) {
	if set.Generation >= w.latest.Generation { // the watch can also show an older state
		w.latest = set
	}
	s := status.Of(w.cluster, set)
	text := fmt.Sprint(s.Phase, s.Reason, s.Updated, s.Lock, s.WaitsFor)
	if w.quiet || text == w.printed || s.Converged {
		return
	}
	w.printed = text
	_, _ = fmt.Fprintln(w.ErrOut, s.Line())
}
