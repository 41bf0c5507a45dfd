package story

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sort"
	"strconv"
	"testing"

	"github.com/etcdroll/etcdroll/test/lib/slice"
)

const (
	promisedStart seconds = 30
	longestLead           = minute // by which the drain comes before the apply
)

// poolConfigs has each policy, with and without the webhook, without rehearsals and with quick and slow ones.
func poolConfigs(start seconds) (list []config) {
	for _, rehearsalTime := range []seconds{20, 5, 0} {
		for n := range 4 {
			list = append(list, config{
				parallel: n%2 == 0, rights: repairRights, punctual: true, startTime: start, rehearsalTime: rehearsalTime,
				features: pick(n < 2, webhook, 0) | pick(rehearsalTime > 0, rehearsal, 0),
			})
		}
	}
	return list
}

// continued returns a copy of the story that has gone on with these words.
func continued(s story, format string, args ...any) story {
	if err := s.tell(fmt.Sprintf(format, args...)); err != nil {
		panic(err) // a mistake in a test
	}
	return s
}

// eachDrain calls visit with stories in which the drain and the apply have just both happened. The drain comes up to
// longestLead before the apply, or at a moment of the rollout. These are each second in which something changes, and
// every tenth one between. The share is that of the stories which are told.
func eachDrain(c config, share float64, seed uint64, visit func(story)) {
	random := rand.New(rand.NewPCG(seed, 0))
	try := func(s story, after string) {
		for first := range s.ours.replicas {
			if random.Float64() < share {
				visit(continued(s, "drain-pool-%d %s", first, after))
			}
		}
	}
	for _, leader := range leaders {
		idle := continued(newStory(c), "%s", leader)
		for _, lead := range []seconds{0, 1, 3, 6, 12, 30, longestLead} {
			try(idle, fmt.Sprintf("+%ds apply-placement", lead))
		}
		applied := continued(idle, "apply-placement")
		for s, age := applied, seconds(0); !s.ours.converged() && age < hour; age++ {
			if age%10 == 0 || s.ours.lastChange == s.ours.now {
				s.words = fmt.Sprintf("%s +%ds", applied.words, age)
				try(s, "")
			}
			s.wait(1)
		}
	}
}

// outlivePool runs a story until its pool is gone, or all members have left it and are Ready.
func outlivePool(s *story) (took seconds) {
	w := &s.ours
	for !w.healthy() && w.step(w.poolEnds) {
	}
	took = pick(w.healthy(), w.now-(w.poolEnds-poolLasts), never)
	s.twin.runUntil(w.poolEnds)
	return took
}

func TestAPoolThatIsDrainedAtAnyMomentCostsNoQuorum(t *testing.T) {
	list := poolConfigs(promisedStart)
	if n, err := strconv.Atoi(os.Getenv("POOL_START")); err == nil {
		list = poolConfigs(seconds(n))
	} else if !testing.Short() {
		list = slices.Concat(list, poolConfigs(5))
	}
	share := pick(testing.Short(), 0.01, 1)
	if n, err := strconv.ParseFloat(os.Getenv("POOL_SHARE"), 64); err == nil {
		share = n
	}
	only, slowest := slice.Chosen(t), make([]seconds, len(list))
	r := inSlice(only, len(list), func(i int) *report {
		r := newReport()
		eachDrain(list[i], share, uint64(i), func(s story) {
			slowest[i] = max(slowest[i], outlivePool(&s))
			if s.ours.lostQuorum && s.ours.lostAt < s.ours.poolEnds {
				s.ours.violate(outlivesPool, nobody, "two members are down before the pool ends")
			} else if s.ours.lostQuorum && !s.twin.lostQuorum {
				s.ours.violate(outlivesPool, nobody, "the quorum is lost with the pool, and the twin keeps it")
			}
			r.add(s.String(), &s)
		})
		return r
	})
	judge(t, r)
	for n := range only.Len(len(list)) {
		i := only.At(n)
		t.Logf("%s: %s", list[i], pick(slowest[i] == never, "a member may not be Ready on the new pool in time",
			fmt.Sprintf("all are Ready on the new pool within %ds", slowest[i])))
	}
	if only.Whole() && r.twinLost == r.stories {
		t.Error("the twin never keeps its quorum, so the stories show nothing")
	}
}

// worstDrains leave the least time: one is long before the apply, and one wastes the first rehearsal. Without the
// webhook, that one can also evict two leaders, and the gates wait for a minute after each election.
var worstDrains = []string{"apply-placement +20s drain-pool-%d", "drain-pool-%d +60s apply-placement"}

// losesQuorum tries the worst drains, whatever the twin does.
func losesQuorum(c config) bool {
	for _, leader := range leaders {
		idle := continued(newStory(c), "%s", leader)
		for _, words := range worstDrains {
			for first := range idle.ours.replicas {
				s := continued(idle, words, first)
				if outlivePool(&s); s.ours.lostQuorum {
					return true
				}
			}
		}
	}
	return false
}

// The log has the figure for README.md.
func TestTheSlowestStartThatOutlivesAPoolIsAboveThePromise(t *testing.T) {
	if testing.Short() {
		t.Skip("it is a measurement")
	}
	spare := sort.Search(int(minute), func(more int) bool {
		return slices.ContainsFunc(poolConfigs(promisedStart+seconds(more)), losesQuorum)
	}) - 1
	if t.Logf("starts may take %ds", promisedStart+seconds(spare)); spare < 0 {
		t.Errorf("starts of %ds are promised", promisedStart)
	}
}

