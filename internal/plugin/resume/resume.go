package resume

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/report"
	"github.com/etcdroll/etcdroll/internal/plugin/terminal"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// request is what the flags ask for.
type request struct {
	haltID string // the only halt that the user wants to clear, or "" for any
	now    bool
}

func Command(c *plugin.CLI) *cobra.Command {
	var asked request
	command := &cobra.Command{
		Use: "resume NAME", Short: "Continue a rollout that is halted or paused",
		Long: `Lets etcdroll continue, and shows what it does next. If the rollout is halted, repair the
cause first. Otherwise it halts again. A rollout that waits for a window or before its last
member only reads its settings again. One whose rehearsal has failed runs it again. One that is
blocked because two members had different data forgets that difference, so compare them first.
It refuses if the rollout could then destroy a volume whose claim is being deleted.

With --now, the present revision also waits for no window. The gates, the Jobs, an approval and
the hold of the last member still apply, and the next template waits for its window again.

Exit codes: 0 resumed; 1 error, or nothing to resume.`,
		Example: "  kubectl etcdroll resume etcd -n prod\n  kubectl etcdroll resume etcd -n prod --now",
		Args:    plugin.OneName, ValidArgsFunction: c.CompleteStatefulSet(events.ManagedSelector),
		RunE: func(command *cobra.Command, args []string) error {
			return resume(command.Context(), c, args[0], asked)
		},
	}
	command.Flags().StringVar(&asked.haltID, "halt-id", "", "resume only if the annotation etcdroll.dev/halt-id has this value; for scripts")
	command.Flags().BoolVar(&asked.now, "now", false, "let the present revision pass its windows")
	c.AddViaFlag(command)
	return command
}

func resume(ctx context.Context, c *plugin.CLI, name string, asked request) error {
	cluster, set, err := c.ConnectTo(ctx, name)
	if err != nil {
		return err
	}
	changes, lines, err := resumeChanges(report.Of(cluster, set), observe.Read(set, nil, cluster.Clock()), asked)
	if err != nil {
		return err
	}
	warning, err := report.BeforeGoingOn(ctx, cluster, set)
	if err != nil {
		return err
	}
	next := predictNext(ctx, cluster, name, changes) // before the write, because etcdroll reacts to it at once
	if err := cluster.Annotate(ctx, set, changes); err != nil {
		return err
	}
	c.PrintLines(append(lines, c.Style().Wrap("next: ", "  ", next)...))
	if warning != nil {
		c.PrintLines(warning.Lines(c.Style()))
	}
	return nil
}

