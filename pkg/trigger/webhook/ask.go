package webhook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

const (
	// askEvery is the pause between two events about the same request.
	askEvery = time.Second
	// cachePoll is the pause between two looks into the cache.
	cachePoll = 50 * time.Millisecond
	// eventTimeout is how long the trigger waits for the response to one event, even if the request has ended.
	eventTimeout = 15 * time.Second
)

// word is what the function has said about a request.
type word struct {
	says saying
	why  string
}

type saying uint8

const (
	nothing   saying = iota // no response, an error, or a permission that is not stored
	postpones               // for something that is under way
	refuses                 // for a fault
	permits
	cannotReply // to a dry run, because a broker is in between
)

func (w word) isFinal() bool { return w.says != nothing && w.says != postpones }

func refusal(why string, isTemporary bool) word {
	if isTemporary {
		return word{postpones, why}
	}
	return word{refuses, why}
}

// errPodLeaves ends the wait for a permission that is not needed any more.
var errPodLeaves = errors.New("the pod has begun to terminate")

// askWhilePodStays asks the function until it has a final word, or until ctx ends. It also stops as soon as the pod
// leaves: a tool that is refused asks again only after a pause, and by then the name may be that of the successor.
func (v *Reviewer) askWhilePodStays(ctx context.Context, t *turn, s subject, observed roll.Observed, request events.Eviction) (heard word) {
	ctx, stop := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stop(nil)
	watching.Go(func() {
		if v.leaves(ctx, s, request.PodUID) {
			stop(errPodLeaves)
		}
	})
	for ; t != nil; t = t.awaitTurn(ctx) {
		// A refusal stays the answer of its request, even if the response to a later event is lost.
		if w := v.ask(ctx, t, s, observed, request); w.says != nothing || heard.says == nothing && w.why != "" {
			heard = w
		}
		if heard.isFinal() || ctx.Err() != nil {
			break
		}
	}
	if !heard.isFinal() && errors.Is(context.Cause(ctx), errPodLeaves) {
		return word{postpones, s.name() + " has changed during its review"}
	}
	return heard
}

// ask sends one event. It returns with a final word, or when the next event is due.
//
// The event outlives its request. Otherwise a function that needs longer than a request would never finish a check, and
// its refusals would count as silence.
func (v *Reviewer) ask(ctx context.Context, t *turn, s subject, observed roll.Observed, request events.Eviction) word {
	responded := make(chan word, 1)
	go func() {
		defer t.end()
		defer v.survivePanic(func() { responded <- word{nothing, s.cannotGo(hasPanicked)} })
		sending, cancel := context.WithTimeout(context.WithoutCancel(ctx), eventTimeout)
		defer cancel()
		defer time.AfterFunc(quickCheck, func() {
			if t.yield() {
				cancel()
			}
		}).Stop()
		w := v.send(sending, s, observed, request)
		v.note(request, w)
		responded <- w
		// A broker accepts any number of events at once, so only this pause keeps them from piling up behind it.
		if w.says == nothing && v.getsNoResponse.Load() {
			sleep(ctx, askEvery)
		}
	}()
	var heard word
	select {
	case heard = <-responded:
	case <-ctx.Done():
		return word{}
	}
	if heard.says == postpones {
		sleep(ctx, askEvery)
	}
	if heard.says != nothing {
		return heard
	}
	for due := time.Now().Add(askEvery); time.Now().Before(due); {
		if w := v.storedWord(s, request); w.says != nothing {
			heard = w
		}
		if heard.isFinal() || !sleep(ctx, cachePoll) {
			break
		}
	}
	v.note(request, heard)
	return heard
}

// note remembers that the function has spoken. A dry run leaves no trace.
func (v *Reviewer) note(request events.Eviction, w word) {
	if w.says != nothing && !request.DryRun {
		v.queue.noteAnswer()
		v.silences.end(request.PodUID, w.why)
	}
}

// storedWord finds the function's permission in the cache. Behind a broker, its refusal comes the same way.
func (v *Reviewer) storedWord(s subject, request events.Eviction) word {
	set, current, found := v.Store.Observe(s.key(), time.Now())
	if !found {
		return word{}
	}
	if e := current.Record.Eviction; e != nil && e.PodUID == request.PodUID && e.AllowedRequest == request.Request {
		return word{says: permits}
	}
	if r := stored.RefusalOf(request.Request, set.Annotations); r != nil {
		return refusal(r.Why, r.Temporary)
	}
	return word{}
}

// send returns what the response says. A real request gets its permission only from the cache.
func (v *Reviewer) send(ctx context.Context, s subject, observed roll.Observed, request events.Eviction) word {
	begin := time.Now()
	request.NoResponse = v.getsNoResponse.Load()
	if !request.DryRun {
		request.WaitedSeconds = int(begin.Sub(v.waits.asked(request.PodUID, begin)).Seconds())
	}
	e := events.NewDiverged(events.Target{Namespace: s.set.Namespace, Name: s.set.Name}, events.Diverged{
		UID: s.set.UID, Generation: s.set.Generation, TargetRevision: s.set.UpdateRevision,
		Reason: "a pod is to be evicted", Seq: observed.Record.Seq, Eviction: &request, Dropped: v.Dropped(s.key()),
	}, begin)
	wantReply := !request.DryRun // see answerDryRun in package fn
	response, err := v.Sink.Send(ctx, e, wantReply)
	if errors.Is(err, context.Canceled) { // its turn has gone to another StatefulSet
		return word{}
	}
	result := events.ResultOf(response, err)
	v.Metrics.Sent(e.Type(), result, time.Since(begin))
	switch {
	case err != nil:
		return word{nothing, fmt.Sprintf("etcdroll's function does not answer: %v", err)}
	case result != events.ResultAccepted:
		return word{nothing, fmt.Sprintf("etcdroll's function answers with status %d: %s", response.Status, response.Text)}
	case request.DryRun && response.Reply == nil:
		return word{cannotReply, "this dry run was not judged, because the function cannot answer it through a broker"}
	}
	hasStepped := response.Reply != nil && response.Reply.Type() == events.TypeStepped
	if request.DryRun && hasStepped {
		return word{says: permits}
	}
	if v.getsNoResponse.Store(response.Reply == nil); hasStepped {
		v.queue.noteStep(s.key())
	}
	var blocked events.Blocked
	if response.Reply == nil || response.Reply.Type() != events.TypeBlocked || response.Reply.DataAs(&blocked) != nil {
		return word{}
	}
	return refusal(cmp.Or(blocked.Message, s.cannotGo(blocked.Reason)), blocked.Temporary)
}

// sleep returns false if ctx has ended first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
