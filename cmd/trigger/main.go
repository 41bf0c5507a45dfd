// Command trigger watches the StatefulSets that etcdroll manages. It sends an event to roll-fn when one of them needs the
// next step of a rollout.
package main

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"knative.dev/pkg/signals"

	"github.com/etcdroll/etcdroll/pkg/otlp"
	"github.com/etcdroll/etcdroll/pkg/server"
	"github.com/etcdroll/etcdroll/pkg/trigger"
)

// version and commit are set by the linker.
var version, commit = "dev", "unknown"

func main() {
	os.Exit(run())
}

// The exit codes after an error.
const (
	exitError         = 1
	exitWrongSettings = 2
)

// run runs the trigger until a signal ends it, and returns the exit code.
func run() int {
	options, err := trigger.ParseOptions(os.Args[1:], os.Getenv, os.Stdout)
	if errors.Is(err, trigger.ErrHelp) {
		return 0
	}
	if err != nil {
		return fail(err, exitWrongSettings)
	}
	options.Version = version + " " + commit
	log := server.SetUpLogging(os.Stderr, options.LogLevel)
	ctx := signals.NewContext()
	spans, err := otlp.New(ctx, os.Getenv, "trigger", options.Version, log)
	if err != nil {
		return fail(err, exitWrongSettings)
	}
	options.Spans = spans // a nil Exporter sends none
	err = trigger.Run(ctx, options, log)
	spans.CloseAndLog(log)
	if err != nil {
		return fail(err, exitError)
	}
	return 0
}

// fail prints the error in one line, and returns the exit code.
func fail(err error, code int) int {
	fmt.Fprintln(os.Stderr, "trigger: "+strings.Join(strings.Fields(err.Error()), " "))
	return code
}
