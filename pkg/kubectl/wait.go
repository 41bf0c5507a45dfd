package kubectl

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// waiter waits until the rollout of one StatefulSet is complete.
type waiter struct {
	*cli
	timeout time.Duration
	quiet   bool

	cluster *cluster
	latest  *appsv1.StatefulSet // for the message after a timeout
	printed string              // what the last printed line was about, to print no line twice
}

func waitCommand(c *cli) *cobra.Command {
	w := waiter{cli: c}
	command := &cobra.Command{
		Use: "wait NAME", Short: "Wait until a rollout has finished",
		Long: `Waits until all pods run the latest template and all members are healthy.

Exit codes:
  0  the rollout has finished
  1  it has not finished within --timeout
  2  it has halted; the error says why and what to do
  3  the command cannot wait, for example because the StatefulSet does not exist`,
		Example: "  kubectl etcdroll wait etcd -n prod --timeout=30m",
		Args:    oneName, ValidArgsFunction: c.completeStatefulSet(events.ManagedSelector),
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
	w.cluster, w.latest, err = w.connectTo(ctx, name)
	if err != nil {
		return err
	}
	if done, err := w.outcome(w.latest); done {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, w.timeout)
	defer cancel()
	watch := watchSets(ctx, w.cluster, w.cluster.namespace, onlyNamed(name))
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
		case <-watch.changed:
			sets, listed := watch.list()
			if len(sets) == 1 {
				w.update(sets[0])
				s := w.cluster.status(sets[0])
				readAgain = s.Converged || s.Phase == roll.PhaseHalted
			} else {
				readAgain = listed // the StatefulSet was probably deleted
			}
		}
		if !readAgain {
			continue
		}
		set, err := w.cluster.managedStatefulSet(ctx, name)
		switch {
		case ctx.Err() != nil:
			return w.timeOver(ctx)
		case isPermanent(err):
			return err
		case err == nil:
			w.update(set)
			if done, err := w.outcome(set); done {
				return err
			}
		}
	}
}

// isPermanent reports whether an error ends the wait. Other errors are temporary, for
// example while an API server restarts.
func isPermanent(err error) bool {
	return errors.Is(err, errUnmanaged) || apierrors.IsNotFound(err) || apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err)
}

// outcome reports whether the wait is over, and returns its result. A halt does not end the wait
// if the user has already resumed the rollout, and etcdroll has not reacted yet.
func (w *waiter) outcome(set *appsv1.StatefulSet) (done bool, result error) {
	s := w.cluster.status(set)
	isResumed := observe.Read(set, nil, w.cluster.clock()).ResumedByAnnotation()
	switch {
	case s.Converged:
		w.printf("%s/%s has converged: all pods run revision %s, and all members are healthy", s.Namespace, s.Name, s.UpdateRevision)
		return true, nil
	case s.Phase == roll.PhaseHalted && !isResumed:
		return true, fail(exitStop, "the rollout of %s/%s has halted: %s: %s What to do: %s %s",
			s.Namespace, s.Name, s.Reason, sentence(s.Message), sentence(s.Remedy), s.resumeAdvice())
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
	s := w.cluster.status(w.latest)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fail(exitError, "not converged within %s: %s To see what etcdroll waits for, run: %s", w.timeout, sentence(s.line()), s.command("plan"))
	}
	return fail(exitError, "interrupted: %s", s.line())
}

// update stores the StatefulSet as the latest one, and writes its status to the error output if
// the status has changed.
func (w *waiter) update(set *appsv1.StatefulSet) {
	if set.Generation >= w.latest.Generation { // the watch can also show an older state
		w.latest = set
	}
	s := w.cluster.status(set)
	text := fmt.Sprint(s.Phase, s.Reason, s.Updated, s.Lock, s.WaitsFor)
	if w.quiet || text == w.printed || s.Converged {
		return
	}
	w.printed = text
	_, _ = fmt.Fprintln(w.ErrOut, s.line())
}
