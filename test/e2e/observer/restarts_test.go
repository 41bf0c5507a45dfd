package observer

import (
	"slices"
	"testing"
	"time"
)

func TestARestartIsSplitIntoItsPartsOnceTheMemberIsBack(t *testing.T) {
	h := newHistory()
	mark := h.mark()
	after := func(seconds int) *history { h.tick += seconds - 1; return h }
	h.terminate(2).member(2, 1, 5).memberDown(2)
	h.observer.samples[len(h.observer.samples)-1].Stopping = true
	after(7).memberDown(2)
	after(2).pod(PodState{Index: 2, UID: "old2", IP: "10.0.0.1", Terminating: true, Deleted: true})
	after(1).recreated(2)
	after(3).pod(PodState{Index: 2, UID: "new2", IP: "10.0.0.2"})
	after(1).member(1, 1, 5)
	if got := h.report(t, mark).Restarts; len(got) != 0 {
		t.Errorf("%+v, although only another member has answered", got)
	}
	after(3).member(2, 1, 5)
	const s = time.Second
	want := Restart{Stop: 7 * s, Removal: 2 * s, Creation: 1 * s, Start: 3 * s, Join: 4 * s}
	if got := h.report(t, mark).Restarts; !slices.Equal(got, []Restart{want}) || got[0].Down() != 17*s {
		t.Errorf("%+v, want %+v", got, want)
	}
}
