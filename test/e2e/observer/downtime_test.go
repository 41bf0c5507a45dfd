package observer

import (
	"testing"
	"time"
)

func TestTheTimeWithAMemberDownCountsEachMomentOnce(t *testing.T) {
	up := func(second float64, index int) Sample { return Sample{At: atSecond(second), Index: index} }
	down := func(second float64, index int) Sample { return Sample{At: atSecond(second), Index: index, Down: true} }
	for name, c := range map[string]struct {
		samples []Sample
		seconds time.Duration
	}{
		"all answer":            {[]Sample{up(11, 0), up(12, 1)}, 0},
		"until its own answer":  {[]Sample{down(11, 0), up(12, 1), down(13, 0), up(15, 0)}, 4},
		"one after the other":   {[]Sample{down(11, 0), up(13, 0), down(20, 1), up(23, 1)}, 5},
		"two at the same time":  {[]Sample{down(11, 0), down(12, 1), up(13, 0), up(14, 1)}, 3},
		"no answer in time":     {[]Sample{{At: atSecond(11), Slow: true}, up(13, 0)}, 2},
		"back before the start": {[]Sample{down(1, 0), up(9, 0)}, 0},
		"down at the start":     {[]Sample{down(1, 0), up(12, 0)}, 2},
		"down at the end":       {[]Sample{down(24, 0)}, 6},
	} {
		if got := timeWithAMemberDown(c.samples, atSecond(10), atSecond(30), Sample.Answered); got != c.seconds*time.Second {
			t.Errorf("%s: %s, want %d s", name, got, c.seconds)
		}
	}
}

func TestAMemberThatStopsIsDownButStillServesItsPeers(t *testing.T) {
	h := newHistory()
	mark := h.mark()
	h.memberDown(2)
	h.observer.samples[len(h.observer.samples)-1].Stopping = true
	h.memberDown(2).memberDown(2).member(2, 1, 5)
	if r := h.report(t, mark); r.MemberDown != 3*time.Second || r.PeerDown != 2*time.Second {
		t.Errorf("%s and %s, want 3s and 2s", r.MemberDown, r.PeerDown)
	}
}

func TestTheReportHasTheTimeWithAMemberDown(t *testing.T) {
	h := newHistory()
	mark := h.mark()
	h.memberDown(2).memberDown(2).member(2, 1, 5)
	if got := h.report(t, mark).MemberDown; got != 2*time.Second {
		t.Errorf("%s, want 2s", got)
	}
}
