package sim

import (
	"flag"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/lib/slice"
)

var ticks = flag.Int("sim.ticks", 0, "simulate at least this many ticks in TestAtScale")

// TestRandomWalks runs 20,000 walks, or as many as SIM_WALKS says, or a slice of them.
func TestRandomWalks(t *testing.T) {
	walks := 20_000
	if testing.Short() {
		walks = 1_000
	}
	if text := os.Getenv("SIM_WALKS"); text != "" {
		n, err := strconv.Atoi(text)
		if err != nil {
			t.Fatalf("SIM_WALKS: %v", err)
		}
		walks = n
	}
	only, began := slice.Chosen(t), time.Now()
	seen, failures := batch{firstSeed: 1, walks: walks, maxFailures: 5, only: only}.run(realProduct())
	t.Logf("%s\nin %s", seen, time.Since(began).Round(time.Second))
	report(t, failures)
	if only.Whole() && walks >= 5_000 && len(failures) == 0 { // fewer walks do not reach everything
		for _, gap := range seen.gaps() {
			t.Error(gap)
		}
	}
}

// These walks are beyond those of a short run, and reach evictions that are rare: beside a member that starts or returns
// after its pod was read, and of a pod with a failing sidecar whose answer is lost. A blind function needs all answers to be
// lost at once, so further walks lose half of them, and have more drains and more pods that go down.
func TestRareEvictionsKeepTheInvariants(t *testing.T) {
	oftenBlind := realProduct()
	oftenBlind.changeProfile = func(p *profile) {
		if !p.noFaults {
			p.rates[loseMemberAnswer], p.rates[drainNode], p.rates[containerRestart], p.rates[evictPod] = 0.5, 0.1, 0.01, 0.01
		}
	}
	seen, failures := batch{firstSeed: 1, walks: 80, maxFailures: 5}.run(oftenBlind)
	for _, f := range failures {
		t.Errorf("with many lost answers, seed %d violates %s at tick %d: %s", f.seed, f.violation.invariant, f.violation.tick, f.violation.text)
	}
	reached := seen.situations
	for _, seed := range []uint64{4822, 5272, 7014, 9006, 11105, 11299, 11812, 15900, 18936, 19587} {
		r := walk(seed, realProduct(), false)
		if r.violation != nil {
			report(t, []result{r})
		}
		maps.Copy(reached, r.coverage.situations)
	}
	for _, situation := range []string{evictedBesideUnready, unreadyEvictedBlindly, neverStartedEvicted} {
		if reached[situation] == 0 {
			t.Errorf("these seeds no longer reach this, so find others: %s", situation)
		}
	}
}

// report prints each failure, and the timeline of the first one.
func report(t *testing.T, failures []result) {
	t.Helper()
	for i, f := range failures {
		t.Errorf("seed %d violates %s at tick %d: %s\n  to repeat it:  SIM_SEED=%d go test ./test/sim -run TestReplay -v", f.seed, f.violation.invariant, f.violation.tick, f.violation.text, f.seed)
		if i == 0 {
			repeated := walk(f.seed, realProduct(), true)
			t.Logf("%s\n%s", repeated.profile, strings.Join(repeated.timeline.last(80), "\n"))
		}
	}
}

// TestReplay repeats the walk with the seed SIM_SEED, and prints its timeline.
func TestReplay(t *testing.T) {
	text := os.Getenv("SIM_SEED")
	if text == "" {
		t.Skip("set SIM_SEED to replay a walk")
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("SIM_SEED: %v", err)
	}
	r := walk(seed, realProduct(), true)
	t.Logf("%s\n%s\nend: %s", r.profile, strings.Join(r.timeline.lines, "\n"), r.end)
	if r.violation != nil {
		t.Errorf("violates %s at tick %d: %s", r.violation.invariant, r.violation.tick, r.violation.text)
	}
}

// A failure can be repeated only if the same seed always gives the same walk.
func TestTheSameSeedIsTheSameWalk(t *testing.T) {
	for seed := range uint64(40) {
		first, second := walk(seed, realProduct(), true), walk(seed, realProduct(), true)
		if !slices.Equal(first.timeline.lines, second.timeline.lines) {
			t.Fatalf("seed %d: two walks differ", seed)
		}
		silent := walk(seed, realProduct(), false)
		if silent.end != first.end || silent.coverage.ticks != first.coverage.ticks {
			t.Fatalf("seed %d: the walk is different without a timeline", seed)
		}
	}
}

// TestAtScale runs walks until -sim.ticks ticks are simulated.
func TestAtScale(t *testing.T) {
	if *ticks == 0 {
		t.Skip("run with -args -sim.ticks=10000000, or make sim TICKS=10000000")
	}
	total, began := newCoverage(), time.Now()
	next := batch{firstSeed: 1_000_000, walks: 2_000, maxFailures: 5}
	for ; total.ticks < *ticks && !t.Failed(); next.firstSeed += uint64(next.walks) {
		seen, failures := next.run(realProduct())
		total.add(seen)
		report(t, failures)
	}
	rate := float64(total.ticks) / time.Since(began).Seconds()
	t.Logf("%s\n%.0f ticks per second, %.0f times faster than real time", total, rate, rate*tickLength.Seconds())
	for _, gap := range total.gaps() {
		t.Error(gap)
	}
}
