package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
)

const (
	width, left, right = 900, 24, 24
	titleHeight        = 36
	rowHeight          = 58
	// shortestDrawn is the shortest pause that can be seen in the picture.
	shortestDrawn = 200 * time.Millisecond
)

// picture is an SVG image for light and dark pages.
type picture struct {
	strings.Builder
	length time.Duration // of the time axis
}

// draw draws the picture for the README. Each upgrade is a bar, which is red while
// a client could not write.
func draw(goodDay, badDay twins) string {
	good, bad := goodDay.results(), badDay.results()
	p := &picture{}
	for _, r := range slices.Concat(good, bad) {
		p.length = max(p.length, r.measuredFor())
	}
	height := 2*titleHeight + (len(good)+len(bad))*rowHeight + 44
	p.add(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="ui-sans-serif, system-ui, sans-serif" font-size="13">`, width, height)
	p.add(`<style>text{fill:#57606a}.title{font-size:15px;font-weight:600}.strong{font-weight:600}.writes{fill:#2da44e}.pause{fill:#cf222e}
@media (prefers-color-scheme: dark){text{fill:#9aa4af}}</style>`)
	p.day(0, "A node upgrade", good)
	p.day(titleHeight+len(good)*rowHeight, "A quota below the size of the database: the pause lasts until a person ends it", bad)
	step := 5 * time.Second
	for p.length/step > 12 {
		step *= 2
	}
	for at := time.Duration(0); at <= p.length; at += step {
		p.text(p.x(at), float64(height-32), "", "middle", fmt.Sprintf("%.0f s", at.Seconds()))
	}
	p.text(left, float64(height-8), "", "start", legend())
	p.add("</svg>")
	return p.String()
}

// day draws a title and its bars, from the top down.
func (p *picture) day(top int, title string, results []result) {
	p.text(left, float64(top+22), "title", "start", title)
	for i, r := range results {
		y := float64(top + titleHeight + i*rowHeight)
		p.text(left, y+12, "", "start", r.name)
		p.text(width-right, y+12, "strong", "end", fmt.Sprintf("unplanned elections: %d, longest pause: %s", r.Unplanned, r.pauseText()))
		p.bar("writes", 0, r.measuredFor(), y+18)
		for _, pause := range r.Pauses {
			p.bar("pause", pause.From.Sub(r.From), pause.Took, y+18)
		}
	}
}

func legend() string {
	setup := fmt.Sprintf("three clients, each with %d writes per second", writesOfEachClient)
	if cache := dnscache.Current(); cache > 0 {
		setup += fmt.Sprintf(", %.0f s DNS cache", cache.Seconds())
	}
	return "Red: a client cannot write (" + setup + ")"
}

// measuredFor is the same for both twins: until the later one has finished.
func (r result) measuredFor() time.Duration { return r.To.Sub(r.From) }

func (p *picture) add(format string, args ...any) { fmt.Fprintf(p, format+"\n", args...) }

func (p *picture) text(x, y float64, class, anchor, text string) {
	p.add(`<text class="%s" x="%.1f" y="%.1f" text-anchor="%s">%s</text>`, class, x, y, anchor, text)
}

func (p *picture) bar(class string, from, took time.Duration, y float64) {
	p.add(`<rect class="%s" x="%.1f" y="%.1f" width="%.1f" height="22"/>`, class, p.x(from), y, max(1, p.x(from+took)-p.x(from)))
}

func (p *picture) x(since time.Duration) float64 {
	return left + (width-left-right)*min(1, max(0, float64(since)/float64(p.length)))
}
