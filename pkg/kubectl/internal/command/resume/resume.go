package resume

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/render"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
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
		Use: "resume (NAME... | --all | -l SELECTOR)", Short: "Continue a rollout that is halted or paused",
		Long: `Lets etcdroll continue, and shows what it does next. If the rollout is halted, repair the
cause first. Otherwise it halts again. A rollout that waits for a window or before its last
member only reads its settings again. One whose rehearsal has failed runs it again. One that is
blocked because two members had different data forgets that difference, so compare them first.
It also forgets a fault that holds a drain while etcdroll cannot read the members, even without
a rollout, so check the members first. With the --halt-id of that refusal, it does nothing else.
It refuses if the rollout could then destroy a volume whose claim is being deleted.

With --now, the present revision also waits for no window. The gates, the Jobs, an approval and
the hold of the last member still apply, and the next template waits for its window again.

With several names, --all or -l, it ends only pauses. It lists each halt, block and wait that it
could end if you named that StatefulSet alone.

Exit codes: 0 each StatefulSet is resumed; 1 error, or one has nothing to resume or is only listed.`,
		Example: "  kubectl etcdroll resume etcd -n prod\n  kubectl etcdroll resume etcd -n prod --now\n" +
			"  kubectl etcdroll resume --all -n prod",
	}
	selection := c.AddSelection(command, plugin.OneName)
	command.RunE = func(command *cobra.Command, names []string) error {
		switch {
		case !selection.IsSeveral(names):
			return resume(command.Context(), c, names[0], asked)
		case asked != request{}:
			return errors.New("--now and --halt-id need the name of one StatefulSet, because a selection ends only pauses")
		}
		return selection.Each(command.Context(), names, "resumed", func(cluster *plugin.Cluster, name string) error {
			return endPause(command.Context(), c, cluster, name)
		})
	}
	command.Flags().StringVar(&asked.haltID, "halt-id", "", "resume only if the annotation etcdroll.dev/halt-id, or the refusal of a drain, has this value")
	command.Flags().BoolVar(&asked.now, "now", false, "let the present revision pass its windows")
	c.AddViaFlag(command)
	return command
}

func resume(ctx context.Context, c *plugin.CLI, name string, asked request) error {
	cluster, set, err := c.ConnectTo(ctx, name)
	if err != nil {
		return err
	}
	s := render.Of(cluster, evidence.OfSet(cluster, set))
	doubt := s.Observed.DoubtID()
	changes, lines, err := resumeChanges(s, asked)
	if doubt != "" && (asked.haltID == doubt || err != nil && asked == request{}) {
		return forgetDoubt(ctx, c, cluster, set, doubt)
	}
	if err != nil {
		return err
	}
	if token, _ := changes[keys.AnnotationResume].(string); doubt != "" && !asked.now {
		// The end of a halt or of a mismatch ends the doubt too. A retry takes any value.
		if token == "" || token != s.HaltID && token != s.Observed.MismatchToken() {
			changes[keys.AnnotationResume] = doubt
		}
		lines = append(lines, forgetsDoubt(set))
	}
	next := predictNext(ctx, cluster, name, changes) // before the write, because etcdroll reacts to it at once
	return evidence.GoOn(ctx, c, cluster, set, changes, append(lines, "next: "+terminal.OneLine(next))...)
}

