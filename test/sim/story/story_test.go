package story

import (
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/etcdroll/etcdroll/test/lib/slice"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // each decision allocates, and little stays alive
	m.Run()
}

func judge(t *testing.T, r *report) {
	t.Helper()
	t.Log(r)
	if len(r.failures) > 0 {
		t.Error("to see a story, run: STORY='...' go test ./test/sim/story -run TestReplay -v")
	}
}

// inSlice is inParallel for those of the n parts that the slice has.
func inSlice(only slice.Slice, n int, part func(i int) *report) *report {
	return inParallel(only.Len(n), func(i int) *report { return part(only.At(i)) })
}

func TestAllSlicesTogetherTellTheStoriesOfTheWholeRun(t *testing.T) {
	const parts = 3*slice.Count + 1
	var told [parts]atomic.Int32
	for seed := range uint64(slice.Count) {
		inSlice(slice.Of(seed), parts, func(i int) *report {
			told[i].Add(1)
			return newReport()
		})
	}
	for i := range told {
		if n := told[i].Load(); n != 1 {
			t.Errorf("part %d is told %d times", i, n)
		}
	}
}

// enumerateAll follows the plan for each configuration whose text, with its colon, contains STORY_CONFIG.
func enumerateAll(t *testing.T, p plan) {
	t.Helper()
	list := slices.DeleteFunc(configs(), func(c config) bool {
		return !strings.Contains(c.String()+":", os.Getenv("STORY_CONFIG"))
	})
	if testing.Short() && os.Getenv("STORY_CONFIG") == "" {
		random := rand.New(rand.NewPCG(uint64(p.length), 0))
		random.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
		list = list[:6]
	}
	only := slice.Chosen(t)
	t.Logf("%d configurations", only.Len(len(list)))
	judge(t, inSlice(only, len(list), func(i int) *report { return enumerate(list[i], p, uint64(i)) }))
}

func TestEveryPairOfActionsHoldsTheProperties(t *testing.T) {
	enumerateAll(t, plan{pairActions, 2, pick(testing.Short(), 0.02, 1)})
}

func TestEveryThreeActionsHoldTheProperties(t *testing.T) {
	choices := pick(os.Getenv("STORY_ALL") != "", pairActions, coreActions)
	enumerateAll(t, plan{choices, 3, pick(testing.Short(), 0.08, 1)})
}

func TestEveryActionAfterEachTemplateHoldsTheProperties(t *testing.T) {
	list := []config{{parallel: true, rights: repairRights, features: window | webhook}}
	if !testing.Short() {
		for n, f := range []feature{0, window, holdApproval, wave, rehearsal, hookBefore | hookAfter} {
			list = append(list, config{parallel: n%2 == 0, rights: repairRights, features: f | webhook})
			list = append(list, config{parallel: n%2 == 1, onDelete: true, features: f | webhook})
		}
	}
	judge(t, inSlice(slice.Chosen(t), len(list), func(i int) *report { return afterEachTemplate(list[i]) }))
}

// walkAll tells a slice of this many random stories, or of STORY_WALKS.
func walkAll(t *testing.T, only slice.Slice, walks int, walk func(seed uint64, r *report)) *report {
	t.Helper()
	if n, err := strconv.Atoi(os.Getenv("STORY_WALKS")); err == nil {
		walks = n
	}
	sum := inSlice(only, walks, func(seed int) *report {
		r := newReport()
		walk(uint64(seed), r)
		return r
	})
	judge(t, sum)
	return sum
}

func TestLongRandomStoriesHoldTheProperties(t *testing.T) {
	walkAll(t, slice.Chosen(t), pick(testing.Short(), 400, 20000), walk)
}

func TestStoriesThatOnceFailedHoldTheProperties(t *testing.T) {
	text, err := os.ReadFile("testdata/found.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); !strings.Contains(line, ":") || line[0] == '#' {
			continue // this line says how the next story once failed
		}
		s, err := replay(line, nil)
		switch {
		case err != nil:
			t.Errorf("%s: %v", line, err)
		case len(s.ours.violations) > 0:
			t.Errorf("%q in STORY='%s'", s.ours.violations, line)
		}
	}
}

func TestWithoutFaultsBothSidesFinishInEveryConfiguration(t *testing.T) {
	for _, c := range configs() {
		s, err := replay(c.String()+": apply-minor", nil)
		if err != nil {
			t.Fatal(err)
		}
		if !s.twin.healthy() || !s.ours.healthy() || !s.ours.converged() || s.ours.lostQuorum || len(s.ours.violations) > 0 {
			t.Errorf("%s: %s %q; the twin: %s", c, s.ours.describe(), s.ours.violations, s.twin.describe())
		}
	}
}

func TestStoppingASecondMemberViolatesP2(t *testing.T) {
	w := newWorld(config{}, false)
	for i := range 2 {
		if w.stop(i, byDelete); len(w.violations) != i {
			t.Errorf("after %d members have stopped: %q", i+1, w.violations)
		}
	}
}

func TestReplayTellsTheStoryInTheEnvironment(t *testing.T) {
	line := os.Getenv("STORY")
	if line == "" {
		t.Skip("STORY is not set")
	}
	var text transcript
	s, err := replay(line, &text)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s\n%s", line, &text.Builder)
	for _, kind := range s.ours.violations {
		t.Error(kind)
	}
}
