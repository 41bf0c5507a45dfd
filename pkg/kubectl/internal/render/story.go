package render

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// This file has the words for what the record says about a rollout. pulumi/src/story.ts has the same ones, and its test
// compares them on the transcripts of pkg/kubectl.

// Happening is one line in the story of a rollout.
type Happening struct {
	At   time.Time
	Text string
	// Stop is set if the line is about the beginning of one. Its message may be outdated, so it is not in Text.
	Stop *rollout.Stop

	// id stays the same while later states of the rollout word the line differently.
	id string
}

// Story is one rollout.
type Story struct {
	rollout.Summary
	set snapshot.Set
	// restarts is how many pods the rollout replaces in all; 0 if that is unknown.
	restarts int
	// watches is the cool-down of a running rollout; 0 if it is unknown.
	watches time.Duration
}

// StoryOf is the story of a rollout in the history, or of the running one.
func StoryOf(r rollout.Summary, o roll.Observed) Story {
	s := Story{Summary: r, set: o.Set}
	switch {
	case r.Superseded:
	case !r.Ended.IsZero():
		s.restarts = len(r.Pods)
	default:
		for i := range o.Set.PodCount() {
			if _, hasBegun := r.Pods[i]; hasBegun || o.Record.Revisions[i] != r.Target {
				s.restarts++
			}
		}
	}
	return s
}

// Happenings are in the order of their times. Among equal times, the order of the lists counts.
func (s Story) Happenings() []Happening {
	stops, continuations := s.stops()
	all := slices.Concat(continuations, s.jobs(), s.elections(), s.pods(), stops)
	all = slices.DeleteFunc(all, func(h Happening) bool { return h.At.IsZero() })
	slices.SortStableFunc(all, func(a, b Happening) int { return a.At.Compare(b.At) })
	return all
}

func happened(at time.Time, text string) Happening {
	return Happening{At: at, Text: text, id: fmt.Sprint(text, " ", at.Unix())}
}

func (s Story) jobs() []Happening {
	return []Happening{happened(s.Jobs.FirstPassed, "rehearsal passed"), hookPassed(s.Jobs.Before, "hooks.before passed", s.Jobs.BeforeJob)}
}

// hookPassed names the Job, by which a person finds what the hook has saved.
func hookPassed(at time.Time, text, job string) Happening {
	h := happened(at, text)
	if job != "" {
		h.Text += " (Job " + safetext.OneLine(job, 63) + ")"
	}
	return h
}

func (s Story) elections() (list []Happening) {
	for _, e := range s.Elections {
		text := "unplanned election"
		switch {
		case e.Planned && min(e.From, e.To) >= 0:
			text = "leadership moved from " + s.set.PodName(e.From) + " to " + s.set.PodName(e.To)
		case e.Planned:
			text = "leadership moved"
		case e.To >= 0:
			text += "; " + s.set.PodName(e.To) + " leads"
		}
		list = append(list, happened(s.timeOf(e), text))
	}
	return list
}

// timeOf keeps a move before the restart for which it was made. The function takes the whole seconds of a time from the
// API server, and adds how long its own request has run. So within one second, a later step can have the earlier time.
func (s Story) timeOf(e rollout.Election) time.Time {
	if restart := s.Pods[e.From].Began; e.Planned && restart.Unix() == e.At.Unix() {
		return restart
	}
	return e.At
}

func (s Story) pods() (list []Happening) {
	order := slices.Sorted(maps.Keys(s.Pods))
	slices.SortStableFunc(order, func(a, b int) int { return s.Pods[a].Began.Compare(s.Pods[b].Began) })
	for n, i := range order {
		name, times := s.set.PodName(i), s.Pods[i]
		restart, ready := happened(times.Began, "restarting "+name), happened(times.Began, name+" is Ready")
		if n < s.restarts {
			restart.Text += fmt.Sprintf(" (%d of %d)", n+1, s.restarts)
		}
		if s.Attempts[i] > 1 {
			restart.Text += fmt.Sprintf(", attempt %d", s.Attempts[i])
		}
		if ready.At = times.Ready; s.watches > 0 && times.Finished.IsZero() && n+1 != s.restarts { // the last one seldom waits
			ready.Text += "; watching it for " + terminal.ShortDuration(s.watches.Seconds())
		}
		list = append(list, restart, ready, hookPassed(times.AfterEach, "hooks.afterEach passed for "+name, times.AfterEachJob))
	}
	for _, u := range s.Unguarded {
		list = append(list, happened(u.At, s.set.PodName(u.Index)+" was restarted without the checks of etcdroll (unguarded)"))
	}
	for _, m := range s.Replaced {
		list = append(list, happened(m.At, "the member of "+s.set.PodName(m.Index)+" was replaced"))
	}
	return list
}

func (s Story) stops() (stops, continuations []Happening) {
	for i, stop := range s.Stops {
		h := happened(stop.From, stopWords(stop.Phase, stop.Reason))
		h.Stop = &stop
		stops = append(stops, h)
		if stopsAgain := i+1 < len(s.Stops) && !s.Stops[i+1].From.After(stop.Until); stopsAgain {
			continue
		}
		if end := happened(stop.Until, "the rollout continues"); stop.Until.Equal(stop.From) {
			stops = append(stops, end)
		} else {
			continuations = append(continuations, end)
		}
	}
	return stops, continuations
}

var waitWords = map[rollout.Reason]string{
	rollout.ReasonPaused:           "paused",
	rollout.ReasonNotApproved:      "waiting for approval",
	rollout.ReasonWaitingForWindow: "waiting for a window",
	rollout.ReasonLastMemberHeld:   "holding the last member",
}

// stopWords names the reason of a fault, under which explain and the runbooks list it.
func stopWords(phase rollout.Phase, reason rollout.Reason) string {
	switch phase {
	case rollout.PhaseHalted:
		return "halted (" + string(reason) + ")"
	case rollout.PhaseBlocked:
		return "blocked (" + string(reason) + ")"
	}
	return cmp.Or(waitWords[reason], "waiting for its turn")
}

// Result is such as "converged in 2m20s: 1 leader move, no unplanned election".
func (s Story) Result() string {
	return "converged in " + terminal.ShortDuration(max(0, s.Ended.Sub(s.Started).Seconds())) + ": " + s.LeaderChanges()
}

// LeaderChanges counts what clients may have noticed.
func (s Story) LeaderChanges() string {
	return safetext.Counted(s.LeaderMoves, "leader move") + ", " + safetext.Counted(s.UnplannedElections, "unplanned election")
}
