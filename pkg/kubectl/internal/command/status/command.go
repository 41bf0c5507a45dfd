// Package status is the command kubectl etcdroll status.
package status

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/render"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
)

// statusOptions are the argument and the flags of kubectl etcdroll status.
type statusOptions struct {
	*plugin.CLI
	name          string // empty for a list
	allNamespaces bool
	watch         bool
}

func Command(c *plugin.CLI) *cobra.Command {
	o := statusOptions{CLI: c}
	command := &cobra.Command{
		Use: "status [NAME]", Short: "Show how far a rollout is, why it waits, and what to do",
		Long: `With NAME, shows the rollout of one StatefulSet and each of its members. Without NAME, shows a
line for each StatefulSet that etcdroll manages. NAME may be any StatefulSet of etcd: it needs no
label, and no installation of etcdroll.

LAG is the number of entries that a member is behind the leader. A role of ? means that the
command could not ask the member, and silent that the member did not answer.

Exit codes: 0 shown, 1 error.`,
		Example: "  kubectl etcdroll status -A\n  kubectl etcdroll status etcd -n prod -w",
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: c.CompleteStatefulSet(""),
		RunE: func(command *cobra.Command, args []string) error {
			o.name = strings.Join(args, "")
			return o.run(command.Context())
		},
	}
	command.Flags().BoolVarP(&o.allNamespaces, "all-namespaces", "A", false, "show the StatefulSets of all namespaces")
	command.Flags().BoolVarP(&o.watch, "watch", "w", false, "show each change until you press Ctrl-C")
	c.AddOutputFlag(command, "wide", "json", "yaml")
	c.AddViaFlag(command)
	return command
}

func (o statusOptions) run(ctx context.Context) error {
	if o.name != "" && o.allNamespaces {
		return fmt.Errorf("use either NAME or --all-namespaces. For one StatefulSet, add -n NAMESPACE")
	}
	cluster, err := o.Connect()
	if err != nil {
		return err
	}
	if o.allNamespaces {
		cluster = cluster.In(metav1.NamespaceAll)
	}
	switch {
	case o.watch && o.name != "":
		return o.watchOne(ctx, cluster)
	case o.watch:
		return o.watchAll(ctx, cluster)
	case o.name != "":
		return o.showOne(ctx, cluster)
	}
	return o.showAll(ctx, cluster)
}

func (o statusOptions) showAll(ctx context.Context, c *plugin.Cluster) error {
	list, err := c.StatefulSets(ctx, metav1.ListOptions{LabelSelector: keys.ManagedSelector})
	if err != nil {
		return err
	}
	all := lookup.Map(list.Items, func(set appsv1.StatefulSet) *appsv1.StatefulSet { return &set })
	sets := rows(ctx, c, all, len(all) <= askAllUpTo, evidence.ForList)
	if o.Structured() {
		return o.Encode(map[string]any{"items": append([]render.Status{}, lookup.Map(sets, render.View.JSON)...)})
	}
	if len(sets) == 0 {
		_, _ = fmt.Fprintf(o.ErrOut, "etcdroll manages no StatefulSet in %s. To let it manage one, run: %s\n", plugin.NamespaceText(c.Namespace), c.Flags.Command("kubectl etcdroll adopt NAME -n NAMESPACE"))
		return nil
	}
	o.PrintLines(render.Table(sets, o.Style(), o.allNamespaces, o.Wide()))
	return nil
}

// rows looks closer at each StatefulSet that shows a rollout or a fault, or at all of them.
func rows(ctx context.Context, c *plugin.Cluster, sets []*appsv1.StatefulSet, atAll bool,
	look func(context.Context, *plugin.Cluster, *appsv1.StatefulSet) situation.Situation,
) []render.View {
	c = c.ForOneLook()
	return plugin.MapAtOnce(sets, func(set *appsv1.StatefulSet) render.View {
		s := evidence.OfSet(c, set)
		if atAll || !s.Converged || s.IsDegraded() {
			s = look(ctx, c.In(set.Namespace), set)
		}
		return render.Of(c, s)
	})
}

// askAllUpTo keeps a long list quick. Beyond it, only the StatefulSets that show a rollout or a fault cost requests.
const askAllUpTo = 50

func (o statusOptions) showOne(ctx context.Context, c *plugin.Cluster) error {
	s, err := evidence.InFull(ctx, c, o.name)
	if err != nil {
		return err
	}
	view := render.Of(c, s)
	return o.Print(view.JSON(), view.Lines(o.Style(), o.Wide()))
}