func TestAPoolCostsTheQuorumIfNoTemplateComes(t *testing.T) {
	s := continued(newStory(poolConfigs(promisedStart)[0]), "drain-pool-0 +299s")
	if s.ours.lostQuorum || s.twin.lostQuorum {
		t.Errorf("before the end of the pool: %s; the twin: %s", s.ours.describe(), s.twin.describe())
	}
	if s.wait(1); !s.ours.lostQuorum || !s.twin.lostQuorum {
		t.Errorf("at its end: %s; the twin: %s", s.ours.describe(), s.twin.describe())
	}
}

func TestNoWindowWaveOrLimitLetsAPoolCostTheQuorum(t *testing.T) {
	for _, hold := range []feature{window, wave, limit} {
		for _, c := range poolConfigs(5) {
			c.features |= hold
			if s := continued(newStory(c), "apply-placement +20s drain-pool-0 +400s"); s.ours.lostQuorum || len(s.ours.violations) > 0 {
				t.Errorf("%s %q in STORY='%s'", s.ours.describe(), s.ours.violations, &s)
			}
		}
	}
}

func TestAnEvictedPodDoesNotHoldTheMoveOfALowerOne(t *testing.T) {
	c := config{five: true, rights: repairRights, features: webhook, punctual: true}
	if s := continued(newStory(c), "drain-pool-3 +1s delete-0 +5s apply-placement +400s"); s.ours.lostQuorum {
		t.Errorf("%s in STORY='%s'", s.ours.describe(), &s)
	}
}

// withheld are the templates that reach no pod, whatever a drain does.
var withheld = []struct {
	words    string
	features feature
}{
	{"apply-good apply-placement", approval},
	{"pause apply-good apply-placement", 0},
	{"apply-placement-minor", approval},
	{"pause apply-placement-minor", 0},
	{"apply-placement-minor", window},
	{"jobs-fail apply-placement-minor", hookBefore},
	{"apply-placement-conflicting", 0},
	{"apply-placement-crashing", rehearsal},
	{"apply-placement-unpullable", rehearsal},
}

func TestNoDrainHastensATemplateThatIsHeldBackOrRefused(t *testing.T) {
	random := rand.New(rand.NewPCG(0, 0))
	for _, held := range withheld {
		for _, c := range poolConfigs(promisedStart) {
			c.features |= held.features
			for _, gap := range []seconds{-30, 0, 3, 15, 25, 2 * minute} { // from the apply to the drain
				if testing.Short() && random.IntN(20) > 0 {
					continue
				}
				drain := "drain-pool-" + strconv.Itoa(random.IntN(3))
				s := continued(newStory(c), "%s %s +%ds %s", leaders[random.IntN(3)],
					pick(gap < 0, drain, held.words), max(gap, -gap), pick(gap < 0, held.words, drain))
				w := &s.ours
				until := w.poolEnds - poolLasts + 3*readyTimeout
				hasIt := func(p slot) bool { return p.revision == w.update }
				for !slices.ContainsFunc(w.slots[:], hasIt) && w.step(until) {
				}
				if slices.ContainsFunc(w.slots[:], hasIt) || len(w.violations) > 0 {
					t.Errorf("%s %q in STORY='%s'", w.describe(), w.violations, &s)
				}
			}
		}
	}
}

func TestAHeldTemplateForANewPoolCostsAThirdOfABudgetsLosses(t *testing.T) {
	for hold, features := range map[string]feature{"pause ": 0, "": approval} {
		r := newReport()
		for seed := range uint64(pick(testing.Short(), 12, 200)) {
			random := rand.New(rand.NewPCG(seed, 3))
			c := config{parallel: true, five: random.IntN(4) == 0, punctual: true, startTime: oneOf[seconds](random, 5, 15, 30, 45), features: features}
			pair, first := []string{hold + "apply-placement", fmt.Sprintf("%s-pool-%d", oneOf(random, "drain", "eks-deletion"), random.IntN(3))}, random.IntN(2)
			s := continued(newStory(c.byDefault()), "%s +400s %s +%ds %s +420s", oneOf(random, leaders...), pair[first], random.IntN(60), pair[1-first])
			r.add(s.String(), &s)
		}
		judge(t, r)
		if r.twinLost == 0 || 3*r.lostQuorum > r.twinLost || r.deadlines[heldByAPerson].onlyOursOfThree > 0 {
			t.Errorf("%q: %s", hold, r)
		}
	}
}

func TestAHoldThatBeginsDuringADrainKeepsTheTemplateFromThePodsOnThePool(t *testing.T) {
	random := rand.New(rand.NewPCG(0, 0))
	for _, c := range poolConfigs(promisedStart) {
		c.features |= window
		for age := seconds(0); age < 3*minute; age += 10 {
			if testing.Short() && random.IntN(6) > 0 {
				continue
			}
			s := continued(newStory(c), "await-window apply-placement +25s drain-pool-%d +%ds %s +%ds",
				random.IntN(3), age, pick(random.IntN(2) == 0, "pause", "close-window"), timeToAct)
			before, w := s.ours, &s.ours
			var lacksNode [maxPods]bool
			for w.step(w.poolEnds - 1) {
				for i := range w.replicas {
					lacksNode[i] = lacksNode[i] || w.stranded(i)
				}
			}
			for i := range w.replicas {
				if before.onOldPool(i) && w.slots[i].revision == w.update && !lacksNode[i] {
					t.Errorf("pod %d gets the template in STORY='%s'", i, &s)
				}
			}
		}
	}
}
