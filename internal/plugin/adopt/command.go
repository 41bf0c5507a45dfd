package adopt

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/install"
	"github.com/etcdroll/etcdroll/internal/plugin/manifest"
	"github.com/etcdroll/etcdroll/internal/plugin/report"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// adoptOptions are the flags of kubectl etcdroll adopt.
type adoptOptions struct {
	*plugin.CLI
	configMap   string          // name of the ConfigMap with config.yaml
	configFile  string          // adopt creates the ConfigMap from this file
	adoptPaused bool            // no rollout starts after adopting
	dryRun      string          // one of dryRunChoices
	source      manifest.Source // manifests to check instead of a cluster
}

func Command(c *plugin.CLI) *cobra.Command {
	o := adoptOptions{CLI: c}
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
		Args: o.checkArguments, ValidArgsFunction: c.CompleteStatefulSet(events.LabelManaged + "!=true"),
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
	set, err := cluster.StatefulSet(ctx, name)
	if err != nil {
		return err
	}
	set, claimed, err := o.claimFields(ctx, cluster, set)
	if err != nil {
		return err
	}
	facts, err := o.gatherFacts(ctx, cluster, set)
	if err != nil {
		return err
	}
	facts.installation, err = install.Find(ctx, cluster, facts.neededRights())
	if err != nil {
		return err
	}
	nodes := report.CheckNodes(ctx, cluster, facts.observed.Observed)
	rehearsal := facts.installation.RehearsalNotes(ctx, cluster, set, facts.observed.Settings)
	facts.notes = slices.Concat(claimed, facts.notes, nodes, rehearsal, optionalParts(ctx, facts))
	answer := newReport(facts)
	answer.etcd = report.New(cluster.Flags, set, facts.observed.Observed).Health.String()
	notAdopted := notReadyError(answer)
	if notAdopted == nil {
		answer.Result, notAdopted = o.apply(ctx, cluster, set, facts.change)
	}
	if answer.Result == adopted {
		answer.next = facts.nextSteps()
	}
	lines := answer.lines(o.Style())
	if answer.Result == adopted && !o.Wide() {
		lines = answer.onOneScreen(o.Style(), facts.commandForTheRest())
	}
	return errors.Join(notAdopted, o.Print(answer, lines))
}

// claimFields protects a StatefulSet that is adopted already from Flux. This changes no value, so it does not
// depend on the checks: Flux would also remove the label of a StatefulSet that is not healthy.
func (o *adoptOptions) claimFields(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) (*appsv1.StatefulSet, []check.Finding, error) {
	keys := strings.Join(plugin.KeysThatFluxRemoves(set), ", ")
	if keys == "" || !events.IsManaged(set.Labels) {
		return set, nil, nil
	}
	moves := fmt.Sprintf("%s to the field manager %s, so that Flux does not remove them. No value changes", keys, plugin.FieldManager)
	if o.dryRun != "none" {
		return set, []check.Finding{{Severity: check.Note, Code: "OldFieldManager", What: "without --dry-run, this command moves " + moves}}, nil
	}
	set, err := c.ClaimFields(ctx, set)
	return set, []check.Finding{{Severity: check.Note, Code: "FieldManagerChanged", What: "this command has moved " + moves}}, err
}

// optionalParts says what the installation lacks for the settings, and for a bad day.
func optionalParts(ctx context.Context, facts adoptFacts) []check.Finding {
	in := facts.installation
	if in.Found == guard.No {
		return nil
	}
	notes := append(in.JobNotes(ctx, facts.set.Name, facts.observed.Limits), in.OffNotes(ctx)...)
	if facts.observed.Set.Strategy == guard.OnDelete { // has no lock, and checkRights demands the right to delete pods
		return append(notes, in.OnDeleteNotes(ctx)...)
	}
	return append(append(notes, in.RepairNotes(ctx)...), in.LockNotes(ctx)...)
}

// adopted is the result if the StatefulSet was changed.
const adopted = "adopted"

// apply makes the change, unless --dry-run is given, and returns the result for the report.
func (o *adoptOptions) apply(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, change *adoptChange) (result string, err error) {
	if len(change.descriptions) == 0 {
		return "Nothing was changed, because etcdroll manages it already.", nil
	}
	var dryRun []string
	result = adopted
	switch o.dryRun {
	case "client":
		return "This was a dry run, so nothing was changed.", nil
	case "server":
		dryRun = []string{metav1.DryRunAll}
		result = "This was a dry run, so nothing was changed. The API server accepts the change."
	}
	if change.configMap != nil {
		err = change.createConfigMap(ctx, c, dryRun)
	}
	if err == nil {
		err = plugin.PatchStatefulSet(ctx, c, set, change.patch, dryRun)
	}
	if err != nil {
		return "It was not adopted, because of an error.", err
	}
	return result, nil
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
