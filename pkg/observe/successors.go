package observe

import (
	"cmp"
	"context"
	"slices"
	"sync"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/successor"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// compareSuccessors compares each member with the pod that the template would give it. For an eviction, it also
// looks at the current revision, which a locked StatefulSet gives to a missing pod.
func (o *Observer) compareSuccessors(ctx context.Context, s *Observation, present, future *objectCache) error {
	c := successor.Cluster{
		Snapshot: s.Snapshot, Evicts: s.Intent.Kind == roll.Evict, Template: s.Object, Running: make([]*appsv1.StatefulSet, len(s.PodObjects)),
		Present: successor.Objects{ConfigMaps: s.presentMaps, Get: present.finder(ctx, s.Target.Namespace)},
		Future:  successor.Objects{ConfigMaps: s.configMaps, Get: future.finder(ctx, s.Target.Namespace)},

		PodObjects:  s.PodObjects,
		Services:    sync.OnceValues(func() ([]successor.Service, bool) { return o.readServices(ctx, s, present, future) }),
		VolumeOf:    present.volumeFinder(ctx, s.Target.Namespace),
		ReadMetrics: func() { s.addMetrics(ctx) },
	}
	if s.Record.UID == s.Set.UID {
		c.Recorded, c.OldEntries, c.Base = s.Record.Starts, s.Record.OldEntries, s.Record.Base
		if s.Record.Target == s.Set.UpdateRevision {
			c.Reported, c.RehearsedUser = s.Record.Findings, s.Record.Jobs.Trial.User
		}
	}
	if !slices.ContainsFunc(s.Pods, func(p snapshot.Pod) bool { return p.Exists }) {
		s.Successors = c.CompareNewMembers()
		if o.Assumed != nil {
			c.CheckFirstStart(s.Successors)
		}
		return future.err
	}
	for i, pod := range s.PodObjects {
		if s.Pods[i].Owned {
			c.Running[i] = podspec.AsTemplate(s.Object, pod)
			own := c.Running[i].Spec.Template.Spec
			c.HasInjected = c.HasInjected || len(own.Containers)+len(own.InitContainers) < len(pod.Spec.Containers)+len(pod.Spec.InitContainers)
		}
	}
	if c.CountsSnapshots() {
		s.addMetrics(ctx)
	}
	s.Successors, s.Starts, s.OldEntries = make([]snapshot.Successor, len(s.Pods)), c.Starts(), c.Exposed()
	allServe := guard.JudgeGate(guard.LinearizableRead, c.Snapshot, snapshot.HealthOnly).Passed
	for i, pod := range s.Pods {
		isEvicted := pod.UID == s.Intent.PodUID || s.Record.Eviction != nil && pod.UID == s.Record.Eviction.PodUID
		if isEvicted && c.Running[i] != nil && !s.RecreatesWithNewTemplate() {
			s.Returning = s.returning(&c, i)
		}
		s.Successors[i] = c.Compare(i, s.Object, s.Set.UpdateRevision)
		if !allServe { // only a repair and a blind function ask for this
			s.Successors[i].HigherMinor, s.Successors[i].MayChangeMinor = c.CompareMinor(i)
		}
		if edited := c.EditedConfigMap(i); edited != "" && i < len(s.Members) && !s.Members[i].Reached { // it may now name another port
			s.Members[i].Detail += "; " + edited
		}
	}
	if s.forPerson {
		s.returningOf = func(index int) *roll.Returning { return s.returning(&c, index) }
	}
	return safetext.JoinErrors(cmp.Or(present.err, future.err))
}

// ReturningOf compares the member at this index with the pod that the current revision would give it, as for an
// eviction. It is nil if the pod does not exist, if no pod runs that revision, or unless Measure has made the observation.
func (s *Observation) ReturningOf(index int) *roll.Returning {
	if s.returningOf == nil || !s.Pod(index).Owned {
		return nil
	}
	return s.returningOf(index)
}

// returning takes the current revision from a pod that runs it, if possible from the evicted one.
func (s *Observation) returning(c *successor.Cluster, evicted int) *roll.Returning {
	for n := range s.Pods {
		i := (evicted + n) % len(s.Pods)
		if c.Running[i] == nil || s.Pods[i].Revision != s.Set.CurrentRevision {
			continue
		}
		r := &roll.Returning{Index: evicted, Template: podspec.Template(c.Running[i], s.configMaps), Successor: c.Compare(evicted, c.Running[i], s.Set.CurrentRevision)}
		for _, risk := range podspec.RiskOfPod(s.PodObjects[evicted], s.configMaps) {
			r.Template.SetRisk(risk)
		}
		return r
	}
	return nil
}