// resumeChanges returns the annotations to change, and what to print about them.
func resumeChanges(s report.Status, o roll.Observed, asked request) (changes map[string]any, lines []string, err error) {
	name, now, haltID := s.Namespace+"/"+s.Name, o.Now, asked.haltID
	changes = map[string]any{}
	if haltID != "" && s.HaltID == "" {
		return nil, nil, fmt.Errorf("--halt-id=%s: %s is not halted. Its phase is %s", haltID, name, s.Phase)
	}
	if haltID != "" && haltID != s.HaltID {
		return nil, nil, fmt.Errorf("--halt-id=%s: the present halt of %s has the id %s. To see the reason, run: %s", haltID, name, s.HaltID, s.Command("status"))
	}
	if s.HaltID != "" {
		changes[events.AnnotationResume] = s.HaltID
		lines = append(lines, fmt.Sprintf("%s is no longer halted (%s)", name, s.Reason))
		if s.Reason.NeedsNewTemplate() && !s.CauseGone {
			lines = append(lines, "The template has not changed since the pod did not start. If the template is the cause, correct it.")
		}
	}
	if s.Paused {
		changes[events.AnnotationPaused] = nil // removes the annotation
		lines = append(lines, name+" is no longer paused")
	}
	switch {
	case asked.now && !o.Set.StatusCurrent():
		return nil, nil, fmt.Errorf("--now: the template of %s has just changed. Check it, and run this command again", name)
	case asked.now && !s.Converged:
		changes[events.AnnotationWindowWaived] = s.UpdateRevision
		lines = append(lines, fmt.Sprintf("%s waits for no window with revision %s. The next template will wait again", name, s.UpdateRevision))
	case len(changes) > 0:
	case asked.now:
		return nil, nil, fmt.Errorf("--now: all pods of %s run the latest template, so nothing waits for a window. Apply the new template first", name)
	case o.MismatchToken() != "":
		changes[events.AnnotationResume] = o.MismatchToken()
		pods := o.Record.Mismatch.Pods
		lines = append(lines, fmt.Sprintf("%s: etcdroll forgets that %s and %s had different data. If it sees a difference again, it blocks again",
			name, o.Set.PodName(pods[0]), o.Set.PodName(pods[1])))
	case s.Reason == roll.ReasonWaitingForWindow, s.Reason == roll.ReasonLastMemberHeld:
		// Any change of the StatefulSet causes an event. This value names no halt.
		changes[events.AnnotationResume] = fmt.Sprint("settings-", now.UnixMilli())
		lines = append(lines, name+" waits for its time, which a resume does not end. etcdroll now reads its settings again")
		if s.Reason == roll.ReasonWaitingForWindow {
			lines = append(lines, "To roll this template out now, run: "+s.Command("resume")+" --now")
		}
	case s.Reason == roll.ReasonRehearsalFailed:
		changes[events.AnnotationResume] = fmt.Sprint("rehearse-", now.UnixMilli())
		lines = append(lines, name+" is blocked by its rehearsal. etcdroll runs it again, unless one is running")
	case o.Record.BlockedWhile != "":
		changes[events.AnnotationResume] = fmt.Sprint("judge-", now.UnixMilli())
		lines = append(lines, name+" is blocked by its template while it waits. etcdroll now judges the template again")
	case s.Reason == roll.ReasonNotApproved:
		return nil, nil, fmt.Errorf("%s waits for the approval of its template. %s", name, s.Remedy)
	default:
		return nil, nil, fmt.Errorf("%s is neither halted nor paused, so there is nothing to resume. Its phase is %s. For more, run: %s", name, s.Phase, s.Command("status"))
	}
	return changes, lines, nil
}

// predictNext observes the cluster and says what roll-fn will do after the halt or the pause.
func predictNext(ctx context.Context, c *plugin.Cluster, name string, changes map[string]any) string {
	observed, _, err := c.Observe(ctx, name)
	if err != nil {
		return "etcdroll checks the members again. This command could not check them: " + terminal.OneLine(err.Error())
	}
	o := observed.Observed
	if token := o.MismatchToken(); changes[events.AnnotationResume] == token {
		o.ResumeToken = token
	}
	if revision, waives := changes[events.AnnotationWindowWaived].(string); waives {
		o.WindowWaived = revision
	}
	prediction := roll.Predict(o)
	pod := o.Set.PodName(prediction.Plan.Pod)
	failed := prediction.Verdict.Causes()
	membersUnknown := len(o.Members) == 0 // for example because of a mistake in config.yaml
	switch {
	case report.IsConverged(o):
		return "nothing, because all pods run the latest template. If you change the template, a rollout begins"
	case len(prediction.Order) == 0:
		return "etcdroll waits until all members are healthy. All pods run the latest template already"
	case o.NeedsApproval():
		return "etcdroll waits until the annotation " + events.AnnotationApproved + " names revision " + o.Set.UpdateRevision
	case o.Halted() && o.Status.Reason == roll.ReasonHookFailed:
		return "etcdroll runs the hook again, and halts again if it fails"
	case o.AtStake().Refusal == roll.ReasonRehearsalFailed:
		return "etcdroll rehearses the template again. Its last rehearsal has failed, and no member restarts until one passes"
	case prediction.Waits != "":
		return prediction.Waits
	case membersUnknown:
		return "etcdroll checks the members, and then replaces " + pod
	case len(failed) > 0:
		var gates []string
		for _, f := range failed {
			gates = append(gates, string(f.Gate)+" ("+f.Measured+")")
		}
		return "etcdroll replaces " + pod + " when these gates pass: " + strings.Join(gates, "; ")
	case prediction.Moves > 0 && o.LeaderIndex() == prediction.Plan.Pod:
		return "etcdroll moves the leader away from " + pod + ", and then replaces " + pod
	}
	return "etcdroll replaces " + pod
}
