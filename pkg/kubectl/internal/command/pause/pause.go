package pause

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/render"
)

func Command(c *plugin.CLI) *cobra.Command {
	command := &cobra.Command{
		Use: "pause (NAME... | --all | -l SELECTOR)", Short: "Stop a rollout after the present member, or before it begins",
		Long: `If etcdroll is replacing a pod, it finishes this pod. Then it restarts no further member until
you run kubectl etcdroll resume. If there is no rollout, the next one does not begin.

Exit codes: 0 each StatefulSet is paused, 1 error.`,
		Example: "  kubectl etcdroll pause etcd -n prod\n  kubectl etcdroll pause --all -n prod",
	}
	selection := c.AddSelection(command, plugin.OneName)
	command.RunE = func(command *cobra.Command, names []string) error {
		return selection.Each(command.Context(), names, "paused", func(cluster *plugin.Cluster, name string) error {
			return pause(command.Context(), c, cluster, name)
		})
	}
	return command
}

func pause(ctx context.Context, c *plugin.CLI, cluster *plugin.Cluster, name string) error {
	set, err := cluster.ManagedStatefulSet(ctx, name)
	if err != nil {
		return err
	}
	s := render.Of(cluster, evidence.OfSet(cluster, set))
	if s.Observed.Paused {
		if _, err := cluster.ClaimFields(ctx, set); err != nil {
			return err
		}
		c.Printf("%s/%s is paused already. To continue, run: %s", set.Namespace, name, s.Command("resume"))
		return nil
	}
	if err := cluster.Annotate(ctx, set, map[string]any{keys.AnnotationPaused: "true"}); err != nil {
		return err
	}
	next := "etcdroll restarts no member."
	switch {
	case s.Step != nil && s.Step.Pod != "":
		next = "etcdroll finishes its work on " + s.Step.Pod + ", and then restarts no further member."
	case s.Converged:
		next = "If you change the template, no rollout begins."
	}
	c.Printf("%s/%s is paused. %s\nTo continue, run: %s", set.Namespace, name, next, s.Command("resume"))
	return nil
}
