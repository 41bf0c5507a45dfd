package compat

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericiooptions"

	"github.com/etcdroll/etcdroll/pkg/kubectl"
)

// With --help, the plugin still refuses an unknown command or flag.
func TestThePluginKeepsItsCommandsAndFlags(t *testing.T) {
	checkNames(t, "pluginCommands", "status --invented", func(words []string) error {
		return pluginExits("0", append(words, "--help")...)
	})
	must(t, pluginExits("1", "invented", "--help"))
}

func TestThePluginKeepsItsExitCodes(t *testing.T) {
	flags := []string{"--kubeconfig", startAPIServer(t), "--cache-dir", t.TempDir()}
	checkNames(t, "pluginExitCodes", "0 wait missing", func(words []string) error {
		return pluginExits(words[0], append(words[1:], flags...)...)
	})
}

// pluginExits runs the plugin, and returns an error if it ends with another exit code.
func pluginExits(want string, args ...string) error {
	streams, _, out, errOut := genericiooptions.NewTestIOStreams()
	if code := kubectl.Main(args, "dev", streams); strconv.Itoa(code) != want {
		return fmt.Errorf("kubectl etcdroll %s: exit code %d, want %s\n%s%s", strings.Join(args, " "), code, want, out, errOut)
	}
	return nil
}
