// Package kubectl is the kubectl plugin `kubectl etcdroll`. Each of its commands has a package in internal/command.
package kubectl

import (
	"context"
	"fmt"
	"io"
	"os/signal"
	"regexp"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"k8s.io/klog/v2"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/adopt"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/approve"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/disarm"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/doctor"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/explain"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/history"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/pause"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/plan"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/remove"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/replace"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/restart"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/resume"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/status"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/wait"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// Main runs the command line and returns the exit code.
func Main(args []string, version string, streams genericiooptions.IOStreams) int {
	// The Kubernetes libraries return the errors that they log, so hide their log.
	klog.SetLogger(klog.Logger{})
	klog.LogToStderr(false)
	klog.SetOutput(io.Discard)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	root := rootCommand(plugin.New(streams), version)
	root.SetArgs(args)
	command, err := root.ExecuteContextC(ctx)
	if err != nil && err.Error() != "" {
		_, _ = fmt.Fprintln(streams.ErrOut, "error: "+plugin.ErrorText(err))
	}
	return exitCode(command, err)
}

// exitCode returns the code that the help of the command documents. For wait, 1
// means that the time ran out, so all other errors of wait get a code of their own.
func exitCode(command *cobra.Command, err error) int {
	switch {
	case err == nil:
		return plugin.ExitDone
	case command != nil && command.Name() == "wait":
		return plugin.ExitCode(err, plugin.ExitCannotWait)
	}
	return plugin.ExitCode(err, plugin.ExitError)
}

// kindPrefix matches a name as kubectl prints and takes it, such as sts/etcd.
var kindPrefix = regexp.MustCompile(`^(?i:sts|statefulsets?|po|pods?)(?:\.apps)?/(.+)`)

// shortenGlobalFlags gives kubectl's flags one line of the help, where they would take more room than all the rest. It hides
// them only while the help is written, so that the shell still completes them. A custom template would keep the linker
// from dropping unused methods, which makes the program half as large again.
func shortenGlobalFlags(root *cobra.Command) {
	usage := root.UsageFunc()
	root.SetUsageFunc(func(command *cobra.Command) error {
		root.PersistentFlags().VisitAll(func(flag *pflag.Flag) { flag.Hidden = true })
		defer root.PersistentFlags().VisitAll(func(flag *pflag.Flag) { flag.Hidden = false })
		err := usage(command)
		command.Print("\nGlobal Flags:\n  those with which kubectl connects, such as --namespace and --context\n")
		return err
	})
}

func rootCommand(c *plugin.CLI, version string) *cobra.Command {
	root := &cobra.Command{
		Use: "kubectl-etcdroll", Short: "Update etcd clusters one member at a time",
		Long: `etcdroll updates etcd clusters that run as StatefulSets, one member at a time. These commands
show each rollout and control it.

  first        kubectl etcdroll adopt NAME     lets etcdroll manage a StatefulSet
  then         kubectl etcdroll status NAME    shows each rollout, and what to do if it stops
  no rollout?  kubectl etcdroll doctor         checks the installation of etcdroll`,
		Version: version, SilenceUsage: true, SilenceErrors: true,
		PersistentPreRun: func(_ *cobra.Command, args []string) {
			for i := range args {
				args[i] = kindPrefix.ReplaceAllString(args[i], "$1")
			}
		},
		Annotations: map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl etcdroll"},
	}
	shortenGlobalFlags(root)
	root.SetOut(c.Out)
	root.SetErr(c.ErrOut)
	c.Flags.AddFlags(root.PersistentFlags())
	_ = root.RegisterFlagCompletionFunc("namespace", c.CompleteNamespace)
	root.SetFlagErrorFunc(func(command *cobra.Command, err error) error {
		return fmt.Errorf("%s: for help, run: %s --help", strings.TrimSuffix(err.Error(), "\n"), command.CommandPath())
	})
	root.AddCommand(status.Command(c), plan.Command(c), wait.Command(c), pause.Command(c), resume.Command(c), approve.Command(c),
		history.Command(c), restart.Command(c), disarm.Command(c), replace.Command(c), explain.Command(c),
		adopt.Command(c), remove.Command(c), doctor.Command(c))
	return root
}
