package render

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
)

// Status is a situation for programs. Unknown values are left out.
type Status struct {
	Namespace string        `json:"namespace"`
	Name      string        `json:"name"`
	Phase     rollout.Phase `json:"phase"`
	Paused    bool          `json:"paused,omitempty"`
	// Unauthenticated means that everyone who can reach roll-fn may send it events.
	Unauthenticated bool           `json:"unauthenticated,omitempty"`
	Converged       bool           `json:"converged"`
	Reason          rollout.Reason `json:"reason,omitempty"`
	Message         string         `json:"message,omitempty"`
	Remedy          string         `json:"remedy,omitempty"`
	HaltID          string         `json:"haltID,omitempty"`
	Refused         bool           `json:"refused,omitempty"`     // waiting cannot end the block
	CauseGone       bool           `json:"causeGone,omitempty"`   // of the halt, so only the resume is missing
	AutoResumes     bool           `json:"autoResumes,omitempty"` // the halt ends by itself when all gates pass
	WaitsFor        string         `json:"waitsFor,omitempty"`    // NAMESPACE/NAME of the StatefulSet that comes first
	WaitsUntil      time.Time      `json:"waitsUntil,omitzero"`   // the opening of a window, or the end of the last member's hold

	Accepted *situation.Accepted `json:"accepted,omitempty"`

	Health situation.Health `json:"health"`
	Cause  string           `json:"cause,omitempty"`  // the first thing to look at, if Message does not say it best
	Advice string           `json:"advice,omitempty"` // for Cause
	// LastResort is a command with a risk, for when Advice does not help.
	LastResort string   `json:"lastResort,omitempty"`
	Changes    []string `json:"changes,omitempty"` // of the template
	Faults     []fault  `json:"faults,omitempty"`  // of the data, the pods and the membership

	Witnesses []diagnosis.Witnesses `json:"witnesses,omitempty"`

	Healthy bool     `json:"healthy,omitempty"` // all pods are Ready, all members have answered with a leader, and etcd has no alarm
	Down    []string `json:"down,omitempty"`    // each member that is down now, and why

	Restarts []situation.Restart `json:"restarts,omitempty"` // of containers, within the last hour

	DrainRefused *stored.Refusal `json:"drainRefused,omitempty"` // within the last five minutes

	Replicas  int    `json:"replicas"`
	Updated   int    `json:"updated"`
	Ready     int    `json:"ready"`
	Partition int    `json:"partition"`
	Lock      string `json:"lock"` // locked, open (Kubernetes may replace pods) or none (OnDelete)

	CurrentRevision string `json:"currentRevision,omitempty"`
	UpdateRevision  string `json:"updateRevision,omitempty"`
	Release         string `json:"release,omitempty"` // what the user calls the latest change, such as "v42"

	// DeletedPodGets names a template in words, while one is held back.
	DeletedPodGets string `json:"deletedPodGets,omitempty"`

	Sequence    int64      `json:"sequence"` // how often etcdroll has changed the StatefulSet
	Moves       int        `json:"leaderMoves"`
	MovesToCome *int       `json:"leaderMovesToCome,omitempty"`
	Unplanned   int        `json:"unplannedElections"` // leader elections that etcdroll has not caused
	Started     *time.Time `json:"started,omitempty"`
	Seconds     float64    `json:"secondsRolling,omitempty"`

	Step     *situation.Step  `json:"step,omitempty"`
	Job      *jobStatus       `json:"job,omitempty"`
	Members  []memberStatus   `json:"members,omitempty"`
	Findings []check.GateJSON `json:"findings,omitempty"`
	Warnings []string         `json:"warnings,omitempty"` // about the template; they refuse nothing
	Notes    []string         `json:"notes,omitempty"`

	NotChecked []string `json:"notChecked,omitempty"` // by the rehearsals of this rollout

	SharedNode *check.Finding `json:"sharedNode,omitempty"` // one node holds the quorum
}

// fault is a diagnosis.Finding with a command that can be pasted.
type fault struct {
	Subject  string           `json:"subject"`
	Cause    diagnosis.Cause  `json:"cause"`
	Evidence string           `json:"evidence"`
	Remedy   string           `json:"remedy"`
	Command  string           `json:"command,omitempty"`
	Risk     diagnosis.Risk   `json:"risk"`
	Action   diagnosis.Action `json:"action"`
}

// jobStatus is the Job of a rehearsal or a hook that runs, or that has failed.
type jobStatus struct {
	Name string          `json:"name"`
	Kind rollout.JobKind `json:"kind"`
	For  string          `json:"for"` // for people
}

// JSON is what status prints for programs.
func (s View) JSON() Status {
	o, set := s.Observed, s.Observed.Set
	j := Status{
		Namespace: set.Namespace, Name: set.Name, Phase: s.Phase, Paused: o.Paused, Unauthenticated: o.Status.Unauthenticated,
		Converged: s.Converged, Reason: s.Reason, Message: s.Message(), Remedy: s.Flags.Advice(s.Remedy), HaltID: s.HaltID,
		Refused: s.Rollout == situation.Refused, CauseGone: s.CauseGone, AutoResumes: s.AutoResumes,
		WaitsFor: s.WaitsFor, WaitsUntil: s.WaitsUntil, Accepted: s.Accepted, DrainRefused: s.DrainRefused,
		Health: s.Health, Healthy: s.Healthy, Down: s.Down, Restarts: s.Evidence.Restarts, Witnesses: s.witnesses(),
		Cause: s.causeText(), Advice: s.Flags.Advice(s.Cause.Advice), LastResort: s.Flags.Advice(s.Cause.LastResort),
		Replicas: set.Replicas, Updated: s.Updated, Ready: s.Ready, Partition: set.Partition, Lock: lockOf(set),
		CurrentRevision: set.CurrentRevision, UpdateRevision: set.UpdateRevision, Release: o.Release, Changes: s.Changes,
		DeletedPodGets: s.DeletedPodGets(), Sequence: o.Record.Seq, Step: s.Step, Members: membersOf(o),
		Findings: check.AsGateJSON(s.Flags, s.Findings),
		Warnings: lookup.Map(s.Warnings, s.Warning), Notes: lookup.Map(s.Notes, s.Flags.Advice),
	}
	for _, f := range s.Faults {
		r := f.Remedy
		j.Faults = append(j.Faults, fault{f.Subject, f.Cause, f.Evidence, s.Flags.Advice(r.Advice), s.Flags.Command(r.Command), r.Risk, r.Action})
	}
	if len(s.SharedNode) > 0 {
		j.SharedNode = &s.SharedNode[0]
	}
	if f := s.Forecast; f != nil && f.Moves >= 0 && len(f.Order) > 0 {
		j.MovesToCome = &f.Moves
	}
	if situation.IsRolling(o) {
		j.Started, j.Seconds = &o.Record.Started, max(0, o.Now.Sub(o.Record.Started).Seconds())
	}
	if o.Record.Target != set.UpdateRevision { // the record is about an earlier template
		return j
	}
	if j.Moves, j.Unplanned = situation.MovesDone(o), o.Record.UnplannedElections; j.Started != nil {
		j.NotChecked = o.Record.Jobs.NotChecked
		if job := o.Record.Jobs.Current; job != nil && !job.Over {
			j.Job = &jobStatus{Name: job.Name, Kind: job.Kind, For: job.Describe(set)}
		}
	}
	return j
}

func lockOf(set snapshot.Set) string {
	switch {
	case set.Strategy != snapshot.RollingUpdate:
		return "none"
	case set.Unlocked():
		return "open"
	}
	return "locked"
}
