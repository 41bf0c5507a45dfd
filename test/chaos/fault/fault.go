// Package fault injects the faults of a plan, and undoes them.
package fault

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/chaos/testbed"
)

// injection is a fault that has begun.
type injection struct {
	*testbed.Testbed
	judge.Incident
}

// undo ends a fault. It returns errNoEffect if the fault had no effect.
type undo func(context.Context) error

var errNoEffect = errors.New("it had no effect")

func nothing(context.Context) error { return nil }

// undoTimeout is for undoing one fault.
const undoTimeout = 2 * time.Minute

// Inject injects a fault, waits for its duration, and undoes it. If the context pending
// ends first, the fault ends early, because the rollout is over. The result is nil if the
// fault had no effect.
func Inject(ctx, pending context.Context, f plan.Fault, s *testbed.Testbed) *judge.Incident {
	began := time.Now()
	i := &injection{s, judge.Incident{Fault: f, Member: judge.None, From: began}}
	end, err := i.begin(ctx)
	if err != nil {
		return nil
	}
	select {
	case <-pending.Done():
	case <-time.After(time.Until(began.Add(f.Duration))):
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTimeout)
	defer cancel()
	err = end(ctx)
	i.To = time.Now()
	if errors.Is(err, errNoEffect) {
		return nil
	}
	if err != nil {
		i.Note = fmt.Sprintf("not undone: %.200s", err)
	}
	return &i.Incident
}

// begin starts the fault. After an error, there is no fault.
func (i *injection) begin(ctx context.Context) (undo, error) {
	switch i.Fault.Kind {
	case plan.KillFunction:
		i.Function.Kill() // it is restarted at once
		return nothing, nil
	case plan.KillTrigger:
		i.Trigger.Kill()
		return nothing, nil
	case plan.FreezeFunction:
		i.Function.Signal(syscall.SIGSTOP)
		return func(context.Context) error { i.Function.Signal(syscall.SIGCONT); return nil }, nil
	case plan.KillAt:
		return i.cancelCrash, i.Installation.CrashAt(i.Fault.At)
	case plan.MoreFunctions:
		return i.startMoreFunctions()
	case plan.Duplicate, plan.Delay, plan.Reorder, plan.Lose:
		i.EventFaults.Begin(i.Fault)
		return func(context.Context) error { i.EventFaults.End(i.Fault); return nil }, nil
	case plan.StaleReads:
		i.Proxy.AnswerFromPast(i.Fault.Every)
		return i.answerWithCurrentObjects, nil
	case plan.LoseResponse:
		i.Proxy.LoseAnswers(i.Fault.Count)
		return i.loseNoMoreAnswers, nil

	case plan.Freeze:
		return i.freezeMember()
	case plan.Cut, plan.Slow:
		return i.dropPackets(ctx)
	case plan.MoveLeader:
		return nothing, i.moveLeader(ctx)
	case plan.Drain:
		return i.drainNode(ctx)
	case plan.CrashNode:
		return i.crashNode(ctx)

	case plan.ChangeTemplate:
		return nothing, i.changeTemplate(ctx)
	case plan.ResetPartition:
		return i.resetPartition(ctx), nil
	case plan.Pause:
		return i.pause(ctx)
	case plan.PauseDrain:
		return i.pauseAndDrain(ctx)
	case plan.GitOpsApply:
		return i.applyAgainAndAgain(ctx), nil
	case plan.NoNode:
		return i.withholdNodes(ctx), nil
	case plan.Rotate:
		return nothing, retry(ctx, patchTimeout, func() error { return i.ReplaceCertificate(ctx) })

	case plan.KillAPIServer:
		return i.waitForAPIServer, signal(apiServer, syscall.SIGKILL)
	case plan.StopControllers: // it does nothing until it is killed, and then starts without its old state
		return func(context.Context) error { return signal(controllerManager, syscall.SIGKILL) }, signal(controllerManager, syscall.SIGSTOP)
	case plan.FreezeControllers: // it continues with its old state, and writes an old status
		return func(context.Context) error { return signal(controllerManager, syscall.SIGCONT) }, signal(controllerManager, syscall.SIGSTOP)
	}
	return nil, fmt.Errorf("unknown fault %s", i.Fault.Kind)
}

// retry repeats a call until it succeeds or the time is over, because another fault may
// disturb it.
func retry(ctx context.Context, timeout time.Duration, call func() error) error {
	for deadline := time.Now().Add(timeout); ; {
		err := call()
		if err == nil || time.Now().After(deadline) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(200 * time.Millisecond):
		}
	}
}
