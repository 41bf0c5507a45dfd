package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/chaos/round"
	"github.com/etcdroll/etcdroll/test/chaos/sabotage"
	"github.com/etcdroll/etcdroll/test/checks/mutations"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// allSabotages is the value of -without that tests one sabotage after the other.
const allSabotages = "all"

// sabotageSearch runs rounds until one of them finds the removed rule.
type sabotageSearch struct {
	sabotage.Sabotage
	stop  context.CancelFunc
	found string // which round found it, and how; empty until then
}

// checkVerdict ends the search if the round has found the expected broken invariant.
func (b *sabotageSearch) checkVerdict(p plan.Round, v judge.Verdict) {
	for _, f := range v.Findings {
		fmt.Printf("  %s: %s\n", f.Invariant, f.Text)
		if f.Invariant == b.Breaks && b.found == "" {
			b.found = fmt.Sprintf("seed %d round %d by %s: %s", p.Seed, p.Number, f.Invariant, f.Text)
			b.stop()
		}
	}
}

func (b *sabotageSearch) result() string {
	if b.found == "" {
		return fmt.Sprintf("without %s: NOT FOUND, %s should have been reported", b.Name, b.Breaks)
	}
	return fmt.Sprintf("without %s: found in %s", b.Name, b.found)
}

// sabotages returns those that the flag -without names.
func (o options) sabotages() ([]sabotage.Sabotage, error) {
	switch s, ok := sabotage.Find(o.without); {
	case o.without == "":
		return nil, nil
	case o.csv != "":
		return nil, errors.New("-without has no figures: leave out -csv")
	case o.without == allSabotages:
		return sabotage.All, nil
	case ok:
		return []sabotage.Sabotage{s}, nil
	}
	return nil, fmt.Errorf("-without %q is unknown: use one of %s, or %s", o.without, strings.Join(sabotage.Names(), ", "), allSabotages)
}

// searchAll tests each sabotage, and says whether all of them were found.
func (c *chaos) searchAll(ctx context.Context) bool {
	var results []string
	all := true
	for _, s := range c.sabotages {
		line, found := c.searchOne(ctx, s)
		results, all = append(results, line), all && found
	}
	fmt.Printf("\n%s\n", strings.Join(results, "\n"))
	return all
}

// searchOne runs rounds with one sabotage until a round finds it.
func (c *chaos) searchOne(ctx context.Context, s sabotage.Sabotage) (result string, found bool) {
	ctx, enough := context.WithCancel(ctx)
	defer enough()
	t := &runner{options: c.options, Shared: c.Shared, search: &sabotageSearch{Sabotage: s, stop: enough}}
	t.without = s.Name
	var err error
	if t.Programs, err = buildWithout(ctx, filepath.Join(c.Cluster.Dir, s.Name), s); err != nil {
		return fmt.Sprintf("without %s: not built: %v", s.Name, err), false
	}
	fmt.Printf("\nRemoved this rule from etcdroll: %s\n", s.Rule)
	// A trouble changes the order of the steps, so its rollout may not need the rule.
	plans := c.choosePlans(func(p plan.Round) bool { return p.Trouble().Kind == "" && s.Applies(p) })
	for n := range plans {
		plans[n].Features = plan.Features{} // their waits could stand in for the rule
	}
	runAll(plans, c.parallel, func(seat *round.Seat) { t.runRound(ctx, seat) })
	return t.search.result(), t.search.found != ""
}

// buildWithout builds etcdroll without the rule.
func buildWithout(ctx context.Context, dir string, s sabotage.Sabotage) (product.Programs, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return product.Programs{}, err
	}
	root, err := cluster.RepoRoot(ctx)
	if err != nil {
		return product.Programs{}, err
	}
	overlay, err := mutations.Overlay(root, dir, s.Edits...)
	if err != nil {
		return product.Programs{}, err
	}
	return product.BuildAltered(ctx, filepath.Join(dir, "bin"), overlay, builtPrograms...)
}
