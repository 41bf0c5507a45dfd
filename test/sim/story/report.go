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
	lostQuorum, twinLost int                // stories in which each side has lost the quorum
	demanded             int                // stories to whose end P1 has applied
	onlyOurs             map[string]failure // the losses of the quorum that the twin did not have, by their circumstances
	failures             map[string]failure

	// These count stories too.
	blindEvictions   int
	unaidedEvictions int
	deadlines        [len(groupNames)]deadlines
}

// group is a kind of story whose losses at a deadline are counted apart.
type group uint8

const (
	installedByDefault group = iota
	heldByAPerson
	installedOtherwise
)

var groupNames = [...]string{
	installedByDefault: "the default installation",
	heldByAPerson:      "the same, but a pause or an approval holds the template",
	installedOtherwise: "other installations",
}

func (w *world) group() group {
	switch {
	case w.config != w.config.byDefault():
		return installedOtherwise
	case w.newest > 1 && (w.paused || w.has(approval)):
		return heldByAPerson
	}
	return installedByDefault
}

// deadlines counts the stories of a group, and those in which the first loss of the quorum was a drainer's kill.
type deadlines struct {
	stories, ours, twin int
	onlyOurs            int // the twin never lost its quorum
	onlyOursOfThree     int // the same, with three members
}

func (d *deadlines) add(more deadlines) {
	d.stories, d.ours, d.twin = d.stories+more.stories, d.ours+more.ours, d.twin+more.twin
	d.onlyOurs, d.onlyOursOfThree = d.onlyOurs+more.onlyOurs, d.onlyOursOfThree+more.onlyOursOfThree
}

// failure is one kind of violation.
type failure struct {
	count    int
	shortest string
	length   int
}

func newReport() *report {
	return &report{failures: map[string]failure{}, onlyOurs: map[string]failure{}}
}

func (r *report) add(line string, s *story) {
	r.stories++
	r.lostQuorum += pick(s.ours.lostQuorum, 1, 0)
	r.twinLost += pick(s.twin.lostQuorum, 1, 0)
	r.demanded += pick(s.demanded, 1, 0)
	r.blindEvictions += min(s.ours.blindEvictions, 1)
	r.unaidedEvictions += min(s.ours.unaidedEvictions, 1)
	onlyOurs := pick(s.ours.lostAtDeadline && !s.twin.lostQuorum, 1, 0)
	r.deadlines[s.ours.group()].add(deadlines{
		stories: 1, ours: pick(s.ours.lostAtDeadline, 1, 0), twin: pick(s.twin.lostAtDeadline, 1, 0),
		onlyOurs: onlyOurs, onlyOursOfThree: pick(s.ours.five, 0, onlyOurs),
	})
	if s.ours.lostQuorum && !s.twin.lostQuorum {
		addFailure(r.onlyOurs, s.ours.lostBeside, failure{1, line, s.length})
	}
	for _, kind := range s.ours.violations {
		addFailure(r.failures, kind, failure{1, line, s.length})
	}
}

func addFailure(failures map[string]failure, kind string, f failure) {
	old, known := failures[kind]
	if known && cmp.Or(old.length-f.length, len(old.shortest)-len(f.shortest), cmp.Compare(old.shortest, f.shortest)) < 0 {
		f.shortest, f.length = old.shortest, old.length
	}
	f.count += old.count
	failures[kind] = f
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
					addFailure(sum.failures, kind, f)
				}
				for kind, f := range r.onlyOurs {
					addFailure(sum.onlyOurs, kind, f)
				}
				sum.demanded += r.demanded
				sum.blindEvictions += r.blindEvictions
				sum.unaidedEvictions += r.unaidedEvictions
				for g, d := range r.deadlines {
					sum.deadlines[g].add(d)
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
	list := func(failures map[string]failure) {
		for _, kind := range slices.Sorted(maps.Keys(failures)) {
			fmt.Fprintf(&b, "%6d x %s\n           STORY='%s'\n", failures[kind].count, kind, failures[kind].shortest)
		}
	}
	if r.states > 0 { // most of these stories end early, so further counts would say little
		fmt.Fprintf(&b, "%d stories, %d states\n", r.stories, r.states)
	} else {
		onlyOurs := 0
		for _, f := range r.onlyOurs {
			onlyOurs += f.count
		}
		fmt.Fprintf(&b, "%d stories; P1 applied to %d; the quorum was lost in %d with etcdroll, in %d without, and in %d only with it\n",
			r.stories, r.demanded, r.lostQuorum, r.twinLost, onlyOurs)
		fmt.Fprintf(&b, "%d stories had a blind eviction, and %d one without the function; at a drainer's deadline, the quorum was lost:\n",
			r.blindEvictions, r.unaidedEvictions)
		for g, d := range r.deadlines {
			fmt.Fprintf(&b, "  %s (%d stories): in %d with etcdroll, in %d without, in %d only with it, of which %d have three members\n",
				groupNames[g], d.stories, d.ours, d.twin, d.onlyOurs, d.onlyOursOfThree)
		}
		list(r.onlyOurs)
	}
	fmt.Fprintf(&b, "%d kinds of failure\n", len(r.failures))
	list(r.failures)
	return b.String()
}
