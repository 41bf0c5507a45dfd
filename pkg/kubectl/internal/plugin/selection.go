package plugin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// Selection chooses StatefulSets of one namespace, as kubectl does: by their names, with --all or with -l.
type Selection struct {
	cli      *CLI
	all      bool
	selector string
}

// AddSelection adds the flags, and the check and completion of the names. single checks a command line that selects
// at most one StatefulSet.
func (c *CLI) AddSelection(command *cobra.Command, single cobra.PositionalArgs) *Selection {
	s := &Selection{cli: c}
	command.Flags().BoolVar(&s.all, "all", false, "all managed StatefulSets of the namespace")
	command.Flags().StringVarP(&s.selector, "selector", "l", "", "the managed StatefulSets with these labels, such as tier=a")
	command.Args = func(command *cobra.Command, names []string) error {
		if err := s.check(command, names); err != nil || s.IsSeveral(names) {
			return err
		}
		return single(command, names)
	}
	command.ValidArgsFunction = func(command *cobra.Command, given []string, prefix string) ([]string, cobra.ShellCompDirective) {
		names, directive := c.CompleteStatefulSet(keys.ManagedSelector)(command, nil, prefix)
		return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(given, name) }), directive
	}
	return s
}

// check refuses empty values, because a variable that is unset must select nothing.
func (s *Selection) check(command *cobra.Command, names []string) error {
	byLabels, byNames := command.Flags().Changed("selector"), len(names) > 0
	switch {
	case s.all && byLabels, s.all && byNames, byLabels && byNames:
		return errors.New("use only one of NAME, --all and --selector")
	case byLabels && strings.TrimSpace(s.selector) == "":
		return errors.New("--selector is empty: for all StatefulSets, use --all")
	case slices.Contains(names, ""):
		return OneName(command, []string{""})
	}
	if _, err := labels.Parse(s.selector); err != nil {
		return fmt.Errorf("--selector: %w", err)
	}
	return nil
}

// IsSeveral depends only on the command line, so that a script does the same whether its labels match one or many.
func (s *Selection) IsSeveral(names []string) bool {
	return s.all || s.selector != "" || len(names) > 1
}

// Connect returns each selected name once. To select nothing is an error, or a mistyped label would pass a pipeline.
func (s *Selection) Connect(ctx context.Context, given []string) (cluster *Cluster, names []string, err error) {
	if cluster, err = s.cli.Connect(); err != nil {
		return nil, nil, err
	}
	if len(given) > 0 {
		return cluster, slices.Compact(slices.Sorted(slices.Values(given))), nil
	}
	list, err := cluster.StatefulSets(ctx, metav1.ListOptions{LabelSelector: s.selector})
	if err != nil {
		return nil, nil, err
	}
	for _, set := range list.Items {
		if keys.IsManaged(set.Labels) {
			names = append(names, set.Name)
		} else if !s.all || IsMarked(&set) {
			_, _ = fmt.Fprintf(s.cli.ErrOut, "warning: %s/%s is left out, because etcdroll does not manage it\n", set.Namespace, set.Name)
		}
	}
	switch {
	case len(names) > 0:
		return cluster, slices.Sorted(slices.Values(names)), nil
	case s.all:
		return nil, nil, fmt.Errorf("etcdroll manages no StatefulSet in %s", NamespaceText(cluster.Namespace))
	}
	return nil, nil, fmt.Errorf("no managed StatefulSet in %s matches %s", NamespaceText(cluster.Namespace), ShellQuoted(s.selector))
}

// Each does the work for one StatefulSet after the other, also after a failure. done is what the work makes of one,
// such as "paused".
func (s *Selection) Each(ctx context.Context, given []string, done string, work func(*Cluster, string) error) error {
	cluster, names, err := s.Connect(ctx, given)
	if err != nil {
		return err
	}
	if len(names) == 1 {
		return work(cluster, names[0])
	}
	var failed []string
	for _, name := range names {
		if err := work(cluster, name); err != nil {
			failed = append(failed, name)
			_, _ = fmt.Fprintln(s.cli.ErrOut, "error: "+ErrorText(err))
		}
	}
	return NotAll(ExitError, done, failed, len(names))
}

// NotAll sums up the StatefulSets whose errors were printed. It returns nil for none.
func NotAll(code int, done string, failed []string, total int) error {
	if len(failed) == 0 {
		return nil
	}
	return Fail(code, "%d of %d StatefulSets not %s: %s", len(failed), total, done, strings.Join(failed, ", "))
}
