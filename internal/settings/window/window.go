// Package window says when a restart may begin.
package window

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // the images have no files with time zones
)

// Window is a span of the wall clock. So it keeps its hours when daylight saving time begins or ends, and is an hour
// shorter or longer on that day.
type Window struct {
	Days     []time.Weekday // on which it opens; empty for every day
	From, To time.Duration  // since midnight; if To is not after From, it is on the next day
	Zone     *time.Location
}

// List is open if one of its windows is. An empty list is always open.
type List []Window

func (w Window) opensOn(day time.Weekday) bool {
	return len(w.Days) == 0 || slices.Contains(w.Days, day)
}

func (w Window) contains(t time.Time) bool {
	local := t.In(w.Zone)
	clock := time.Duration(local.Hour())*time.Hour + time.Duration(local.Minute())*time.Minute
	today, yesterday := local.Weekday(), (local.Weekday()+6)%7
	if w.From < w.To {
		return w.opensOn(today) && clock >= w.From && clock < w.To
	}
	return w.opensOn(today) && clock >= w.From || w.opensOn(yesterday) && clock < w.To
}

func (l List) isOpen(t time.Time) bool {
	return len(l) == 0 || slices.ContainsFunc(l, func(w Window) bool { return w.contains(t) })
}

// NextOpening returns when a window opens, in its time zone. It is the zero time if one is open now.
func (l List) NextOpening(now time.Time) time.Time {
	if l.isOpen(now) {
		return time.Time{}
	}
	// Trying each minute needs no rule for hours that the clock skips or repeats. It ends within two weeks, because a
	// window is never empty, and a clock does not skip it in two weeks in a row.
	for t := now.Truncate(time.Minute); ; {
		t = t.Add(time.Minute)
		if i := slices.IndexFunc(l, func(w Window) bool { return w.contains(t) }); i >= 0 {
			return t.In(l[i].Zone)
		}
	}
}

// NextEnd returns when the list closes after its next opening. A window that is open now does not count, because it may
// close before a rollout has finished. The result is the zero time if the list never closes.
func (l List) NextEnd(now time.Time) time.Time {
	closed := l.nextClosed(now)
	if closed.IsZero() {
		return closed
	}
	return l.nextClosed(l.NextOpening(closed))
}

// nextClosed gives up after two weeks, for the same reason for which NextOpening ends by then.
func (l List) nextClosed(from time.Time) time.Time {
	const twoWeeks = 14 * 24 * time.Hour
	for t := from.Truncate(time.Minute); len(l) > 0 && t.Sub(from) < twoWeeks; t = t.Add(time.Minute) {
		if !l.isOpen(t) {
			return t
		}
	}
	return time.Time{}
}

// String returns a text such as "Sat,Sun 22:00-04:00 Europe/Berlin".
func (l List) String() string {
	var all []string
	for _, w := range l {
		var days []string
		for _, day := range w.Days {
			days = append(days, day.String()[:3])
		}
		all = append(all, fmt.Sprintf("%s %s-%s %s", cmp.Or(strings.Join(days, ","), "daily"), clockText(w.From), clockText(w.To), w.Zone))
	}
	return strings.Join(all, "; ")
}

func clockText(d time.Duration) string {
	return fmt.Sprintf("%02d:%02d", int(d.Hours()), int(d.Minutes())%60)
}
