package past

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/render"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// incidents are the problems of pods and the evictions that have not been told yet, the oldest first.
type incidents []render.Happening

func (h History) incidents() (all incidents) {
	set := h.observed.Set
	for _, p := range h.Problems {
		all = append(all, render.Happening{At: p.From, Text: terminal.OneLine(problemText(set.PodName(p.Index), p))})
	}
	for _, e := range h.Evictions {
		all = append(all, render.Happening{At: e.At, Text: terminal.OneLine(evictionText(set.PodName(e.Index), e))})
	}
	slices.SortStableFunc(all, byTime)
	return all
}

func byTime(a, b render.Happening) int { return a.At.Compare(b.At) }

// takeBefore takes all if the time is zero, as is the end of a rollout that still runs.
func (list *incidents) takeBefore(end time.Time) (taken []render.Happening) {
	for len(*list) > 0 && (end.IsZero() || (*list)[0].At.Before(end)) {
		taken, *list = append(taken, (*list)[0]), (*list)[1:]
	}
	return taken
}

func problemText(pod string, p rollout.PodProblem) string {
	if p.Lasts() {
		return pod + " was not Ready, and etcdroll has not seen it recover: " + p.Cause()
	}
	return pod + " was not Ready for " + elapsed(p.From, p.Until) + ": " + p.Cause()
}

func evictionText(pod string, e rollout.AllowedEviction) string {
	text := "drain: "
	if e.Restart {
		text = "restart: "
	}
	text += "etcdroll allowed the eviction of " + pod
	if e.Node != "" {
		text += " from node " + e.Node
	}
	if e.WaitedSeconds > 0 {
		text += " after a wait of " + terminal.ShortDuration(float64(e.WaitedSeconds))
	} else {
		text += " at once"
	}
	if e.Blind {
		text += ", although it could not check the members"
	}
	return text
}
