package plugin

import (
	"cmp"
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

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/reach"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// CLI has what all commands share: flags, streams and the connection to a cluster.
type CLI struct {
	genericiooptions.IOStreams
	Flags   *genericclioptions.ConfigFlags
	Getenv  func(string) string
	Connect func() (*Cluster, error) // tests replace it

	output string // the flag --output
	via    string // the flag --via: how to connect to etcd
}

func New(streams genericiooptions.IOStreams) *CLI {
	c := &CLI{IOStreams: streams, Flags: genericclioptions.NewConfigFlags(true), Getenv: os.Getenv}
	c.Connect = c.connectByFlags
	return c
}

// connectByFlags returns the cluster that the flags and the kubeconfig choose. It sends no
// request yet.
func (c *CLI) connectByFlags() (*Cluster, error) {
	if !slices.Contains(reach.ViaChoices, c.via) {
		return nil, fmt.Errorf("--via=%s is unknown: use one of %s", c.via, strings.Join(reach.ViaChoices, ", "))
	}
	namespace, _, namespaceErr := c.Flags.ToRawKubeConfigLoader().Namespace()
	config, configErr := c.Flags.ToRESTConfig()
	if err := cmp.Or(namespaceErr, configErr); err != nil {
		return nil, fmt.Errorf("kubeconfig: %w: check --kubeconfig and --context", err)
	}
	return newCluster(config, c.ClusterFlags(), namespace, c.via)
}

func (c *CLI) AddViaFlag(command *cobra.Command) {
	command.Flags().StringVar(&c.via, "via", reach.ViaAuto, "how to connect to etcd: direct (to the pods), port-forward (through the API server), or auto (the first that works)")
	_ = command.RegisterFlagCompletionFunc("via", cobra.FixedCompletions(reach.ViaChoices, cobra.ShellCompDirectiveNoFileComp))
}

// AddOutputFlag adds the flag -o with the formats that the command offers in addition to text.
func (c *CLI) AddOutputFlag(command *cobra.Command, formats ...string) {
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

func (c *CLI) Wide() bool { return c.output == "wide" }

// Structured reports whether the output is for programs.
func (c *CLI) Structured() bool { return c.output == "json" || c.output == "yaml" }

// Encode prints the value as YAML or JSON.
func (c *CLI) Encode(value any) error {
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

// Print prints the value if the output is for programs, and otherwise the lines that describe it.
func (c *CLI) Print(value any, lines []string) error {
	if c.Structured() {
		return c.Encode(value)
	}
	c.PrintLines(lines)
	return nil
}

func (c *CLI) Style() terminal.Style { return terminal.StyleOf(c.Out, c.Getenv) }

func (c *CLI) Printf(format string, args ...any) { _, _ = fmt.Fprintf(c.Out, format+"\n", args...) }

func (c *CLI) PrintLines(lines []string) { c.Printf("%s", strings.Join(lines, "\n")) }

// OneName requires exactly one argument, the name of a StatefulSet.
func OneName(command *cobra.Command, args []string) error {
	switch {
	case len(args) != 1:
		return fmt.Errorf("%s needs the name of one StatefulSet, but got %d arguments: use %s", command.CommandPath(), len(args), command.UseLine())
	case args[0] == "":
		return fmt.Errorf("%s needs the name of one StatefulSet, but the name is empty: use %s", command.CommandPath(), command.UseLine())
	}
	return nil
}

// NameFirst is OneName for commands that take pods after the name.
func NameFirst(command *cobra.Command, args []string) error {
	return OneName(command, args[:min(1, len(args))])
}

// OptionalName is OneName for commands that only read. An empty name is still an error, because a variable may be unset.
func OptionalName(command *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return OneName(command, args)
}

// completionTimeout is in seconds. It is short, because the user is still typing the command.
var completionTimeout = new(int64(3))

// CompleteNamespace lets the shell complete the flag --namespace.
func (c *CLI) CompleteNamespace(command *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	list := func(cluster *Cluster) (runtime.Object, error) {
		return cluster.Client.CoreV1().Namespaces().List(command.Context(), metav1.ListOptions{TimeoutSeconds: completionTimeout})
	}
	return c.namesWithPrefix(prefix, list), cobra.ShellCompDirectiveNoFileComp
}

// CompleteStatefulSet lets the shell complete the first argument with the name of a
// StatefulSet that has the labels.
func (c *CLI) CompleteStatefulSet(labelSelector string) cobra.CompletionFunc {
	return func(command *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		list := func(cluster *Cluster) (runtime.Object, error) {
			return cluster.StatefulSets(command.Context(), metav1.ListOptions{LabelSelector: labelSelector, TimeoutSeconds: completionTimeout})
		}
		return c.namesWithPrefix(prefix, list), cobra.ShellCompDirectiveNoFileComp
	}
}

// namesWithPrefix returns the names of the listed objects that begin with the prefix. After an
// error it returns none, because the user is still typing the command.
func (c *CLI) namesWithPrefix(prefix string, list func(*Cluster) (runtime.Object, error)) []string {
	cluster, err := c.Connect()
	if err != nil {
		return nil
	}
	objects, err := list(cluster)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(namesIn(objects), func(name string) bool { return !strings.HasPrefix(name, prefix) })
}

func namesIn(list runtime.Object) (names []string) {
	_ = meta.EachListItem(list, func(object runtime.Object) error {
		names = append(names, object.(metav1.Object).GetName())
		return nil
	})
	return names
}
