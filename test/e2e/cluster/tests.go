package cluster

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
)

// Tests are the argument of TestMain: a *testing.M.
type Tests interface{ Run() int }

// RunProgram is RunOnNodes for a program without tests. It ends this process.
func RunProgram(program func(context.Context, *Cluster) error, programs ...string) {
	var c *Cluster
	run := testsFunc(func() int {
		if err := program(context.Background(), c); err != nil {
			return fail(os.Stderr, err)
		}
		return 0
	})
	os.Exit(RunOnNodes(run, os.Stderr, false, func(started *Cluster) { c = started }, programs...))
}

type testsFunc func() int

func (f testsFunc) Run() int { return f() }

// run runs the tests on an existing cluster and returns their exit code. The directory with the logs stays if
// a test fails, or if keep is true.
func run(tests Tests, progress io.Writer, keep bool, setCluster func(*Cluster)) (code int) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	dir, err := os.MkdirTemp("", "etcdroll-e2e-")
	if err != nil {
		return fail(progress, err)
	}
	var c *Cluster
	defer func() {
		if p := recover(); p != nil {
			code = fail(progress, fmt.Errorf("panic: %v\n%s", p, debug.Stack()))
		}
		if code == 0 && !keep {
			_ = os.RemoveAll(dir)
		} else {
			c.saveNodeLogs()
			_, _ = fmt.Fprintln(progress, "the logs are in", dir)
		}
	}()
	if c, err = findCluster(ctx, dir); err != nil {
		return fail(progress, err)
	}
	finished := make(chan struct{})
	defer close(finished)
	go func() {
		select {
		case <-finished:
		case <-ctx.Done(): // Ctrl-C ends the tests
			_, _ = fmt.Fprintln(progress, "interrupted; the logs are in", dir)
			os.Exit(ExitInterrupted)
		}
	}()
	setCluster(c)
	return tests.Run()
}

func fail(progress io.Writer, err error) int {
	_, _ = fmt.Fprintln(progress, err)
	return 1
}
