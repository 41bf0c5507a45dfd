package rollout

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file has what the record keeps for people beyond the end of a rollout. A pod can stay down across several templates,
// and a drain belongs to none, so these are not in a Summary. Decisions ask them only whether a pod has had a permission.

// IncidentsKept is how many problems of pods the record keeps, and how many evictions.
const IncidentsKept = 10

// PodProblem is a time in which a pod was not Ready, for a cause that Kubernetes has named.
type PodProblem struct {
	Index int           `json:"index"`
	Code  snapshot.Code `json:"code"`
	From  time.Time     `json:"from"`
	Until time.Time     `json:"until,omitzero"` // zero while it lasts
}

// Lasts says that etcdroll has not seen the pod Ready since.
func (p PodProblem) Lasts() bool { return p.Until.IsZero() }

// The codes of a PodProblem.
const (
	CodeContainerCrashes    snapshot.Code = "ContainerCrashes"
	CodeContainerNotCreated snapshot.Code = "ContainerNotCreated"
	CodeImageNotPulled      snapshot.Code = "ImageNotPulled"
	CodePodNotScheduled     snapshot.Code = "PodNotScheduled"
)

var causesOfProblems = map[snapshot.Code]string{
	CodeContainerCrashes:    "a container crashes",
	CodeContainerNotCreated: "a container cannot be created",
	CodeImageNotPulled:      "an image cannot be pulled",
	CodePodNotScheduled:     "it has no node",
}

// Cause is such as "a container crashes (ContainerCrashes)".
func (p PodProblem) Cause() string {
	if words, isKnown := causesOfProblems[p.Code]; isKnown {
		return words + " (" + string(p.Code) + ")"
	}
	return string(p.Code)
}

// ProblemsSince lists the problems that the earlier record does not have.
func (r Record) ProblemsSince(earlier Record) []PodProblem {
	return slices.DeleteFunc(slices.Clone(r.Problems), func(p PodProblem) bool {
		return slices.ContainsFunc(earlier.Problems, func(old PodProblem) bool {
			return old.Index == p.Index && old.Code == p.Code && old.From.Equal(p.From)
		})
	})
}

// AllowedEviction is an eviction that etcdroll has allowed. Kubernetes may still have refused it, because of a budget.
type AllowedEviction struct {
	Index int       `json:"index"`
	Node  string    `json:"node,omitempty"`
	At    time.Time `json:"at"`
	// WaitedSeconds counts from the first request for this pod that the trigger remembers.
	WaitedSeconds int `json:"waitedSeconds,omitempty"`
	// Blind says that the function could not check the members.
	Blind bool `json:"blind,omitempty"`
	// Restart says that no drain has asked, but a person, with the plugin's command of that name.
	Restart bool `json:"restart,omitempty"`
}
