package observer

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// Set returns the latest state of the StatefulSet.
func (o *Observer) Set() SetState {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.sets[len(o.sets)-1]
}

// Pod returns the latest state of a pod. It is empty if there was no such pod.
func (o *Observer) Pod(index int) PodState {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.pod(index)
}

func (o *Observer) pod(index int) PodState {
	for i := len(o.pods) - 1; i >= 0; i-- {
		if o.pods[i].Index == index {
			return o.pods[i]
		}
	}
	return PodState{Index: index}
}

// ReadyFor says how long the observer has seen each pod Ready without a break. The shortest time comes first.
func (o *Observer) ReadyFor() []time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	ages := make([]time.Duration, o.sets[len(o.sets)-1].Replicas)
	for _, p := range o.pods {
		switch {
		case p.Index >= len(ages):
		case !p.Up():
			ages[p.Index] = 0
		case ages[p.Index] == 0:
			ages[p.Index] = time.Since(p.At)
		}
	}
	slices.Sort(ages)
	return ages
}

// Member returns the latest answer of a member, and whether the member answered the latest
// request.
func (o *Observer) Member(index int) (last Sample, answers bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	answers = true
	for i := len(o.samples) - 1; i >= 0; i-- {
		s := o.samples[i]
		if s.Index != index {
			continue
		}
		if s.Answered() {
			return s, answers
		}
		answers = false // this request is later than the answer that the loop looks for
	}
	return Sample{Index: index}, false
}

// View is the latest state of the StatefulSet and of its pods.
type View struct {
	Set  SetState
	Pods []PodState // by index
}

// View returns the latest state.
func (o *Observer) View() View {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.view()
}

func (o *Observer) view() View {
	v := View{Set: o.sets[len(o.sets)-1]}
	for i := range v.Set.Replicas {
		v.Pods = append(v.Pods, o.pod(i))
	}
	return v
}

// Until waits until the condition is true for the latest state. After the timeout, it
// returns an error with the failure text and the latest state.
func (o *Observer) Until(ctx context.Context, timeout time.Duration, failure string, condition func(View) bool) error {
	deadline := time.NewTimer(timeout)
	defer deadline.Stop()
	for {
		o.mu.Lock()
		v, broken, changed := o.view(), o.failure, o.changed
		o.mu.Unlock()
		switch {
		case broken != nil:
			return broken
		case condition(v):
			return nil
		}
		select {
		case <-changed:
		case <-deadline.C:
			return fmt.Errorf("%s: not within %s; last seen: %s", failure, timeout, v)
		case <-ctx.Done():
			return fmt.Errorf("%s: %w; last seen: %s", failure, context.Cause(ctx), v)
		}
	}
}

// UntilSeen waits until the condition was true for any state of the StatefulSet since this
// call, even for a short time.
func (o *Observer) UntilSeen(ctx context.Context, timeout time.Duration, failure string, condition func(SetState) bool) error {
	o.mu.Lock()
	next := len(o.sets) - 1 // the first state that is not checked yet
	o.mu.Unlock()
	return o.Until(ctx, timeout, failure, func(View) bool {
		o.mu.Lock()
		defer o.mu.Unlock()
		for ; next < len(o.sets); next++ {
			if condition(o.sets[next]) {
				return true
			}
		}
		return false
	})
}

// AllUp says whether every pod is Ready, and Kubernetes has processed the latest change of the
// StatefulSet.
func (v View) AllUp() bool {
	for _, p := range v.Pods {
		if !p.Up() {
			return false
		}
	}
	return v.Set.ObservedGeneration == v.Set.Generation
}

// AllUpdated says whether every pod runs the latest template, and Kubernetes has processed the
// latest change of the StatefulSet.
func (v View) AllUpdated() bool {
	for _, p := range v.Pods {
		if p.UID == "" || p.Deleted || p.Terminating || p.Revision != v.Set.UpdateRevision {
			return false
		}
	}
	return v.Set.ObservedGeneration == v.Set.Generation
}

// Converged says whether etcdroll has finished: it has marked the StatefulSet as converged,
// the StatefulSet is locked, and etcdroll no longer owns the partition.
func (v View) Converged() bool {
	ownsPartition := slices.Contains(v.Set.PartitionManagers, keys.FieldManager)
	// Kubernetes ends its own update by changing the current revision, but not with the strategy OnDelete.
	kubernetesHasFinished := v.Set.OnDelete || v.Set.CurrentRevision == v.Set.UpdateRevision
	return v.AllUpdated() && v.AllUp() && kubernetesHasFinished && v.Set.MarkedConverged() && v.Set.Locked() && !ownsPartition
}

// String is for error messages.
func (v View) String() string {
	var b strings.Builder
	s := v.Set
	fmt.Fprintf(&b, "partition %d/%d, generation %d (observed %d), target %s, current %s, phase %q, reason %q, message %q, managers of the partition %v", s.Partition, s.Replicas,
		s.Generation, s.ObservedGeneration, s.UpdateRevision, s.CurrentRevision, s.Annotations[keys.AnnotationPhase],
		s.Annotations[keys.AnnotationReason], s.Annotations[keys.AnnotationMessage], s.PartitionManagers)
	for _, p := range v.Pods {
		fmt.Fprintf(&b, "; pod %d %s ready=%v terminating=%v deleted=%v restarts=%d", p.Index, p.Revision, p.Ready, p.Terminating, p.Deleted, p.Restarts)
	}
	return b.String()
}
