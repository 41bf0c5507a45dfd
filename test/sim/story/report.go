package story

import (
	"cmp"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
)

// report sums up many stories.
type report struct {
	stories, states      int
	lostQuorum, twinLost int // stories in which each side has lost the quorum
	failures             map[string]failure
}

// failure is one kind of violation.
type failure struct {
	count    int
	shortest string
	length   int
}

func newReport() *report { return &report{failures: map[string]failure{}} }

func (r *report) add(line string, s *story) {
	r.stories++
	r.lostQuorum += pick(s.ours.lostQuorum, 1, 0)
	r.twinLost += pick(s.twin.lostQuorum, 1, 0)
	for _, kind := range s.ours.violations {
		r.addFailure(kind, failure{1, line, s.length})
	}
}

func (r *report) addFailure(kind string, f failure) {
	old, known := r.failures[kind]
	if known && cmp.Or(old.length-f.length, len(old.shortest)-len(f.shortest), cmp.Compare(old.shortest, f.shortest)) < 0 {
		f.shortest, f.length = old.shortest, old.length
	}
	f.count += old.count
	r.failures[kind] = f
}

// inParallel makes n reports on all cores, and returns their sum.
func inParallel(n int, part func(i int) *report) *report {
	sum, next := newReport(), make(chan int)
	var mu sync.Mutex
	var all sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		all.Go(func() {
			for i := range next {
				r := part(i)
				mu.Lock()
				sum.stories, sum.states = sum.stories+r.stories, sum.states+r.states
				sum.lostQuorum, sum.twinLost = sum.lostQuorum+r.lostQuorum, sum.twinLost+r.twinLost
				for kind, f := range r.failures {
					sum.addFailure(kind, f)
				}
				mu.Unlock()
			}
		})
	}
	for i := range n {
		next <- i
	}
	close(next)
	all.Wait()
	return sum
}

func (r *report) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d stories%s; the quorum was lost in %d with etcdroll, and in %d without; %d kinds of failure\n",
		r.stories, pick(r.states > 0, fmt.Sprintf(", %d states", r.states), ""), r.lostQuorum, r.twinLost, len(r.failures))
	for _, kind := range slices.Sorted(maps.Keys(r.failures)) {
		fmt.Fprintf(&b, "%6d x %s\n           STORY='%s'\n", r.failures[kind].count, kind, r.failures[kind].shortest)
	}
	return b.String()
}
