// Command footprint measures how much time, memory and disk space the function and the
// trigger need, and what the function reads for each step. It writes a table into
// docs/evidence.md. Run `make image` first, because it measures those programs and images.
package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/lib/measure"
)

func main() { cluster.RunProgram(measureAll) }

// measuredPaths are the files that can change the results.
var measuredPaths = []string{"cmd", "internal", "pkg", "config", "go.mod", "Makefile", "test/e2e", "test/lib/measure", "test/nodes", "tools/release"}

// measureAll makes one measurement after the other, so that they do not influence each other.
// It fails if a figure misses its target.
func measureAll(ctx context.Context, c *cluster.Cluster) error {
	root, err := cluster.RepoRoot(ctx)
	if err != nil {
		return err
	}
	list, err := setup(ctx, c, root)
	if err != nil {
		return err
	}
	dist := filepath.Join(root, "dist")
	programs := product.Programs{Trigger: programPath(dist, "trigger"), Function: filepath.Join(c.Dir, "roll-fn")}
	if err := unpack(programPath(dist, "roll-fn"), programs.Function); err != nil {
		return err
	}
	logDuration := progress()
	for _, m := range []struct {
		what string
		do   func() ([]figure, error)
	}{
		{"programs and images", func() ([]figure, error) { return sizes(dist) }},
		{"StatefulSets with three members", func() ([]figure, error) { return measureThreeMembers(ctx, c, programs) }},
		{"a StatefulSet with nine members", func() ([]figure, error) { return measureNineMembers(ctx, c, programs) }},
	} {
		figures, err := m.do()
		if err != nil {
			return fmt.Errorf("%s: %w", m.what, err)
		}
		list = append(list, figures...)
		logDuration(m.what)
	}
	if err := publish(filepath.Join(root, "docs"), list); err != nil {
		return err
	}
	fmt.Print(table(list))
	return missedTargets(list)
}

// setup says what is measured, and where.
func setup(ctx context.Context, c *cluster.Cluster, root string) ([]figure, error) {
	commit, err := measure.Commit(ctx, root, measuredPaths...)
	if err != nil {
		return nil, err
	}
	version, err := c.Client.Discovery().ServerVersion()
	if err != nil {
		return nil, err
	}
	return []figure{
		newFigure(machine, measure.Machine()),
		newFigure("Kubernetes", version.GitVersion),
		newFigure("commit", commit),
	}, nil
}

// progress prints how long each measurement took.
func progress() func(what string) {
	last := time.Now()
	return func(what string) {
		fmt.Fprintf(os.Stderr, "%s took %s\n", what, time.Since(last).Round(time.Second))
		last = time.Now()
	}
}