// resumeChanges returns the annotations to change, and what to print about them.
func resumeChanges(s render.View, asked request) (changes map[string]any, lines []string, err error) {
	name, o, haltID := s.Name(), s.Observed, asked.haltID
	changes = map[string]any{}
	if id := o.DoubtID(); haltID != "" && s.HaltID == "" && id != "" {
		return nil, nil, fmt.Errorf("--halt-id=%s: %s is not halted, and what holds its drain has the id %s. Read the drain's latest refusal", haltID, name, id)
	}
	if haltID != "" && s.HaltID == "" {
		return nil, nil, fmt.Errorf("--halt-id=%s: %s is not halted. Its phase is %s", haltID, name, s.Phase)
	}
	if haltID != "" && haltID != s.HaltID {
		return nil, nil, fmt.Errorf("--halt-id=%s: the present halt of %s has the id %s. To see the reason, run: %s", haltID, name, s.HaltID, s.Command("status"))
	}
	if s.HaltID != "" {
		changes[keys.AnnotationResume] = s.HaltID
		lines = append(lines, fmt.Sprintf("%s is no longer halted (%s)", name, s.Reason))
		if s.Reason.NeedsNewTemplate() && !s.CauseGone {
			lines = append(lines, "The template has not changed since the pod did not start. If the template is the cause, correct it.")
		}
	}
	if s.Observed.Paused {
		changes[keys.AnnotationPaused] = nil // removes the annotation
		lines = append(lines, name+" is no longer paused")
	}
	switch {
	case asked.now && !o.Set.StatusCurrent():
		return nil, nil, fmt.Errorf("--now: the template of %s has just changed. Check it, and run this command again", name)
	case asked.now && !s.Converged:
		changes[keys.AnnotationWindowWaived] = o.Set.UpdateRevision
		lines = append(lines, fmt.Sprintf("%s waits for no window with revision %s. The next template will wait again", name, o.Set.UpdateRevision))
	case len(changes) > 0:
	case asked.now:
		return nil, nil, fmt.Errorf("--now: all pods of %s run the latest template, so nothing waits for a window. Apply the new template first", name)
	case o.MismatchToken() != "":
		changes[keys.AnnotationResume] = o.MismatchToken()
		pods := o.Record.Mismatch.Pods
		lines = append(lines, fmt.Sprintf("%s: etcdroll forgets that %s and %s had different data. If it sees a difference again, it blocks again",
			name, o.Set.PodName(pods[0]), o.Set.PodName(pods[1])))
	case mayTryAgain(s):
		// Any change of the StatefulSet causes an event. This value names no halt.
		changes[keys.AnnotationResume] = fmt.Sprint("settings-", o.Now.UnixMilli())
		lines = append(lines, fmt.Sprintf("%s stands still (%s). etcdroll reads its settings, and tries again", name, s.Reason))
	default:
		return nil, nil, nothingToResume(s)
	}
	return changes, lines, nil
}

// mayTryAgain says that a resume may end the wait or the block, because etcdroll reads the settings or runs a Job again.
func mayTryAgain(s render.View) bool {
	reasons := []rollout.Reason{rollout.ReasonWaitingForWindow, rollout.ReasonLastMemberHeld, rollout.ReasonRehearsalFailed, rollout.ReasonHookFailed}
	return slices.Contains(reasons, s.Reason) || s.Observed.Record.BlockedWhile != ""
}

func nothingToResume(s render.View) error {
	name := s.Name()
	if s.Reason == rollout.ReasonNotApproved {
		return fmt.Errorf("%s waits for the approval of its template. %s", name, s.Flags.Advice(s.Remedy))
	}
	return fmt.Errorf("%s is neither halted nor paused, so there is nothing to resume. Its phase is %s. For more, run: %s",
		name, s.Phase, s.Command("status"))
}

// predictNext observes the cluster and says what roll-fn will do after the halt or the pause.
func predictNext(ctx context.Context, c *plugin.Cluster, name string, changes map[string]any) string {
	observed, _, err := c.Observe(ctx, name)
	if err != nil {
		return "etcdroll checks the members again. This command could not check them: " + terminal.OneLine(err.Error())
	}
	o := observed.Observed
	if token := o.MismatchToken(); changes[keys.AnnotationResume] == token {
		o.ResumeToken = token
	}
	if revision, waives := changes[keys.AnnotationWindowWaived].(string); waives {
		o.WindowWaived = revision
	}
	prediction := roll.Predict(o)
	pod := o.Set.PodName(prediction.Plan.Pod)
	failed := prediction.Verdict.Causes()
	isClosed := !o.Schedule.Opens.IsZero() && !o.SkipsWindows()
	membersUnknown := len(o.Members) == 0 // for example because of a mistake in config.yaml
	switch {
	case situation.IsConverged(o):
		return "nothing, because all pods run the latest template. If you change the template, a rollout begins"
	case len(prediction.Order) == 0:
		return "etcdroll waits until all members are healthy. All pods run the latest template already"
	case o.NeedsApproval():
		return "etcdroll waits until the annotation " + keys.AnnotationApproved + " names revision " + o.Set.UpdateRevision
	case o.Halted() && o.Status.Reason == rollout.ReasonHookFailed:
		return "etcdroll runs the hook again, and halts again if it fails"
	case o.Blocked() && o.Status.Reason == rollout.ReasonHookFailed:
		return "etcdroll runs the hook again"
	case o.AtStake().Refusal == rollout.ReasonRehearsalFailed:
		return "etcdroll rehearses the template again. Its last rehearsal has failed, and no member restarts until one passes"
	case prediction.Waits != "" && o.Status.Reason == rollout.ReasonWaitingForWindow && isClosed:
		return "etcdroll still waits for the window that opens " + roll.OpeningText(o.Schedule.Opens) +
			". To roll this template out now, run: " + c.Flags.PluginCommand("resume", o.Set.Namespace, name) + " --now"
	case prediction.Waits != "":
		return c.Flags.InMessage(prediction.Waits)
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
