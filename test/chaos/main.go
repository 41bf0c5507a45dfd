// Command chaos makes rollouts of real etcd clusters on real Kubernetes nodes, while it
// injects faults everywhere around them. Then it checks whether etcdroll kept its
// invariants. See README.md in this folder.
package main

import (
	"flag"
	"fmt"
	"os"
	"strings"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/chaos/sabotage"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
)

// options are the flags of the command line.
type options struct {
	rounds   int
	seed     int64
	round    int
	parallel int
	csv      string
	keep     bool
	plan     bool
	without  string
}

func main() {
	var o options
	flag.IntVar(&o.rounds, "rounds", 20, "how many rounds to run")
	flag.Int64Var(&o.seed, "seed", 1, "the plans of all rounds follow from this number")
	flag.IntVar(&o.round, "round", -1, "run only the round with this number")
	flag.IntVar(&o.parallel, "parallel", 3, "how many rounds to run at the same time")
	flag.StringVar(&o.csv, "csv", "", "file to which each round adds a row")
	flag.BoolVar(&o.keep, "keep", false, "keep logs and timelines also if every guarantee was kept")
	flag.BoolVar(&o.plan, "plan", false, "print the plans; runs no round")
	flag.StringVar(&o.without, "without", "", "remove this safety rule from etcdroll, and run rounds until they find the fault. "+allSabotages+" tests one rule after the other. Rules: "+strings.Join(sabotage.Names(), ", "))
	flag.Parse()
	if err := o.execute(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func (o options) execute() error {
	sabotages, err := o.sabotages()
	switch {
	case err != nil:
		return err
	case o.parallel < 1 && !o.plan:
		return fmt.Errorf("-parallel must be at least 1, not %d", o.parallel)
	case o.plan:
		for _, p := range o.choosePlans(anyRound) {
			fmt.Println(p)
		}
		return nil
	case !cluster.Exists():
		os.Exit(cluster.RunInNew(os.Stderr, dnscache.CoreDNS, nil))
	}
	c := &chaos{options: o, sabotages: sabotages}
	os.Exit(cluster.RunOnNodes(c, os.Stderr, o.keep, func(started *cluster.Cluster) { c.Cluster = started }))
	return nil
}

// choosePlans returns the round of the flag -round. Without the flag, it returns the first
// rounds for which the condition is true.
func (o options) choosePlans(condition func(plan.Round) bool) (list []plan.Round) {
	if o.round >= 0 {
		return []plan.Round{plan.New(o.seed, o.round)}
	}
	for n := 0; len(list) < o.rounds; n++ {
		if p := plan.New(o.seed, n); condition(p) {
			list = append(list, p)
		}
	}
	return list
}

func anyRound(plan.Round) bool { return true }
