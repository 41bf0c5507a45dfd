package fn

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/fn/lastcheck"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

const (
	// writeTimeout limits one write to the API server.
	writeTimeout = 3 * time.Second

	// recheckTimeout limits the last look at a pod before the StatefulSet is locked. It is short,
	// because the lock is more urgent.
	recheckTimeout = 500 * time.Millisecond
)

// Actor carries out the decisions of package roll.
type Actor struct {
	API        API
	Checkpoint Checkpoint // lets a test stop the process at a critical point; otherwise nil
	// Home is the namespace of the installation, if it is known. A stored refusal names it, as that of the webhook does.
	Home string
}

// Result says how far a decision was carried out.
type Result uint8

// A write changes the StatefulSet. A call moves the leader or deletes a pod.
const (
	Nothing      Result = iota // the decision needs neither a write nor a call
	Written                    // the write was accepted; Execution.CallErr says whether the call after it failed
	DeletedAgain               // the deletion of a pod was repeated; it needs no write, because the first try has announced it
	Declined                   // nothing was done: it was no longer safe, or too little time was left
	Conflict                   // nothing was done: the StatefulSet or the pod has changed since it was read
	WriteUnknown               // the API server did not say whether it accepted the write
)

// String is the text for logs.
func (r Result) String() string {
	return [...]string{"nothing", "written", "called", "declined", "conflict", "lost"}[r]
}

// Execution says how far etcdroll has carried out a decision.
type Execution struct {
	Result  Result
	CallErr error // why the leader was not moved or the pod not deleted, or why it is unknown whether the write was accepted; only for logs
}

// Act carries out a decision: at most one write to the StatefulSet, and then at most one
// call, which moves the leader or deletes a pod. The write announces the call to the other
// instances of roll-fn. ctx must not end when the caller hangs up, because the call must
// follow. The decision must have a write or a call.
//
// Invariant: only the process whose announcement was accepted makes the call.
func (a *Actor) Act(ctx context.Context, observed *observe.Observation, decision roll.Decision) (Execution, error) {
	if !a.safeToReplace(ctx, observed, decision) {
		return Execution{Result: Declined}, nil
	}
	if decision.LocksBeforeReplacement() && a.podChangedSinceRead(ctx, observed, decision.Pod) {
		return Execution{Result: Conflict}, nil
	}
	result := DeletedAgain // the only call without a write
	if decision.Write != nil {
		var err error
		result, err = a.write(ctx, observed, decision.Write)
		if result == WriteUnknown { // no error for the sender: the next event shows whether the write was accepted
			return Execution{Result: WriteUnknown, CallErr: err}, nil
		}
		if result != Written {
			return Execution{Result: result}, err
		}
	}
	// The write has taken some time, in which another pod may have gone down.
	if result == Written && decision.Effect.Kind == roll.DeletePod && !a.safeToReplace(ctx, observed, decision) {
		return Execution{Result: result, CallErr: errNoLongerSafe}, nil
	}
	return Execution{Result: result, CallErr: a.makeCall(ctx, observed, decision.Effect)}, nil
}

// errNoLongerSafe is the reason why an announced deletion was not made. The announcement
// expires, and a later event decides again.
var errNoLongerSafe = errors.New("pod not deleted: since the announcement its member became leader, or another pod went down")

// safeToReplace is the last check before a pod is replaced.
func (a *Actor) safeToReplace(ctx context.Context, observed *observe.Observation, decision roll.Decision) bool {
	return lastcheck.Passes(&observed.Observed, decision, lastcheck.Reader{
		Pods:    func(indexes []int) []snapshot.Pod { return a.readPods(ctx, observed, indexes) },
		MayLead: func(index int) bool { return observed.MayNeedLeaderMove(ctx, index) },
	})
}

func (a *Actor) readPods(ctx context.Context, observed *observe.Observation, indexes []int) []snapshot.Pod {
	pods := make([]snapshot.Pod, len(indexes))
	var all sync.WaitGroup
	for n, i := range indexes {
		all.Go(func() {
			if pod, err := a.API.Pod(ctx, observed.Target.Namespace, observed.Set.PodName(i)); err == nil {
				pods[n] = observe.Pod(pod, observed.Object.UID)
			}
		})
	}
	all.Wait()
	return pods
}

// podChangedSinceRead reports whether Kubernetes has begun to replace the pod since etcdroll read this pod. Then
// etcdroll must not lock the StatefulSet: a lock would recreate the pod at the old revision, which costs one more
// restart. If the pod cannot be read in time, the result is false, because the lock is more urgent.
func (a *Actor) podChangedSinceRead(ctx context.Context, observed *observe.Observation, index int) bool {
	ctx, cancel := context.WithTimeout(ctx, recheckTimeout)
	defer cancel()
	pod, err := a.API.Pod(ctx, observed.Target.Namespace, observed.Set.PodName(index))
	if err != nil {
		return apierrors.IsNotFound(err)
	}
	return string(pod.UID) != observed.Pod(index).UID || pod.DeletionTimestamp != nil
}

