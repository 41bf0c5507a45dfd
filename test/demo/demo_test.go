package main

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
	"github.com/etcdroll/etcdroll/test/upgrade"
)

// There are 100 writes per second for three seconds, except in the second one. Each bar stands for half a
// second.
func TestBarsShowWhenNobodyCouldWrite(t *testing.T) {
	began := time.Now()
	var writes []writer.Write
	for at := time.Duration(0); at < 3*time.Second; at += 10 * time.Millisecond {
		if at < time.Second || at >= 2*time.Second {
			writes = append(writes, writer.Write{At: began.Add(at)})
		}
	}
	if got := bars(writes, began, 3*time.Second, 100); got != "██  ██" {
		t.Errorf("%q", got)
	}
}

var withEtcdroll = upgrade.Method{Etcdroll: true, Recommended: true}

func TestTheClosingWordsFollowFromTheFigures(t *testing.T) {
	paused := func(m upgrade.Method, seconds float64, took time.Duration) result {
		pause := writer.Pause{Took: time.Duration(seconds * float64(time.Second))}
		return result{m, upgrade.Result{Took: took, Worst: "pod names", Writes: writer.Stats{LongestPause: pause}}}
	}
	for _, c := range []struct {
		native, etcdroll float64
		want             string
	}{
		{21, 0.1, "The tuned native update stopped the client that uses the pod names for 21.0 s. etcdroll's longest pause was 0.1 s."},
		{1, 0.1, "stopped the client that uses the pod names for 1.0 s"},
		{0.2, 0.1, "paused about as long as etcdroll: 0.2 s against 0.1 s."},
		{0.1, 1, "paused for less time than etcdroll: 0.1 s against 1.0 s."},
		{4.1, 4, "Clients noticed both: the tuned native update stopped one for 4.1 s, and etcdroll for 4.0 s."},
		{21, 4, "Clients noticed both"},
		{0, 0, "etcdroll took 0.50 times as long: 25s against 50s."},
	} {
		got := verdict(paused(upgrade.Tuned, c.native, 50*time.Second), paused(withEtcdroll, c.etcdroll, 25*time.Second))
		if !strings.Contains(got, c.want) {
			t.Errorf("%s\nwant %s", got, c.want)
		}
	}
}

func TestThePictureHasARowForEachUpgrade(t *testing.T) {
	began := time.Now()
	report := observer.Report{To: began.Add(time.Minute)}
	paused := result{upgrade.Ordinary, upgrade.Result{Began: began, Report: report,
		Writes: writer.Stats{LongestPause: writer.Pause{Took: 4 * time.Second}, Pauses: []writer.Pause{{From: began.Add(time.Second), Took: 4 * time.Second}}}}}
	picture := demo{}.draw([]result{paused, {withEtcdroll, upgrade.Result{Began: began, Report: report}}}, []result{{upgrade.Tuned, paused.Result}})
	for _, want := range []string{"A bad day", "tuned native update", "ordinary native update", "longest pause: 4.0 s", "etcdroll, cool-down 0 s, recommended template", "longest pause: under 0.1 s"} {
		if !strings.Contains(picture, want) {
			t.Errorf("the picture does not say %q", want)
		}
	}
	if got := strings.Count(picture, `class="pause"`); got != 2 {
		t.Errorf("%d pauses, want 2", got)
	}
}
