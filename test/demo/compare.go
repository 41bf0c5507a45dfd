package main

import "fmt"

// twins has the measurements of both clusters during the same change.
type twins struct{ native, guarded measurement }

// result is one of them, with its name.
type result struct {
	name string
	measurement
}

func (t twins) results() []result {
	return []result{{"native update", t.native}, {"etcdroll", t.guarded}}
}

// table has no duration, because the demo shortens the waits. The pause is that of the client that fared worst.
func (t twins) table() string {
	const line = "  %-13s%10v%21v%22v%15v%15v\n"
	text := fmt.Sprintf(line, "", "restarts", "unplanned elections", "planned leader moves", "longest pause", "failed writes")
	for _, r := range t.results() {
		text += fmt.Sprintf(line, r.name, r.Restarts, r.Unplanned, r.Planned, r.pauseText(), r.FailedWrites)
	}
	return text
}

// pauseText formats the longest pause, which is 0 if none was longer than writer.MinPause.
func (m measurement) pauseText() string {
	switch {
	case m.LongestPause == 0:
		return "under 0.1 s"
	case m.stillPaused:
		return fmt.Sprintf("%.1f s so far", m.LongestPause.Seconds())
	}
	return fmt.Sprintf("%.1f s", m.LongestPause.Seconds())
}
