package round

import (
	"context"
	"fmt"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/chaos/fault"
	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// resumeInterval is how long a person waits before running resume again, because its event can be lost.
const resumeInterval = 10 * time.Second

// schedule is what the person who opens the window and approves the last member remembers.
type schedule struct {
	lastResume time.Time
	held       string // the revision whose last member waits for the approval
	heldSince  time.Time
}

// followSchedule closes and opens the window, and approves the last member. It ends a wait only when etcdroll reports
// it, so a rollout that ignores the setting runs into the judge. A write that fails is repeated at the next call.
func (r *Round) followSchedule(ctx context.Context, set observer.SetState) {
	reason := rollout.Reason(set.Annotations[keys.AnnotationReason])
	if r.Features.ClosedFor > 0 {
		r.moveWindow(ctx, reason == rollout.ReasonWaitingForWindow)
	}
	if r.Features.ApproveAfter > 0 && reason == rollout.ReasonLastMemberHeld {
		r.approve(ctx, set.UpdateRevision)
	}
}

func (r *Round) moveWindow(ctx context.Context, waits bool) {
	w, closes := &r.record.Window, r.Features.Closes()
	switch {
	case w.Closed.IsZero() && closes.Nth == 0:
		w.Closed = r.record.Started
	case w.Closed.IsZero():
		if r.countAnchor(closes.Anchor) >= closes.Nth && r.SetWindow(ctx, false) == nil {
			w.Closed = time.Now()
		}
	case !waits || time.Since(w.Closed) < r.Features.ClosedFor || time.Since(r.schedule.lastResume) < resumeInterval:
	default:
		if w.Opened.IsZero() {
			w.Opened = time.Now() // before the write, which can succeed in spite of an error
		}
		resume := map[string]any{keys.AnnotationResume: fmt.Sprint("settings-", time.Now().UnixMilli())} // as the plugin does
		if r.SetWindow(ctx, true) == nil && fault.Annotate(ctx, r.Testbed, resume) == nil {
			r.schedule.lastResume = time.Now()
		}
	}
}

func (r *Round) approve(ctx context.Context, revision string) {
	if r.schedule.held != revision {
		r.schedule.held, r.schedule.heldSince = revision, time.Now()
	}
	if time.Since(r.schedule.heldSince) < r.Features.ApproveAfter {
		return
	}
	r.record.Approvals = append(r.record.Approvals, judge.Approval{At: time.Now(), Revision: revision})
	if fault.Annotate(ctx, r.Testbed, map[string]any{keys.AnnotationLastMemberApproved: revision}) == nil {
		r.schedule.heldSince = time.Now()
	}
}
