package sim

import (
	"runtime"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/etcdroll/etcdroll/test/lib/slice"
)

// batch says which walks to run. They have the seeds firstSeed, firstSeed+1 and so on.
type batch struct {
	firstSeed   uint64
	walks       int
	maxFailures int         // stop after so many walks have violated an invariant
	only        slice.Slice // of the walks
}

// run runs the walks on all processors, and returns the failed ones. The failures do not depend
// on timing, because the seeds are used in order and each started walk runs to its end.
func (b batch) run(p product) (*coverage, []result) {
	var started, failed atomic.Int64
	var mu sync.Mutex
	var group sync.WaitGroup
	total, failures := newCoverage(), []result(nil)
	for range runtime.GOMAXPROCS(0) {
		group.Go(func() {
			own := newCoverage()
			for failed.Load() < int64(b.maxFailures) {
				number := b.only.At(int(started.Add(1) - 1))
				if number >= b.walks {
					break
				}
				r := walk(b.firstSeed+uint64(number), p, false)
				own.add(r.coverage)
				if r.violation != nil {
					failed.Add(1)
					mu.Lock()
					failures = append(failures, r)
					mu.Unlock()
				}
			}
			mu.Lock()
			total.add(own)
			mu.Unlock()
		})
	}
	group.Wait()
	sort.Slice(failures, func(i, j int) bool { return failures[i].seed < failures[j].seed })
	return total, failures[:min(b.maxFailures, len(failures))]
}
