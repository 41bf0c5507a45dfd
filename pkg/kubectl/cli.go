package kubectl

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/yaml"
)

// cli has what all commands share: flags, streams and the connection to a cluster.
type cli struct {
	genericiooptions.IOStreams
	flags   *genericclioptions.ConfigFlags
	getenv  func(string) string
	connect func() (*cluster, error) // tests replace it

	output string // the flag --output
	via    string // the flag --via: how to connect to etcd
}

func newCLI(streams genericiooptions.IOStreams) *cli {
	c := &cli{IOStreams: streams, flags: genericclioptions.NewConfigFlags(true), getenv: os.Getenv}
	c.connect = c.connectByFlags
	return c
}

// connectByFlags returns the cluster that the flags and the kubeconfig choose. It sends no
// request yet.
func (c *cli) connectByFlags() (*cluster, error) {
	if !slices.Contains(viaChoices, c.via) {
		return nil, fmt.Errorf("--via=%s is unknown: use one of %s", c.via, strings.Join(viaChoices, ", "))
	}
	namespace, _, err := c.flags.ToRawKubeConfigLoader().Namespace()
	if err != nil {
		return nil, fmt.Errorf("kubeconfig: %w: check --kubeconfig and --context", err)
	}
	config, err := c.flags.ToRESTConfig()
	if err != nil {
		return nil, fmt.Errorf("kubeconfig: %w: check --kubeconfig and --context", err)
	}
	return newCluster(config, c.clusterFlags(), namespace, c.via)
}

func (c *cli) addViaFlag(command *cobra.Command) {
	command.Flags().StringVar(&c.via, "via", viaAuto, "how to connect to etcd: direct (to the pods), port-forward (through the API server), or auto (the first that works)")
	_ = command.RegisterFlagCompletionFunc("via", cobra.FixedCompletions(viaChoices, cobra.ShellCompDirectiveNoFileComp))
}

// addOutputFlag adds the flag -o with the formats that the command offers in addition to text.
func (c *cli) addOutputFlag(command *cobra.Command, formats ...string) {
	names := strings.Join(formats, ", ")
	command.Flags().FuncP("output", "o", "`format` of the output: "+names, func(value string) error {
		if !slices.Contains(formats, value) {
			return fmt.Errorf("use one of %s", names)
		}
		c.output = value
		return nil
	})
	_ = command.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(formats, cobra.ShellCompDirectiveNoFileComp))
}

func (c *cli) wide() bool { return c.output == "wide" }

// structured reports whether the output is for programs.
func (c *cli) structured() bool { return c.output == "json" || c.output == "yaml" }

// encode prints the value as YAML or JSON.
func (c *cli) encode(value any) error {
	var text []byte
	var err error
	if c.output == "yaml" {
		text, err = yaml.Marshal(value)
	} else {
		text, err = json.MarshalIndent(value, "", "  ")
	}
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(c.Out, strings.TrimSuffix(string(text), "\n"))
	return err
}

func (c *cli) style() style { return styleOf(c.Out, c.getenv) }

func (c *cli) printf(format string, args ...any) { _, _ = fmt.Fprintf(c.Out, format+"\n", args...) }

func (c *cli) printLines(lines []string) { c.printf("%s", strings.Join(lines, "\n")) }

// oneName requires exactly one argument, the name of a StatefulSet.
func oneName(command *cobra.Command, args []string) error {
	if len(args) == 1 && args[0] != "" {
		return nil
	}
	return fmt.Errorf("%s needs the name of one StatefulSet, but got %d arguments: use %s", command.CommandPath(), len(args), command.UseLine())
}

// lister lists the objects whose names the shell can complete.
type lister func(context.Context, *cluster, metav1.ListOptions) (runtime.Object, error)

// completeNamespace lets the shell complete the flag --namespace.
func (c *cli) completeNamespace(command *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	list := func(ctx context.Context, cluster *cluster, o metav1.ListOptions) (runtime.Object, error) {
		return cluster.client.CoreV1().Namespaces().List(ctx, o)
	}
	return c.namesWithPrefix(command.Context(), prefix, list), cobra.ShellCompDirectiveNoFileComp
}

// completeStatefulSet lets the shell complete the first argument with the name of a
// StatefulSet that has the labels.
func (c *cli) completeStatefulSet(labelSelector string) cobra.CompletionFunc {
	list := func(ctx context.Context, cluster *cluster, o metav1.ListOptions) (runtime.Object, error) {
		o.LabelSelector = labelSelector
		return cluster.client.AppsV1().StatefulSets(cluster.namespace).List(ctx, o)
	}
	return func(command *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return c.namesWithPrefix(command.Context(), prefix, list), cobra.ShellCompDirectiveNoFileComp
	}
}

// namesWithPrefix returns the names of the listed objects that begin with the prefix. After an
// error it returns none, because the user is still typing the command.
func (c *cli) namesWithPrefix(ctx context.Context, prefix string, list lister) []string {
	cluster, err := c.connect()
	if err != nil {
		return nil
	}
	objects, err := list(ctx, cluster, metav1.ListOptions{TimeoutSeconds: new(int64(3))})
	if err != nil {
		return nil
	}
	var names []string
	_ = meta.EachListItem(objects, func(object runtime.Object) error {
		name := object.(metav1.Object).GetName()
		if strings.HasPrefix(name, prefix) {
			names = append(names, name)
		}
		return nil
	})
	return names
}
