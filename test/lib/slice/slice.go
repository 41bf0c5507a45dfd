// Package slice chooses the part of a long simulation that make test-sim runs.
//
// A slice has every eleventh of the numbered cases of a test. A case keeps its number, and so its random choices, so it
// is the same in a slice as in the whole run.
package slice

import (
	"os"
	"strconv"
	"testing"
)

// Count is the number of slices. It is odd, because the lists of configurations repeat their policies in twos and fours.
const Count = 11

// Slice is a choice of cases. Its zero value has all of them.
type Slice struct {
	first, gap int // gap cases are left out after each one
}

// Of returns the slice of a seed. Any Count seeds in a row have each case once.
func Of(seed uint64) Slice { return Slice{first: int(seed % Count), gap: Count - 1} }

// Chosen returns the slice of the seed in the variable SIM_SLICE, or all cases if that is empty.
func Chosen(tb testing.TB) Slice {
	tb.Helper()
	text := os.Getenv("SIM_SLICE")
	if text == "" {
		return Slice{}
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		tb.Fatalf("the seed of a slice must be a whole number from 0 up: %v", err)
	}
	tb.Logf("only one case in %d runs, so the counts are no figures for the documents; to repeat it: make test-sim SEED=%d", Count, seed)
	return Of(seed)
}

// Whole says that no case is left out. Only then may a test judge a sum of its cases.
func (s Slice) Whole() bool { return s.gap == 0 }

// Len returns how many of n cases the slice has.
func (s Slice) Len(n int) int { return (n - s.first + s.gap) / (s.gap + 1) }

// At returns the number, among all cases, of the slice's case i. Both count from 0.
func (s Slice) At(i int) int { return s.first + i*(s.gap+1) }
