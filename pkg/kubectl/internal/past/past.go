// Package past tells what has happened to a StatefulSet: its rollouts, its drains, and the problems of its pods.
package past

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Memory is what the StatefulSet remembers, as programs get it.
type Memory struct {
	Namespace string                    `json:"namespace"`
	Name      string                    `json:"name"`
	Rollouts  []rollout.Summary         `json:"rollouts"`                       // the oldest first; the last one may still be running
	Targets   []rollout.SeenRevision    `json:"targetsOfTheLastHour,omitempty"` // if the template has changed during the running rollout
	Problems  []rollout.PodProblem      `json:"problems,omitempty"`
	Evictions []rollout.AllowedEviction `json:"evictions,omitempty"`
	Events    []event                   `json:"recent"`
	Changes   [][]string                `json:"changes,omitempty"` // for each of Rollouts
	Notes     []string                  `json:"notes,omitempty"`
}

// History tells it.
type History struct {
	Memory
	observed roll.Observed
	flags    plugin.ClusterFlags
}

// Read leaves out the Events.
func Read(ctx context.Context, cluster *plugin.Cluster, set *appsv1.StatefulSet) History {
	observed := observe.Read(set, nil, cluster.Clock())
	record := observed.Record
	h := History{observed: observed, flags: cluster.Flags, Memory: Memory{
		Namespace: set.Namespace, Name: set.Name, Rollouts: append([]rollout.Summary{}, record.History...),
		Problems: record.Problems, Evictions: record.Evicted,
	}}
	if situation.HasRollout(observed) {
		h.Rollouts = append(h.Rollouts, record.Summary())
		if len(record.RecentRevisions) > 1 {
			h.Targets = record.RecentRevisions
		}
	}
	templates, _ := revisions.Read(ctx, cluster, set) // without them, only the changes are missing
	for i, r := range h.Rollouts {
		for n, stop := range r.Stops {
			r.Stops[n].Message = stored.ReadMessage(stop.Message).String() // without an offer, which may no longer be safe
		}
		from := h.baseOf(i)
		if r.Target == from && i > 0 { // a revert
			from = h.Rollouts[i-1].Target
		}
		h.Changes = append(h.Changes, templates.Between(from, r.Target))
	}
	// observe.Read does not report an annotation that it cannot read.
	if err := stored.Read(set.Annotations).HistoryErr; err != nil {
		h.Notes = append(h.Notes, "earlier rollouts cannot be shown, because their annotation is damaged: "+terminal.OneLine(err.Error()))
	}
	return h
}

// baseOf is the revision of the last rollout that had finished before this one; "" if the history has none.
func (h History) baseOf(index int) (base string) {
	for _, earlier := range h.Rollouts[:index] {
		if !earlier.Superseded {
			base = earlier.Target
		}
	}
	return base
}

// IsEmpty says that the StatefulSet remembers nothing.
func (h History) IsEmpty() bool { return len(h.Rollouts)+len(h.Problems)+len(h.Evictions) == 0 }
