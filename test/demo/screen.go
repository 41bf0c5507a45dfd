package main

import (
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
	"github.com/etcdroll/etcdroll/test/upgrade"
)

// screen prints to a terminal, or to a log. Only a terminal can redraw text in the same place.
type screen struct{ redraws bool }

func (s screen) say(format string, args ...any) { fmt.Printf(format+"\n", args...) }

// show prints the text again and again until the returned function is called: on a terminal in the same place,
// and in a log seldom.
func (s screen) show(text func() string) (stop func()) {
	every := 15 * time.Second
	if s.redraws {
		every = 500 * time.Millisecond
	}
	done := make(chan struct{})
	var shown sync.WaitGroup
	shown.Go(func() {
		for tick := time.Tick(every); ; {
			select {
			case <-done:
				s.print(text(), false)
				return
			case <-tick:
				s.print(text(), true)
			}
		}
	})
	return func() { close(done); shown.Wait() }
}

func (s screen) print(text string, again bool) {
	const clearBelow, cursorUp = "\x1b[J", "\x1b[%dA" // so many lines
	switch {
	case !s.redraws:
		fmt.Println(text)
	case again:
		fmt.Printf(clearBelow+"%s"+cursorUp, text, strings.Count(text, "\n"))
	default:
		fmt.Print(clearBelow + text)
	}
}

// lane is the progress of one upgrade.
type lane struct {
	method upgrade.Method
	after  *lane // that must be done first, or nil
	done   chan struct{}

	mu           sync.Mutex
	cluster      *upgrade.Cluster // nil until it runs
	clients      writer.Clients   // nil until the upgrade begins
	began, ended time.Time        // of the measurement
	took         time.Duration    // the upgrade
}

func newLane(m upgrade.Method, after *lane) *lane {
	return &lane{method: m, after: after, done: make(chan struct{})}
}

func (l *lane) created(c *upgrade.Cluster) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cluster = c
}

func (l *lane) begin(clients writer.Clients) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clients, l.began = clients, time.Now()
}

func (l *lane) end(took time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended, l.took = time.Now(), took
}

// live describes all upgrades, in whole lines.
func (d demo) live(lanes []*lane) (text string) {
	for _, l := range lanes {
		text += l.describe(d.writesOfEachClient() * clientsPerCluster)
	}
	return text
}

// describe has the state of each member, and a chart of the writes until now.
func (l *lane) describe(writesPerSecond int) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	name := nameOf(l.method)
	switch {
	case l.cluster == nil:
		return name + ": creating three members\n"
	case l.clients == nil:
		return fmt.Sprintf("%s: waiting to begin; the new cluster has been Ready for %.0f s\n", name, l.cluster.Observer.ReadyFor()[0].Seconds())
	}
	measured := time.Since(l.began)
	state := fmt.Sprintf("upgrading for %.0f s", measured.Seconds())
	if !l.ended.IsZero() {
		measured, state = l.ended.Sub(l.began), fmt.Sprintf("finished in %.0f s", l.took.Seconds())
		if l.took == 0 {
			state = "failed"
		}
	}
	var writes []writer.Write
	for _, c := range l.clients {
		writes = append(writes, c.Writes(l.began)...)
	}
	return fmt.Sprintf("%s: %s, longest pause %s\n  writes   %s\n  members  %s\n", name, state,
		seconds(l.clients.Stats(l.began).LongestPause.Took), bars(writes, l.began, measured, writesPerSecond), members(l.cluster.Observer))
}

func members(watch *observer.Observer) string {
	var states []string
	for i := range upgrade.Members {
		last, answers := watch.Member(i)
		state := last.Version
		switch {
		case !answers:
			state = "down"
		case last.ID == last.Leader:
			state += " leader"
		}
		states = append(states, fmt.Sprintf("pod %d: %-14s", i, state))
	}
	return strings.TrimSpace(strings.Join(states, " "))
}

// bars draws the acknowledged writes over time, with a character for each part of the time. A full bar means
// that every write succeeded.
func bars(writes []writer.Write, began time.Time, took time.Duration, perSecond int) string {
	width := max(500*time.Millisecond, took/65) // a line of 80 columns has room for 65 bars
	counts := make([]int, took/width)
	for _, w := range writes {
		acknowledgedAt := w.At.Add(w.Took).Sub(began)
		if i := int(acknowledgedAt / width); !w.Failed && i < len(counts) {
			counts[i]++
		}
	}
	levels := []rune(" ▁▂▃▄▅▆▇█")
	highest := len(levels) - 1
	expected := float64(perSecond) * width.Seconds()
	var b strings.Builder
	for _, n := range counts {
		level := int(math.Round(float64(n) / expected * float64(highest)))
		b.WriteRune(levels[min(highest, level)])
	}
	return b.String()
}
