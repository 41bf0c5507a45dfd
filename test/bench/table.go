package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// table returns all tables of docs/evidence.md in Markdown.
func table(all runs) string {
	var texts []string
	for _, answer := range answers {
		texts = append(texts, answer.text(all))
	}
	return strings.Join(texts, "\n")
}

// span returns the smallest and the largest value.
func span(format string, values []float64) string {
	low, high := fmt.Sprintf(format, slices.Min(values)), fmt.Sprintf(format, slices.Max(values))
	if low == high {
		return low
	}
	return low + " to " + high
}

func seconds(d time.Duration) float64 { return d.Round(10 * time.Millisecond).Seconds() }
