// Command bench restarts etcd clusters while clients use them: with Kubernetes alone, and with etcdroll. It writes
// the tables in docs/evidence.md, and fails if etcdroll misses a target.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
	"github.com/etcdroll/etcdroll/test/knative/install"
)

type options struct {
	perRow          int
	resume          bool
	onlyVerdicts    bool
	onlyCommands    bool
	onlyEvictions   bool
	writesPerSecond int
	docs            string
}

func main() {
	var o options
	flag.IntVar(&o.perRow, "runs", 3, "how many runs to make for each rollout of the first table, and each with a healthy cluster")
	flag.BoolVar(&o.resume, "continue", false, "make only the runs that an interrupted benchmark has not made")
	flag.IntVar(&o.writesPerSecond, "rate", 20, "writes per second of each client, unless its row has a rate of its own")
	flag.BoolVar(&o.onlyVerdicts, "verdicts", false, "measure only the time from a mistake to the failed wait, and keep all other runs")
	flag.BoolVar(&o.onlyCommands, "commands", false, "measure only the commands, an eviction, a resume and what -evictions does, and keep all other runs")
	flag.BoolVar(&o.onlyEvictions, "evictions", false, "measure only 600 evictions at one instant, and keep all other runs")
	flag.Parse()
	if flag.NArg() > 0 { // a flag without its dash must not start a new benchmark, which replaces the saved runs
		fmt.Fprintf(os.Stderr, "unexpected argument %q; -help lists the flags\n", flag.Arg(0))
		os.Exit(2)
	}
	if err := o.execute(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// execute starts a Kubernetes cluster for each DNS cache time, and this program again in it. In a cluster, it
// measures the rows of that cluster's cache time.
func (o options) execute() error {
	if o.perRow < 1 || o.writesPerSecond < 1 {
		return errors.New("-runs and -rate must be at least 1")
	}
	if os.Getenv(cluster.EnvKubeconfig) != "" {
		return fmt.Errorf("the benchmark loads images into its nodes: unset %s", cluster.EnvKubeconfig)
	}
	root, err := cluster.RepoRoot(context.Background())
	if err != nil {
		return err
	}
	o.docs = filepath.Join(root, "docs")
	if o.onlyVerdicts {
		return o.executeVerdicts()
	}
	if o.onlyEvictions { // before -commands, which passes both flags on to the cluster of the evictions
		return o.executeEvictions()
	}
	if o.onlyCommands {
		return o.executeCommands()
	}
	var saved runs
	if o.resume {
		if saved, err = readRuns(o.docs); err != nil {
			return err
		}
		saved = saved.withoutHalfPairs()
	}
	if cluster.Exists() {
		cluster.RunProgram(func(ctx context.Context, c *cluster.Cluster) error {
			return (&bench{options: o, Cluster: c, saved: saved}).measure(ctx)
		})
	}
	var moreArgs []string
	for _, cache := range []time.Duration{dnscache.CoreDNS, dnscache.AddOn} {
		if len(o.openRows(saved, cache)) == 0 {
			continue
		}
		if cluster.RunInNew(os.Stderr, cache, moreArgs, "helm") != 0 {
			return errors.New("the benchmark is incomplete; to make the missing runs: make bench CONTINUE=1")
		}
		moreArgs = []string{"-continue"} // the next cluster keeps the runs of this one
	}
	if saved, err = readRuns(o.docs); err != nil {
		return err
	}
	fmt.Print("\n", table(saved))
	return errors.Join(missedTargets(saved), o.executeVerdicts(), o.executeCommands())
}

// executeVerdicts has a Kubernetes cluster of its own, in which nothing else runs.
func (o options) executeVerdicts() error {
	if cluster.Exists() {
		cluster.RunProgram(func(ctx context.Context, c *cluster.Cluster) error {
			return (&bench{options: o, Cluster: c}).measureVerdicts(ctx)
		})
	}
	if cluster.RunInNew(os.Stderr, dnscache.CoreDNS, []string{"-verdicts"}, "helm") != 0 {
		return errors.New("the verdicts were not measured; to repeat only them: go run ./test/bench -verdicts")
	}
	made, err := readVerdicts(o.docs)
	if err != nil {
		return err
	}
	fmt.Print("\n", made.table())
	return made.missedTargets()
}

// executeCommands has a cluster of its own too, because it freezes the controllers.
func (o options) executeCommands() error {
	if cluster.Exists() {
		cluster.RunProgram(func(ctx context.Context, c *cluster.Cluster) error {
			return (&bench{options: o, Cluster: c}).measureCommands(ctx)
		})
	}
	if cluster.RunInNew(os.Stderr, dnscache.CoreDNS, []string{"-commands"}, append(install.Serving.Programs(), "helm")...) != 0 {
		return errors.New("the commands were not timed; to repeat only them: go run ./test/bench -commands")
	}
	made, err := readTimings(o.docs)
	if err != nil {
		return err
	}
	fmt.Print("\n", made.table())
	return errors.Join(made.missedTargets(), o.executeEvictions())
}

// executeEvictions cannot share the cluster of the commands. Each evicts a member that the frozen controllers do not
// replace, and the other needs all three.
func (o options) executeEvictions() error {
	if cluster.Exists() {
		cluster.RunProgram(func(ctx context.Context, c *cluster.Cluster) error {
			return (&bench{options: o, Cluster: c}).measureEvictions(ctx)
		})
	}
	if cluster.RunInNew(os.Stderr, dnscache.CoreDNS, []string{"-evictions"}, "helm") != 0 {
		return errors.New("the evictions have missed a target, or were not measured; to repeat only them: go run ./test/bench -evictions")
	}
	return nil
}

// openRows returns the rows of this cache time that need more runs.
func (o options) openRows(saved runs, dnsCache time.Duration) []row {
	return allRows(func(r row) bool { return r.dnsCache == dnsCache && len(r.missing(saved, o.perRow)) > 0 })
}
