package webhook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// answerSilence is for a request about which the function has said nothing. cause is why, if that is known.
func (v *Reviewer) answerSilence(ctx context.Context, s subject, request events.Eviction, arrived time.Time, cause string) answer {
	silence := v.silences.about(request.PodUID)
	if hasWaitedToItsEnd := ctx.Err() == nil; hasWaitedToItsEnd && !request.DryRun {
		silence = v.silences.extend(request.PodUID, arrived)
	}
	if cause == "" && silence.lastRefusal != "" && !silence.exceedsLimit() {
		cause = "etcdroll's function has not answered in time; its last answer was: " + silence.lastRefusal
	}
	cause = cmp.Or(cause, "etcdroll's function has not answered in time")
	// kubectl etcdroll restart can wait until the function answers again, but a drain has a deadline.
	if request.OnlyReviewed {
		return v.refuse(cause)
	}
	if !silence.exceedsLimit() {
		return v.refuse(cause + ". After two minutes without an answer, a drain goes on with fewer checks; for the cause, run: " +
			"kubectl etcdroll doctor -n " + s.set.Namespace)
	}
	if err := v.permitUnaided(ctx, s, request); err != nil {
		return v.refuse(fmt.Sprintf("%v. The trigger decides alone, because %s", err, cause))
	}
	const warning = "etcdroll's function does not answer, so only the pods were checked, and not the members of etcd"
	return answer{response: allow(warning), result: Unreviewed, why: cause}
}

// permitUnaided notes the pod before it judges it for good, so that the other trigger and the function's next permission
// come either before that reading or after the note. It also judges before the note, which would otherwise hold the one
// pod that can go.
func (v *Reviewer) permitUnaided(ctx context.Context, s subject, request events.Eviction) error {
	if err := v.judgeUnaided(ctx, s, request); err != nil {
		return err
	}
	note := v.Permits.Note
	if request.DryRun {
		note = v.Permits.Check
	}
	if err := note(ctx, s.key(), s.name()); err != nil {
		return errors.New(s.cannotGo(err.Error()))
	}
	return v.judgeUnaided(ctx, s, request)
}

// judgeUnaided reads the StatefulSet and its pods, and returns why the pod may not go.
func (v *Reviewer) judgeUnaided(ctx context.Context, s subject, request events.Eviction) error {
	observed, err := v.API.ReadSet(ctx, s.set)
	if err != nil {
		return errors.New(s.cannotGo(err.Error()))
	}
	observed.Intent = roll.Intent{Kind: roll.Evict, PodUID: request.PodUID, Request: request.Request, Dropped: v.Dropped(s.key())}
	if answer, why := roll.WithoutFunction(observed); answer != roll.Permits {
		return errors.New(why)
	}
	return nil
}
