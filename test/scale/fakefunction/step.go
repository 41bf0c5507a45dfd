package fakefunction

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/scale/fleet"
)

// answer is the answer to an event: the event for the next step, or only a status code.
type answer struct {
	continues bool
	seq       int64         // of the next event
	delay     time.Duration // of the next event
	status    int
}

var (
	nothingToDo = answer{status: http.StatusOK}
	tryAgain    = answer{status: http.StatusAccepted}
)

const (
	// PollInterval is the time between two events while a pod is being replaced.
	PollInterval = time.Second
	// shortPollInterval is used when the next step is probably possible within milliseconds. Package fleet imitates the
	// StatefulSet controller, and does not start real pods.
	shortPollInterval = 100 * time.Millisecond
)

// step reads the StatefulSet and makes the next step of its rollout.
func (s *Function) step(ctx context.Context, request events.Request) (answer, error) {
	set, err := s.fleet.Set(ctx, request.Target.Name)
	if err != nil {
		return answer{}, err
	}
	var record rollout.Record
	if err := json.Unmarshal([]byte(set.Annotations[keys.AnnotationRollout]), &record); err != nil {
		return answer{}, fmt.Errorf("read record: %w", err)
	}
	switch {
	case request.Kind == events.KindContinue && request.Seq != record.Seq: // another event has made this step already
		return nothingToDo, nil
	case set.Annotations[keys.AnnotationHaltedRevision] != "":
		return s.standStill(ctx, set, record, request, rollout.PhaseHalted, rollout.ReasonNotReady)
	case keys.IsPaused(set.Annotations):
		return s.standStill(ctx, set, record, request, rollout.PhasePaused, rollout.ReasonPaused)
	case set.Annotations[keys.AnnotationPhase] == string(rollout.PhaseBlocked):
		return tryAgain, nil
	case set.Generation != set.Status.ObservedGeneration:
		return poll(request, record, shortPollInterval), nil
	case request.Hold.WaitsFor != "":
		return s.standStill(ctx, set, record, request, rollout.PhasePending, rollout.ReasonWaitingForTurn)
	}
	pods, err := s.fleet.PodRevisions(ctx, set.Name)
	if err != nil {
		return answer{}, err
	}
	a, err := s.change(ctx, set, record, pods, request)
	if apierrors.IsConflict(err) {
		return tryAgain, nil
	}
	return a, err
}

// standStill notes why the rollout waits, once. The trigger sends events until the StatefulSet shows its hold.
func (s *Function) standStill(ctx context.Context, set *appsv1.StatefulSet, record rollout.Record, request events.Request, phase rollout.Phase, reason rollout.Reason) (answer, error) {
	next := fleet.NewRecord(set, record.Seq+1)
	next.Hold = rollout.Hold(request.Hold)
	if next.Hold == record.Hold && set.Annotations[keys.AnnotationReason] == string(reason) {
		return nothingToDo, nil
	}
	_, err := s.write(ctx, set, next, fleet.Replicas, string(phase), map[string]any{keys.AnnotationReason: reason})
	if apierrors.IsConflict(err) {
		return tryAgain, nil
	}
	return nothingToDo, err
}

// poll makes no step. Only a continue event is followed by another one, so that their number does
// not grow.
func poll(request events.Request, record rollout.Record, delay time.Duration) answer {
	return answer{continues: request.Kind == events.KindContinue, seq: record.Seq, delay: delay, status: http.StatusAccepted}
}

func (s *Function) change(ctx context.Context, set *appsv1.StatefulSet, record rollout.Record, pods [fleet.Replicas]string, request events.Request) (answer, error) {
	target := set.Status.UpdateRevision
	partition := int(*set.Spec.UpdateStrategy.RollingUpdate.Partition)
	isOpen := partition < fleet.Replicas
	index := highestOutdated(pods, target)
	if index >= 0 || isOpen {
		s.setRolling(set.Name, true)
	}
	if isOpen && pods[partition] != target {
		return poll(request, record, PollInterval), nil
	}
	next := fleet.NewRecord(set, record.Seq+1)
	next.Pods = record.Pods // between two steps, they show the trigger that the rollout has begun
	switch {
	case isOpen:
		return s.write(ctx, set, next, fleet.Replicas, string(rollout.PhaseRolling), nil)
	case index >= 0:
		next.Pods = map[int]rollout.PodRecord{index: {Began: time.Now()}}
		next.Step = &rollout.Step{Kind: rollout.StepReplace, Index: index, Target: target, Partition: index, Started: time.Now()}
		a, err := s.write(ctx, set, next, index, string(rollout.PhaseRolling), nil)
		if err == nil {
			s.replacing.Go(func() { s.replacePod(set.Name, index) })
			a.delay = shortPollInterval
		}
		return a, err
	case set.Annotations[keys.AnnotationConvergedRevision] != target:
		// This must come before the write, because the trigger starts the next rollout right after the write.
		s.setRolling(set.Name, false)
		next.Done = true
		return s.write(ctx, set, next, fleet.Replicas, string(rollout.PhaseConverged), map[string]any{keys.AnnotationConvergedRevision: target})
	case fleet.OwnsPartition(set):
		if err := s.fleet.DisownPartition(ctx, set); err != nil {
			return answer{}, err
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.finished++
	}
	return nothingToDo, nil
}

// highestOutdated returns the highest index whose pod does not have the target revision, or -1.
func highestOutdated(pods [fleet.Replicas]string, target string) int {
	for index := len(pods) - 1; index >= 0; index-- {
		if pods[index] != target {
			return index
		}
	}
	return -1
}

func (s *Function) write(ctx context.Context, set *appsv1.StatefulSet, record rollout.Record, partition int, phase string, annotations map[string]any) (answer, error) {
	text, err := json.Marshal(record)
	if err != nil {
		return answer{}, err
	}
	all := map[string]any{keys.AnnotationRollout: string(text), keys.AnnotationPhase: phase, keys.AnnotationReason: phase}
	for key, value := range annotations {
		all[key] = value
	}
	if err := s.fleet.SetPartition(ctx, set, partition, all); err != nil {
		return answer{}, err
	}
	if err := s.fleet.UpdateStatus(ctx, set.Name, func(*appsv1.StatefulSetStatus) {}); err != nil {
		return answer{}, err
	}
	return answer{continues: true, seq: record.Seq}, nil
}

func (s *Function) replacePod(set string, index int) {
	select {
	case <-s.mayReplace:
	case <-s.ctx.Done():
		return
	}
	if err := s.fleet.ReplacePod(s.ctx, set, index); err != nil {
		s.addError(err)
	}
}
