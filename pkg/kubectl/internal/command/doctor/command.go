// Package doctor is the command kubectl etcdroll doctor.
package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

func Command(c *plugin.CLI) *cobra.Command {
	allNamespaces := false
	command := &cobra.Command{
		Use: "doctor [NAME]", Short: "Check the installation of etcdroll, for example if no rollout begins",
		Long: `Checks the installation of etcdroll for a namespace, and prints how to repair what is missing.
It tries an eviction, and a write to each StatefulSet, as dry runs, which change nothing. If you may
impersonate the function's ServiceAccount, it tries the write in that name too. Then it looks in the
namespace for StatefulSets that changes of the template do not reach. With NAME, it leaves the
other StatefulSets out.

It asks no member of etcd. For their health, run kubectl etcdroll status NAME.

Exit codes:
  0  no problem
  1  error
  2  there is a problem, or the result of a check is unknown`,
		Example: "  kubectl etcdroll doctor -n prod",
		Args:    plugin.OptionalName, ValidArgsFunction: c.CompleteStatefulSet(""),
		RunE: func(command *cobra.Command, args []string) error {
			return run(command.Context(), c, cmp.Or(args...), allNamespaces)
		},
	}
	command.Flags().BoolVarP(&allNamespaces, "all-namespaces", "A", false, "look for such StatefulSets in all namespaces")
	c.AddOutputFlag(command, "json", "yaml")
	return command
}

// run prints the result of each check. It returns an error if not every check is ok.
func run(ctx context.Context, c *plugin.CLI, name string, allNamespaces bool) error {
	if name != "" && allNamespaces {
		return errors.New("use either the name of a StatefulSet, or -A for all namespaces")
	}
	cluster, err := c.Connect()
	if err != nil {
		return err
	}
	e, err := newExamination(ctx, cluster.ForOneLook(), name, allNamespaces)
	if err != nil {
		return err
	}
	report := doctorReport{Namespace: e.Namespace, RunsIn: e.installation.Namespace}
	if report.Checks, err = e.runChecks(ctx); err != nil {
		return err
	}
	if name != "" {
		report.Checks = append(report.Checks, e.checkNamed(name))
	}
	report.OK = !slices.ContainsFunc(report.Checks, func(f check.Finding) bool { return f.Severity == check.Stop || f.Severity == check.Unknown })
	if err := c.Print(report, report.lines(c.Style())); err != nil || report.OK {
		return err
	}
	return plugin.Fail(plugin.ExitStop, "not every check for namespace %s is ok. Do what the output says", report.Namespace)
}

// doctorReport is what doctor prints.
type doctorReport struct {
	Namespace string          `json:"namespace"`
	RunsIn    string          `json:"runsIn"` // the namespace of the trigger and the function
	OK        bool            `json:"ok"`
	Checks    []check.Finding `json:"checks"`
}

// lines returns the report as text for a terminal.
func (r doctorReport) lines(style terminal.Style) []string {
	lines := []string{fmt.Sprintf("checks for %s", style.Paint(terminal.Bold, "namespace "+r.Namespace))}
	for _, c := range r.Checks {
		lines = append(lines, check.Lines(style, "", c)...)
		for _, command := range c.Commands {
			lines = append(lines, "             "+command) // never wrapped, so that it can be pasted
		}
	}
	return lines
}
