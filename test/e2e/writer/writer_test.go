package writer

import (
	"testing"
	"time"
)

func TestAPauseThatLastsUntilTheEndCounts(t *testing.T) {
	began := time.Now().Add(-time.Minute)
	w := &Writer{last: began.Add(time.Second), stopped: began.Add(8 * time.Second)}
	if got := w.Stats(began).LongestPause.Took; got != 7*time.Second {
		t.Errorf("the longest pause is %s, want 7s", got)
	}
}

func TestOnlyThePartOfAPauseAfterTheBeginningCounts(t *testing.T) {
	began := time.Now()
	w := &Writer{last: began.Add(time.Minute), stopped: began.Add(time.Minute), pauses: []Pause{
		{From: began.Add(-time.Minute), Took: 20 * time.Second}, {From: began.Add(-5 * time.Second), Took: 8 * time.Second}}}
	if got := w.Stats(began); len(got.Pauses) != 1 || got.LongestPause.Took != 3*time.Second {
		t.Errorf("%+v, want one pause of 3s", got.Pauses)
	}
}

func TestOneClientCannotHideThePauseOfAnother(t *testing.T) {
	began := time.Now()
	end := began.Add(time.Minute)
	clients := Clients{{Writer: &Writer{last: end, stopped: end}}, {Writer: &Writer{last: end.Add(-21 * time.Second), stopped: end}}}
	if got := clients.Stats(began).LongestPause.Took; got != 21*time.Second {
		t.Errorf("the longest pause is %s, want 21s", got)
	}
	if clients.Writing(end.Add(-time.Second)) {
		t.Error("the clients count as writing, although one of them does not")
	}
}
