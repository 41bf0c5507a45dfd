// Package approve is the command kubectl etcdroll approve.
package approve

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/render"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// Command returns the command approve.
func Command(c *plugin.CLI) *cobra.Command {
	revision := ""
	command := &cobra.Command{
		Use: "approve NAME", Short: "Approve the template or the last member for which a rollout waits",
		Long: `Gives the one approval for which the rollout waits now: that of its template, or that of its
last member (the setting holdBeforeLastMember). It counts only for the present revision.
Windows and gates still apply.

Exit codes: 0 approved; 1 error, or the rollout waits for no approval.`,
		Example: "  kubectl etcdroll approve etcd -n prod",
		Args:    plugin.OneName, ValidArgsFunction: c.CompleteStatefulSet(keys.ManagedSelector),
		RunE: func(command *cobra.Command, args []string) error {
			return approve(command.Context(), c, args[0], revision)
		},
	}
	command.Flags().StringVar(&revision, "revision", "", "approve only if status.updateRevision has this value; for scripts")
	return command
}

func approve(ctx context.Context, c *plugin.CLI, name, revision string) error {
	cluster, set, err := c.ConnectTo(ctx, name)
	if err != nil {
		return err
	}
	s := render.Of(cluster, evidence.OfSet(cluster, set))
	record, latest := s.Observed.Record, set.Status.UpdateRevision
	objection := objectionTo(latest, record)
	isHeldBesideAFault := record.AlsoWaits == rollout.ReasonLastMemberHeld && record.Target == latest
	annotation, what := keys.AnnotationApproved, "the template"
	switch {
	case set.Status.ObservedGeneration != set.Generation:
		return fmt.Errorf("the template of %s/%s has just changed. Check it, and run this command again", set.Namespace, name)
	case revision != "" && revision != latest:
		return fmt.Errorf("--revision=%s: the present revision of %s/%s is %s", revision, set.Namespace, name, latest)
	case s.Reason == rollout.ReasonLastMemberHeld, isHeldBesideAFault:
		annotation, what = keys.AnnotationLastMemberApproved, "the last member"
	case s.Reason != rollout.ReasonNotApproved && objection != "":
		return plugin.Problem{
			What: set.Namespace + "/" + name + " waits for no approval", Evidence: []string{objection},
			Advice: []advice.Advice{advice.Say("").Run("For the way out", s.Command("status"))},
		}.Fail(plugin.ExitError)
	case s.Reason != rollout.ReasonNotApproved:
		return fmt.Errorf("%s/%s waits for no approval. Its phase is %s. For more, run: %s", set.Namespace, name, s.Phase, s.Command("status"))
	}
	lines := []string{fmt.Sprintf("%s of %s/%s is approved for revision %s. To follow the rollout, run: %s",
		what, set.Namespace, name, latest, s.Command("wait"))}
	if objection != "" {
		lines = append(lines, "warning: "+objection+". An approval does not override that. For what to do, run: "+s.Command("status"))
	}
	return evidence.GoOn(ctx, c, cluster, set, map[string]any{annotation: latest}, lines...)
}

// objectionTo is what etcdroll has found against the revision; "" if nothing.
func objectionTo(revision string, r rollout.Record) string {
	switch last := r.Jobs.Rehearsal; {
	case r.Target != revision:
	case last != nil && last.Failure != "":
		return "the last trial of this template has failed: " + strings.TrimSuffix(terminal.OneLine(last.Failure), ".")
	case r.Jobs.Refused, r.Jobs.NoNode:
		return "the last trial of this template has not passed"
	case len(r.BlockedBy) > 0:
		return "these gates do not pass: " + terminal.OneLine(strings.Join(r.BlockedBy, ", "))
	}
	return ""
}
