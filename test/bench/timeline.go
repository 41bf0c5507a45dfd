package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

// shownPause is the shortest pause in a timeline, beyond the time between two writes.
const shownPause = 120 * time.Millisecond

// timeline puts what the clients have noticed between the steps of the rollout, which shows the cause.
func timeline(m upgrade.Result, writesPerSecond int) string {
	var lines []string
	add := func(at time.Time, format string, args ...any) {
		if !at.IsZero() {
			lines = append(lines, fmt.Sprintf("%8.2f s  ", at.Sub(m.Began).Seconds())+fmt.Sprintf(format, args...)+"\n")
		}
	}
	for _, e := range m.Report.Elections {
		add(e.At, "new leader seen")
	}
	for _, r := range m.Report.Replaced {
		add(r.Deleted, "pod %d deleted", r.Index)
		add(r.Created, "pod %d created", r.Index)
		add(r.Ready, "pod %d Ready", r.Index)
	}
	for _, p := range m.Writes.Pauses {
		if p.Took >= shownPause+time.Second/time.Duration(writesPerSecond) {
			add(p.From, "  pause of %.2f s", p.Took.Seconds())
		}
	}
	seen := map[string]time.Time{}
	for _, f := range m.Writes.Failures {
		if text := f.Err.Error(); f.At.Sub(seen[text]).Abs() > time.Second { // a long pause has hundreds
			seen[text] = f.At
			add(f.At, "  failed: %s", text)
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}
