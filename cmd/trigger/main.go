// Command trigger watches the StatefulSets that etcdroll manages. It sends an event to roll-fn when one of them needs the
// next step of a rollout.
package main

import (
	"os"

	"knative.dev/pkg/signals"

	"github.com/etcdroll/etcdroll/internal/server"
	"github.com/etcdroll/etcdroll/internal/server/commandline"
	"github.com/etcdroll/etcdroll/pkg/events/otlp"
	"github.com/etcdroll/etcdroll/pkg/trigger"
)

// version and commit are set by the linker.
var version, commit = "dev", "unknown"

func main() {
	os.Exit(run())
}

// run runs the trigger until a signal ends it, and returns the exit code.
func run() int {
	options, err := trigger.ParseOptions(os.Args[1:], os.Getenv, os.Stdout)
	if err != nil {
		return commandline.Finish(os.Stderr, "trigger", err, commandline.WrongSettings)
	}
	options.Version = version + " " + commit
	log := server.SetUpLogging(os.Stderr, options.LogLevel)
	ctx := signals.NewContext()
	spans, err := otlp.New(ctx, os.Getenv, "trigger", options.Version, log)
	if err != nil {
		return commandline.Finish(os.Stderr, "trigger", err, commandline.WrongSettings)
	}
	options.Spans = spans // a nil Exporter sends none
	err = trigger.Run(ctx, options, log)
	spans.CloseAndLog(log)
	return commandline.Finish(os.Stderr, "trigger", err, commandline.Failed)
}
