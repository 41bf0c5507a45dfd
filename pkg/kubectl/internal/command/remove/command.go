// Package remove is the command kubectl etcdroll remove.
package remove

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/evidence"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/past"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// removeOptions has the flags of kubectl etcdroll remove.
type removeOptions struct {
	*plugin.CLI
	all           bool
	allNamespaces bool
	force         bool
	dryRun        string          // one of dryRunChoices
	next          []advice.Advice // what to do afterwards, printed once for all StatefulSets
}

func Command(c *plugin.CLI) *cobra.Command {
	o := removeOptions{CLI: c}
	command := &cobra.Command{
		Use: "remove NAME... | --all | -A", Short: "Let Kubernetes update StatefulSets by itself again",
		Long: `Unlocks each StatefulSet, and removes the label and all annotations of etcdroll. From then on,
Kubernetes updates the pods by itself. Run the command before you uninstall etcdroll.
Otherwise, the StatefulSets stay locked, and ignore each new template. The history is in the
annotations, so the command prints it once more.

Without --force, the command restarts no pod. So it changes nothing during a rollout, because
Kubernetes would then replace the remaining pods without any check. The error says what to do first.

Exit codes:
  0  removed, or there was nothing to remove
  1  error
  2  a StatefulSet stays as it is, for example during a rollout`,
		Example: "  kubectl etcdroll remove etcd -n prod\n  kubectl etcdroll remove -A --dry-run=server",
		Args:    o.checkArguments, ValidArgsFunction: c.CompleteStatefulSet(keys.ManagedSelector),
		RunE: func(command *cobra.Command, args []string) error { return o.run(command.Context(), args) },
	}
	command.Flags().BoolVar(&o.all, "all", false, "remove etcdroll from all StatefulSets of the namespace")
	command.Flags().BoolVarP(&o.allNamespaces, "all-namespaces", "A", false, "remove etcdroll from the StatefulSets of all namespaces")
	command.Flags().BoolVar(&o.force, "force", false, "remove etcdroll also during a rollout. Kubernetes then replaces pods without any check, which can stop etcd. Needs NAME")
	plugin.AddDryRunFlag(command, &o.dryRun)
	return command
}

// checkArguments accepts either names or a flag that means all StatefulSets, but not both.
func (o *removeOptions) checkArguments(_ *cobra.Command, names []string) error {
	all := o.all || o.allNamespaces
	named := len(names) > 0
	if all == named {
		return errors.New("use either names of StatefulSets, or --all for the namespace, or -A for all namespaces")
	}
	if o.force && len(names) == 0 {
		return errors.New("--force needs the names of StatefulSets. Run the command without --force first")
	}
	return plugin.CheckDryRun(o.dryRun)
}

// run removes etcdroll from the StatefulSets, one after the other. If it cannot do this for one of them, it
// goes on with the others and returns all errors at the end.
func (o *removeOptions) run(ctx context.Context, names []string) error {
	cluster, err := o.Connect()
	if err != nil {
		return err
	}
	targets, err := o.targets(ctx, cluster, names)
	if err != nil {
		return err
	}
	code := plugin.ExitStop
	var problems []error
	for _, target := range targets {
		err := plugin.RepeatIfChanged(func() error { return o.giveBack(ctx, cluster.In(target.Namespace), target.Name) })
		if err == nil {
			continue
		}
		problems = append(problems, err)
		refused := errors.As(err, new(*plugin.Failure)) // the StatefulSet must stay locked
		if !refused {
			code = plugin.ExitError
		}
	}
	slices.SortFunc(o.next, func(a, b advice.Advice) int { return strings.Compare(a.String(), b.String()) })
	for _, next := range slices.Compact(o.next) {
		o.PrintLines(plugin.AdviceLines(o.Style(), "next: ", "      ", next))
	}
	if len(targets) == 0 {
		o.Printf("no StatefulSet has a label or an annotation of etcdroll")
	}
	return plugin.Problems(code, problems)
}

