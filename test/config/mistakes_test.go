package config

import (
	"flag"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/mistakes"
)

var mistakeSets = flag.Int("mistakes", 0, "run TestMistakes with this many StatefulSets at a time")

// To try single changes, use for example -run 'TestMistakes/(wal-dir-added|label-added)'.
func TestMistakesStopNoMemberAndHarmlessChangesFinish(t *testing.T) {
	base, _ := mistakes.Manifests(t, "any")
	further := slices.Concat(mistakes.OfImages, mistakes.ScriptedHarmful, mistakes.ScriptedHarmless)
	for _, c := range slices.Concat(mistakes.Harmful, mistakes.Incidents, mistakes.Harmless, further) {
		before := base.Spec.Template.DeepCopy()
		if c.Before != nil {
			c.Before(t, before)
		}
		changed := before.DeepCopy()
		if c.Edit(t, changed); reflect.DeepEqual(changed, before) {
			t.Fatalf("%s changes nothing", c.Name)
		}
	}
	if *mistakeSets <= 0 || !shared.OnNodes() {
		t.Skip("run make test-mistakes")
	}
	must(t, product.LoadImages(t.Context(), shared))
	loadImage(t, mistakes.ShellImage, "/bin/sh:/bin/sh", "/bin/sleep", "/bin/chown", "/bin/chmod")
	loadImagesForScripts(t)
	owner := newUser(t)
	lists := []*scoredList{
		{title: "mistakes stopped no member", changes: mistakes.Harmful, try: tryMistake},
		{title: "incidents stopped no member", changes: mistakes.Incidents, try: tryMistake},
		// These come last, because each one leaves its template to the next. A revert would double the rollouts.
		{title: "harmless changes finished", changes: mistakes.Harmless, try: tryHarmless},
	}
	lists = slices.Insert(lists, len(lists)-1, scriptedLists(t)...)
	// Unlike t.Parallel, this keeps the order of the lists.
	free := make(chan *trialSet, *mistakeSets)
	for range *mistakeSets {
		set := &trialSet{user: *owner}
		free <- set
		t.Cleanup(func() { set.remove(t) })
	}
	var all sync.WaitGroup
	for _, list := range lists {
		for _, c := range list.changes {
			set := <-free
			all.Go(func() {
				defer func() { free <- set }()
				t.Run(c.Name, func(t *testing.T) { list.run(t, set, c) })
			})
		}
	}
	all.Wait()
	for _, list := range lists {
		slices.Sort(list.lines)
		t.Logf("%d of %d %s\n%s", list.good, len(list.lines), list.title, strings.Join(list.lines, "\n"))
	}
}

// scoredList is a list of changes with the results so far.
type scoredList struct {
	title   string
	changes []mistakes.Change
	try     func(*trialSet, mistakes.Change) trialState

	mu    sync.Mutex
	good  int
	lines []string
}

func (l *scoredList) run(t *testing.T, set *trialSet, c mistakes.Change) {
	result, began := trialState{text: "no result"}, time.Now()
	defer func() { // also after t.Fatal
		line := fmt.Sprintf("%s (%.0f s, %d stopped): %s", c.Name, time.Since(began).Seconds(), result.stopped, result.text)
		t.Log(line)
		if t.Failed() || c.StaysAfter || c.Before != nil {
			set.remove(t)
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		if t.Failed() {
			line = "FAILED " + line
		} else if !c.CostsOne || result.stopped == 0 {
			l.good++
		}
		l.lines = append(l.lines, line)
	}()
	set.prepare(t, c)
	result = l.try(set, c)
}

func tryMistake(set *trialSet, c mistakes.Change) trialState {
	allowed := 0
	if c.CostsOne {
		allowed = 1
	}
	set.apply(c.Edit)
	result := set.await("a refusal", func(s trialState) bool { return s.isOver() || s.stopped > allowed })
	if result.stopped > allowed || !strings.Contains(result.text, c.Says) {
		set.Errorf("want at most %d stopped members, and a refusal that says %q", allowed, c.Says)
		return result
	}
	set.apply(func(*testing.T, *corev1.PodTemplateSpec) {})
	if reverted := set.await("the end of the revert", func(s trialState) bool { return s.converged }); reverted.stopped > allowed {
		set.Errorf("with the revert, %d members have stopped", reverted.stopped)
	}
	if c.Before == nil { // otherwise clients may need TLS
		set.checkClients()
	}
	return result
}

func tryHarmless(set *trialSet, c mistakes.Change) trialState {
	set.apply(c.Edit)
	result := set.await("the end of the rollout", trialState.isOver)
	if !result.converged || result.stopped != 3 {
		set.Error("want a rollout that replaces all members")
	}
	set.checkClients()
	return result
}
