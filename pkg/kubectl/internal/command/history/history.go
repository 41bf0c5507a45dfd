package history

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/past"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// Command returns the command history.
func Command(c *plugin.CLI) *cobra.Command {
	maxEvents := 10
	command := &cobra.Command{
		Use: "history [NAME]", Short: "Show the last ten rollouts and drains, and the latest Events",
		Long: `Shows the last ten rollouts, the latest at the end: how long each one took, when and why it
stopped, how often the leader changed, the Jobs of its hooks, and which pods restarted without the
checks of etcdroll. Among them are the last ten evictions that etcdroll has allowed, and the last
ten times that a pod crashed, or lacked a node or an image, for 20 seconds or more. etcdroll sees
such a problem only during a rollout or after an eviction.

Below them are the latest Events that add something; with --events, also the others.
Kubernetes deletes Events after about an hour.

Exit codes: 0 shown, 1 error.`,
		Example: "  kubectl etcdroll history etcd -n prod",
		Args:    plugin.OptionalName, ValidArgsFunction: c.CompleteStatefulSet(keys.ManagedSelector),
		RunE: func(command *cobra.Command, args []string) error {
			return printHistory(command.Context(), c, strings.Join(args, ""), maxEvents, command.Flags().Changed("events"))
		},
	}
	command.Flags().IntVar(&maxEvents, "events", maxEvents, "how many of the latest Events to show")
	c.AddOutputFlag(command, "json", "yaml")
	return command
}

func printHistory(ctx context.Context, c *plugin.CLI, name string, maxEvents int, alsoTold bool) error {
	cluster, set, err := c.ConnectTo(ctx, name)
	if err != nil {
		return err
	}
	h := past.Read(ctx, cluster, set)
	h.AddEvents(ctx, cluster, maxEvents, alsoTold || c.Structured())
	return c.Print(h.Memory, append([]string{c.Style().Paint(terminal.Bold, h.Namespace+"/"+h.Name)}, h.Lines(c.Style())...))
}