// write patches the StatefulSet. It never repeats the request, because the first one may have
// arrived.
func (a *Actor) write(ctx context.Context, observed *observe.Observation, w *rollout.Write) (Result, error) {
	body, err := patch.ForWrite(observed.Object, w)
	if err != nil {
		return Nothing, err
	}
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	a.Checkpoint.reach(BeforeWrite) // only tests use the checkpoints
	err = a.API.PatchSet(ctx, observed.Target.Namespace, observed.Target.Name, body)
	a.Checkpoint.reach(AfterWrite)
	switch {
	case err == nil:
		return Written, nil
	case apierrors.IsConflict(err), apierrors.IsNotFound(err):
		return Conflict, nil
	case mayHaveArrived(err):
		return WriteUnknown, fmt.Errorf("patch statefulset %s: no answer, so the change may or may not have arrived: %w", observed.Target, err)
	}
	return Nothing, fmt.Errorf("patch statefulset %s: %w", observed.Target, err)
}

// refusalEvery limits the writes for a drain that asks every few seconds.
const refusalEvery = 20 * time.Second

// writeRefusal writes on the StatefulSet why a pod cannot be evicted yet, for people. Behind a broker, it writes once for
// each request, and once more if a wait becomes a fault, because the trigger gets no other answer. After a conflict, the trigger's next
// event leads to a new try.
func (a *Actor) writeRefusal(ctx context.Context, observed *observe.Observation, e events.Eviction, d roll.Decision) error {
	if observed.Object == nil { // the StatefulSet was deleted meanwhile
		return nil
	}
	annotations, temporary := observed.Object.Annotations, d.Eviction != roll.Refuses
	earlier := stored.RefusalOf(e.Request, annotations)
	isKnown := earlier != nil && (temporary || !earlier.Temporary)
	if isKnown || !e.NoResponse && stored.RefusalWithin(refusalEvery, annotations, observed.Now) != nil {
		return nil
	}
	refusal := stored.FormatRefusal(stored.Refusal{
		At: observed.Now, Why: stored.SaidBy(a.Home, d.Message), Request: e.Request, PodUID: e.PodUID, Temporary: temporary,
	})
	body, err := patch.Merge(observed.Object, map[string]any{keys.AnnotationEvictionRefused: refusal}, nil)
	if err != nil {
		return err
	}
	err = a.API.PatchSet(ctx, observed.Target.Namespace, observed.Target.Name, body)
	if apierrors.IsConflict(err) {
		return nil
	}
	return err
}

// mayHaveArrived reports whether the API server may have accepted the write despite the
// error. After a clear refusal, it returns false.
func mayHaveArrived(err error) bool {
	var response apierrors.APIStatus
	if !errors.As(err, &response) {
		return true // there was no response
	}
	return apierrors.IsTimeout(err) || apierrors.IsServerTimeout(err) || apierrors.IsInternalError(err) ||
		apierrors.IsServiceUnavailable(err) || apierrors.IsUnexpectedServerError(err)
}

// errTooLate is the reason why an announced call was not made.
var errTooLate = errors.New("too late for the announced call; etcdroll plans again at the next event")

// makeCall moves the leader or deletes the pod, as the record on the StatefulSet has announced. Other instances
// of roll-fn wait for this only until the deadline of ctx. makeCall compares the time itself, because the timer
// of ctx may be late after the process was paused.
func (a *Actor) makeCall(ctx context.Context, observed *observe.Observation, e roll.Effect) error {
	if e.Kind == roll.NoEffect {
		return nil
	}
	deadline, hasDeadline := ctx.Deadline()
	if hasDeadline && !time.Now().Before(deadline) {
		return errTooLate
	}
	a.Checkpoint.reach(BeforeEffect) // only tests use the checkpoints
	defer a.Checkpoint.reach(AfterEffect)
	switch e.Kind {
	case roll.MoveLeader:
		return observed.MoveLeader(ctx, e.Index, e.To)
	case roll.DeletePod:
		return a.deletePod(ctx, observed, e)
	case roll.CreateJob, roll.DeleteJob:
		return a.callForJob(ctx, observed, e)
	}
	return nil
}

// deletePod deletes exactly the pod that was observed. The resourceVersion of a broken pod
// changes often, because its status does. If nothing else has changed, deletePod tries
// once more.
func (a *Actor) deletePod(ctx context.Context, observed *observe.Observation, e roll.Effect) error {
	if e.Index < 0 || e.Index >= len(observed.PodObjects) || observed.PodObjects[e.Index] == nil {
		return fmt.Errorf("delete pod: index %d was not observed", e.Index)
	}
	pod := observed.PodObjects[e.Index]
	err := a.API.DeletePod(ctx, pod.Namespace, pod.Name, PodIdentity{UID: e.PodUID, ResourceVersion: pod.ResourceVersion})
	if apierrors.IsConflict(err) {
		current, readErr := a.API.Pod(ctx, pod.Namespace, pod.Name)
		if readErr == nil && stillToDelete(observe.Pod(current, observed.Object.UID), observed.Pod(e.Index)) {
			err = a.API.DeletePod(ctx, pod.Namespace, pod.Name, PodIdentity{UID: e.PodUID, ResourceVersion: current.ResourceVersion})
		}
	}
	if err == nil || apierrors.IsNotFound(err) || apierrors.IsConflict(err) {
		return nil // if the pod has changed, the next event decides again
	}
	return fmt.Errorf("delete pod %s/%s: %w", pod.Namespace, pod.Name, err)
}

// stillToDelete reports whether the decision to delete the observed pod is still right for
// its current state.
func stillToDelete(current, observed snapshot.Pod) bool {
	return current.UID == observed.UID && current.Owned == observed.Owned && current.Revision == observed.Revision &&
		current.Terminating == observed.Terminating && current.Ready == observed.Ready
}
