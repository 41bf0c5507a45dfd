package main

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/test/lib/measure"
)

// Targets for the function.
const (
	listenTarget   = 50 * time.Millisecond
	peakTarget     = 64 * measure.MiB // half of its memory limit
	requestsTarget = 140
	binaryTarget   = 30 * measure.MiB
)

// figure is one measured value.
type figure struct {
	what, measured string
	target         string // "" if there is no target
	met            bool   // whether the measured value meets the target
}

// newFigure is a figure without a target.
func newFigure(what, measured string) figure { return figure{what: what, measured: measured} }

// timeBelow is a time that must be shorter than the target. A time of 0 means that nothing
// was measured.
func timeBelow(what string, took, target time.Duration) figure {
	return figure{what, inMillis(took), "< " + inWholeMillis(target), took > 0 && took < target}
}

// sizeBelow is a size in bytes that must be smaller than the target. A size of 0 means that
// nothing was measured.
func sizeBelow(what string, size, target int64) figure {
	return figure{what, inMiB(size), fmt.Sprintf("< %d MiB", target/measure.MiB), size > 0 && size < target}
}

// countUpTo is a count that must not exceed the target. A count of 0 means that nothing was measured.
func countUpTo(what string, count, target int) figure {
	return figure{what, fmt.Sprint(count), fmt.Sprint("at most ", target), count > 0 && count <= target}
}

// countOf is a count that must be equal to the target.
func countOf(what string, measured, target any) figure {
	return figure{what, fmt.Sprint(measured), fmt.Sprint(target), fmt.Sprint(measured) == fmt.Sprint(target)}
}

// percentile returns one of the times, or 0 if there are none.
func percentile(took []time.Duration, p float64) time.Duration {
	if len(took) == 0 {
		return 0
	}
	rank := int(math.Ceil(p * float64(len(took)) / 100))
	return slices.Sorted(slices.Values(took))[max(rank, 1)-1]
}

func inMillis(d time.Duration) string { return fmt.Sprintf("%.1f ms", float64(d.Microseconds())/1000) }

func inWholeMillis(d time.Duration) string { return fmt.Sprintf("%d ms", d.Milliseconds()) }

func inMiB(size int64) string { return fmt.Sprintf("%.1f MiB", float64(size)/measure.MiB) }

func medianAndRange(took []time.Duration) string {
	return fmt.Sprintf("%s (%s to %s)", inMillis(percentile(took, 50)), inMillis(percentile(took, 0)), inMillis(percentile(took, 100)))
}
