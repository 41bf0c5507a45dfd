// Package adopt is the command kubectl etcdroll adopt.
package adopt

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/spf13/cobra"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// adoptOptions are the flags of kubectl etcdroll adopt.
type adoptOptions struct {
	*plugin.CLI
	configMap   string          // name of the ConfigMap with config.yaml
	configFile  string          // adopt creates the ConfigMap from this file
	adoptPaused bool            // no rollout starts after adopting
	dryRun      string          // one of dryRunChoices
	source      manifest.Source // manifests to check instead of a cluster

	// configFileText reads configFile only once, because it may be a pipe.
	configFileText func() (string, error)
}

func Command(c *plugin.CLI) *cobra.Command {
	o := adoptOptions{CLI: c}
	o.configFileText = sync.OnceValues(func() (string, error) { return readConfigFile(o.configFile) })
	command := &cobra.Command{
		Use: "adopt NAME | -f FILE", Short: "Start here: let etcdroll manage a StatefulSet",
		Long: `Checks the StatefulSet and its members. If they are ready for etcdroll, the command sets the
label etcdroll.dev/managed, and locks the StatefulSet: Kubernetes then replaces a pod only when
etcdroll allows it. This restarts no pod. If pods have an old template already, etcdroll then
replaces them. To prevent this, add --paused.

If something is missing, the command changes nothing, and prints what to do. The report of an
adoption fits one screen. With -o wide, it also has all notes, the changes and the settings.

With -f, the command checks manifests. It needs no cluster, and changes nothing. Pass the
ConfigMaps and Secrets that the StatefulSet uses as well.

Exit codes:
  0  etcdroll manages the StatefulSet; with --dry-run or -f: it could do so
  1  error
  2  a person must solve a problem first
  3  run the printed commands first`,
		Example: `  kubectl etcdroll adopt etcd -n prod
  kubectl etcdroll adopt etcd -n prod --dry-run=server
  helm template etcd ./chart | kubectl etcdroll adopt -f -`,
		Args: o.checkArguments, ValidArgsFunction: c.CompleteStatefulSet(keys.LabelManaged + "!=true"),
		RunE: func(command *cobra.Command, args []string) error {
			if len(o.source.Files) > 0 {
				return o.judgeManifests(command.Context())
			}
			return o.adopt(command.Context(), args[0])
		},
	}
	o.source.AddFlags(command, "check the manifests in this file, folder or URL (- is the standard input) instead of a cluster")
	command.Flags().StringVar(&o.configMap, "config", "", "name of an existing ConfigMap with settings for etcdroll in the key config.yaml")
	command.Flags().StringVar(&o.configFile, "config-file", "", "create this ConfigMap from a file with settings; without --config, its name is NAME-etcdroll")
	command.Flags().BoolVar(&o.adoptPaused, "paused", false, "start no rollout until you run kubectl etcdroll resume")
	plugin.AddDryRunFlag(command, &o.dryRun)
	c.AddOutputFlag(command, "wide", "json", "yaml")
	c.AddViaFlag(command)
	return command
}

// checkArguments accepts either the name of one StatefulSet, or -f without a name.
func (o *adoptOptions) checkArguments(command *cobra.Command, args []string) error {
	if len(o.source.Files) == 0 {
		return plugin.OneName(command, args)
	}
	if len(args) > 0 {
		return fmt.Errorf("-f takes the names from the manifests. Remove the argument %q, or remove -f", args[0])
	}
	return nil
}

// adopt checks one StatefulSet in the cluster, adopts it if it is ready, and prints the report.
func (o *adoptOptions) adopt(ctx context.Context, name string) error {
	if err := plugin.CheckDryRun(o.dryRun); err != nil {
		return err
	}
	cluster, err := o.Connect()
	if err != nil {
		return err
	}
	a := adoption{adoptOptions: o, cluster: cluster, name: name}
	notAdopted := plugin.RepeatIfChanged(func() error { return a.attempt(ctx) })
	if a.answer == nil {
		return notAdopted
	}
	return errors.Join(notAdopted, a.print())
}

// commandToAdopt returns the command that adopts the StatefulSet with the settings that the user
// chose. Reports print it, so that the user can paste it after the problems are fixed.
func (f adoptFacts) commandToAdopt() string {
	command := f.pluginCommand("adopt")
	if f.options.configFile != "" {
		command += " --config-file=" + plugin.ShellQuoted(f.options.configFile)
	}
	if f.options.configMap != "" {
		command += " --config=" + f.options.configMap // names of ConfigMaps need no quotes
	}
	if f.options.adoptPaused {
		command += " --paused"
	}
	return command
}
