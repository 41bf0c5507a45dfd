// Command scale measures the memory, processor time and requests of the trigger with many
// StatefulSets. It writes a table into docs/evidence.md. Sizes that are not measured keep their old
// results.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/lib/measure"
)

func main() {
	sets := flag.Int("sets", 1000, "how many StatefulSets to create")
	idle := flag.Duration("idle", 100*time.Second, "how long to measure without any change")
	trigger := flag.String("trigger", "", "`program` to measure (default: built as it is shipped)")
	flag.Parse()
	cluster.RunProgram(func(ctx context.Context, c *cluster.Cluster) error {
		root, err := cluster.RepoRoot(ctx)
		if err != nil {
			return err
		}
		docs := filepath.Join(root, "docs")
		rows, err := readRows(filepath.Join(docs, rowsFile))
		if err != nil {
			return err
		}
		if rows[*sets], err = measureSize(ctx, c, *sets, *trigger, *idle); err != nil {
			return err
		}
		if err := publish(docs, rows); err != nil {
			return err
		}
		fmt.Print(table(rows))
		return rows[*sets].missedTargets()
	})
}

// measureSize measures the program trigger. If this is empty, it builds the trigger as it is
// shipped.
func measureSize(ctx context.Context, c *cluster.Cluster, sets int, trigger string, idle time.Duration) (row, error) {
	programs := product.Programs{Trigger: trigger}
	if trigger == "" {
		var err error
		if programs, err = product.BuildShipped(ctx, filepath.Join(c.Dir, "bin")); err != nil {
			return nil, err
		}
	}
	b := &bench{cluster: c, programs: programs, sets: sets, idle: idle, row: row{"sets": fmt.Sprint(sets), "pods": fmt.Sprint(3 * sets), "machine": measure.Machine()}}
	defer b.stop()
	for _, phase := range []struct {
		what string
		do   func(context.Context) error
	}{{"fill", b.fill}, {"start", b.startTrigger}, {"idle", b.measureIdle}, {"change", b.measureRollouts}, {"scrape", b.scrape}} {
		began := time.Now()
		if err := phase.do(ctx); err != nil {
			return nil, fmt.Errorf("%s: %w", phase.what, err)
		}
		fmt.Fprintf(os.Stderr, "%d sets: %s took %s\n", sets, phase.what, time.Since(began).Round(time.Second))
	}
	return b.row, nil
}