// targets returns the named StatefulSets. Without names, it returns all that have a label or an
// annotation of etcdroll. A StatefulSet that has lost the label can still be locked, so selecting by the
// label would miss it.
func (o *removeOptions) targets(ctx context.Context, c *plugin.Cluster, names []string) (list []events.Target, err error) {
	if len(names) > 0 {
		return lookup.Map(names, func(name string) events.Target { return events.Target{Namespace: c.Namespace, Name: name} }), nil
	}
	if o.allNamespaces {
		c = c.In(metav1.NamespaceAll)
	}
	sets, err := c.StatefulSets(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	for _, set := range sets.Items {
		if plugin.IsMarked(&set) {
			list = append(list, events.Target{Namespace: set.Namespace, Name: set.Name})
		}
	}
	return list, nil
}

// giveBack lets Kubernetes manage a StatefulSet without etcdroll, and prints the changes. It returns an error
// if the StatefulSet must stay locked.
func (o *removeOptions) giveBack(ctx context.Context, c *plugin.Cluster, name string) error {
	live, err := evidence.NewLiveSet(ctx, c, name)
	if err != nil {
		return err
	}
	facts := newRemoveFacts(live)
	body, changes := facts.change()
	if len(changes) == 0 {
		o.Printf("%s/%s: nothing to remove", c.Namespace, name)
		if o.dryRun != "none" {
			return nil
		}
		// PatchStatefulSet ends with this step. An earlier remove may have been interrupted before it.
		return plugin.GiveUpPartitionField(ctx, c, live.Set)
	}
	if !o.force {
		if err := facts.checkUnlocking(ctx, c); err != nil {
			return err
		}
	}
	result, accepted := "etcdroll no longer manages this StatefulSet", true
	switch o.dryRun {
	case "client":
		result = "this is a dry run, so nothing was changed"
	case "server":
		result = "this is a dry run, so nothing was changed. The API server accepts the change"
		accepted, err = plugin.PatchStatefulSet(ctx, c, live.Set, body, []string{metav1.DryRunAll})
	default:
		accepted, err = plugin.PatchStatefulSet(ctx, c, live.Set, body, nil)
	}
	if !accepted {
		return err
	}
	o.Printf("%s/%s: %s\n  %s", c.Namespace, name, result, strings.Join(changes, "\n  "))
	if history := past.Read(ctx, c, live.Set); !history.IsEmpty() {
		o.PrintLines(append([]string{"the history that goes with the annotations:"}, history.Lines(o.Style())...))
	}
	o.next = append(o.next, facts.next()...)
	return err
}

// checkUnlocking returns an error if the StatefulSet must stay locked, because Kubernetes would
// otherwise replace pods without the checks of etcdroll.
func (f removeFacts) checkUnlocking(ctx context.Context, c *plugin.Cluster) error {
	etcdrollWorks := f.observed.Set.Managed
	reason, remedy := f.refusal(etcdrollWorks)
	if reason != "" && etcdrollWorks { // the reason may not count if etcdroll is not installed, so find this out
		in, err := install.Find(ctx, c, nil)
		if err != nil {
			return err
		}
		etcdrollWorks = in.Found != snapshot.No
		reason, remedy = f.refusal(etcdrollWorks)
	}
	if reason == "" {
		return nil
	}
	subject := advice.Subject{Set: f.observed.Set}
	problem := plugin.Problem{
		What:     f.set.Namespace + "/" + f.set.Name + " was not changed",
		Evidence: []string{reason}, Advice: []advice.Advice{remedy.For(subject)}, Flags: f.flags,
	}
	if !etcdrollWorks && subject.Set.StatusCurrent() {
		problem.LastResorts = []advice.Advice{advice.Say("").Run("If you accept this risk", "kubectl etcdroll remove NAME --force").For(subject)}
	}
	return problem.Fail(plugin.ExitStop)
}
