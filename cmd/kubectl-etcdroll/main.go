// Command kubectl-etcdroll is a kubectl plugin that shows and controls rolling restarts
// of etcd.
package main

import (
	"os"
	"os/signal"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"k8s.io/cli-runtime/pkg/genericiooptions"
	_ "k8s.io/client-go/plugin/pkg/client/auth" // the login methods of kubectl

	"github.com/etcdroll/etcdroll/pkg/kubectl"
)

// version and commit are set by the linker.
var version, commit = "dev", "unknown"

// timeToStop is how long a command has to end by itself after a signal.
const timeToStop = 500 * time.Millisecond

// exitAfterSignal ends the plugin if a command does not notice that its context is cancelled, because it computes or
// waits for its input. The exit code is the one that a shell shows for a killed program.
func exitAfterSignal(signals <-chan os.Signal) {
	received, _ := (<-signals).(syscall.Signal)
	time.Sleep(timeToStop)
	os.Exit(128 + int(received))
}

// describe prefers the linker's values. go install sets none, but Go records the version of the module.
func describe(info *debug.BuildInfo) string {
	if version == "dev" && info != nil && strings.HasPrefix(info.Main.Version, "v") {
		return info.Main.Version
	}
	return version + " " + commit
}

func main() {
	debug.SetGCPercent(400) // little stays in memory, so the default would spend a fifth of the time on collections
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	go exitAfterSignal(signals)
	streams := genericiooptions.IOStreams{In: os.Stdin, Out: os.Stdout, ErrOut: os.Stderr}
	info, _ := debug.ReadBuildInfo()
	os.Exit(kubectl.Main(os.Args[1:], describe(info), streams))
}
