package rollout

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// JobKind says what a Job is for. It is the value of the label etcdroll.dev/job.
type JobKind string

// The kinds of Job.
const (
	JobRehearsal JobKind = "rehearsal"
	JobBefore    JobKind = "before"
	JobAfterEach JobKind = "after-each"
)

// RehearsalGate is the name under which a person overrides the rehearsal. It is not among guard.Gates, because its
// result comes from a Job and not from the observation.
const RehearsalGate snapshot.Gate = "Rehearsal"

// Jobs is what the record knows about the rehearsals and hooks of one rollout. It is replaced as a whole, and so is
// everything that it points to.
type Jobs struct {
	Current    *Job       `json:"current,omitempty"`    // the only Job that may exist
	Rehearsal  *Rehearsal `json:"rehearsal,omitempty"`  // the latest result
	Refused    bool       `json:"refused,omitempty"`    // a rehearsal has failed because of the template, and none has passed since
	Rehearsals int        `json:"rehearsals,omitempty"` // that have passed
	NotChecked []string   `json:"notChecked,omitempty"` // by the rehearsals
	Version    string     `json:"version,omitempty"`    // the minor one that they have found in an image whose tag names none
	Before     time.Time  `json:"before,omitzero"`      // when hooks.before has passed
	BeforeJob  string     `json:"beforeJob,omitempty"`  // the name of that Job, after which a snapshot is often named
	BeforeRuns int        `json:"beforeRuns,omitempty"` // how often
	BeforeFor  time.Time  `json:"beforeFor,omitzero"`   // the opening of a window in which its result still counts
	Owed       []int      `json:"owed,omitempty"`       // pods that were outdated, and have not passed hooks.afterEach since
	Reported   time.Time  `json:"reported,omitzero"`    // when the status last got new words about a Job

	// FirstPassed is when the first rehearsal of this rollout has passed.
	FirstPassed time.Time `json:"firstPassed,omitzero"`

	NoNode    bool      `json:"noNode,omitempty"`   // a rehearsal has found no node, and none has passed since
	RefusedAt time.Time `json:"refusedAt,omitzero"` // the start of the last Job that has set Refused or NoNode
	Retried   time.Time `json:"retried,omitzero"`   // when the rehearsal was last tried again for a pod that is down

	Trial     Trial  `json:"trial,omitzero"`
	Undecided int    `json:"undecided,omitempty"` // Jobs of a rehearsal since its last verdict
	Skipped   string `json:"skipped,omitempty"`   // why the rollout went on without a rehearsal
	Dropped   string `json:"dropped,omitempty"`   // why a rehearsal went without the start of etcd
	Problem   string `json:"problem,omitempty"`   // JobDraft.Problem, while the status reports it
	Denied    bool   `json:"denied,omitempty"`    // that problem is a missing permission, which only a person can grant

	Early   bool      `json:"early,omitempty"`   // the last Job was an early trial, with which a rollout has not begun
	Tried   time.Time `json:"tried,omitzero"`    // when the early trial has ended without a failure
	Untried string    `json:"untried,omitempty"` // why a rollout that waits has had no trial
}

// Begun says that the rollout runs a Job, or has run one.
func (j Jobs) Begun() bool {
	hasRehearsed := j.Rehearsals > 0 || j.Undecided > 0 || j.Skipped != ""
	return !j.Early && (j.Current != nil || hasRehearsed || !j.Before.IsZero())
}

// FailedForGood stays true during a retry. Only a rehearsal that passes ends it.
func (j Jobs) FailedForGood() bool { return j.Rehearsal != nil && j.Rehearsal.Final }

// Objects says that the last rehearsal has not passed, for whatever cause.
func (j Jobs) Objects() bool {
	return j.Refused || j.NoNode || j.Rehearsal != nil && j.Rehearsal.Failure != ""
}

// UnderWay is also true between two Jobs of one rehearsal.
func (j Jobs) UnderWay() bool { return j.Undecided > 0 || j.Current != nil && !j.Current.Over }

// RehearsalRefused says that a Job has failed because of the template, even if its rehearsal has no result yet.
func (j Jobs) RehearsalRefused() bool { return j.Refused || j.resultBlamesTemplate() }

// resultBlamesTemplate says that the last finished rehearsal has failed, and that nothing points to another cause than the
// template. Older releases of etcdroll did not record OtherCause, so all their failures count.
func (j Jobs) resultBlamesTemplate() bool {
	return j.Rehearsal != nil && j.Rehearsal.Failure != "" && !j.Rehearsal.OtherCause
}

// MaySkipEarlyTrial is asked when a Job of the early trial could not run. It says that the trial may then end as skipped,
// because that erases no refusal of the template.
func (j Jobs) MaySkipEarlyTrial() bool {
	if isBetweenJobs := j.Undecided > 0; isBetweenJobs {
		// A first Job has failed, and the next was to show why. That failure proves nothing: it ran on the member's present
		// node, which may be the cause, and the rehearsal in the window tries again. So only a finished result blocks. But
		// Refused stays, so that no repair uses the template before a rehearsal has passed.
		return !j.resultBlamesTemplate()
	}
	return !j.RehearsalRefused()
}

func (j Jobs) AfterEachFailed(target string) bool {
	return j.Current.IsOpen(JobAfterEach, target) && j.Current.Failure != ""
}

func (j Jobs) HasSameObjection(other Jobs) bool {
	return j.Refused == other.Refused && j.NoNode == other.NoNode && j.RefusedAt.Equal(other.RefusedAt)
}

// summary is what the history shows about the Jobs of a rollout.
func (j Jobs) summary() Jobs {
	return Jobs{
		Rehearsals: j.Rehearsals, FirstPassed: j.FirstPassed, NotChecked: j.NotChecked, Version: j.Version,
		Trial: Trial{Stage: j.Trial.Stage}, Skipped: j.Skipped, Dropped: j.Dropped, Before: j.Before, BeforeJob: j.BeforeJob,
	}
}

// Trial is what one Job of a rehearsal hands to the next. Package internal/template/rehearsal defines the values, and no rule
// reads them.
type Trial struct {
	Stage   string `json:"stage,omitempty"`   // how far the start of etcd on scratch data has come
	LeftOut string `json:"leftOut,omitempty"` // why it does not take place

	// What has failed for the new template.
	Check   string `json:"check,omitempty"`
	Failure string `json:"failure,omitempty"`
	Final   bool   `json:"final,omitempty"`

	// Where the pod runs, after the node of the member with this pod has turned it away.
	Place  string `json:"place,omitempty"`
	PodUID string `json:"podUID,omitempty"`

	// What admission has said about the pod.
	Bounds  string `json:"bounds,omitempty"`  // of LimitRanges and quotas
	Roomy   bool   `json:"roomy,omitempty"`   // a limit that was cut to fit them has been too low
	Refusal string `json:"refusal,omitempty"` // of a policy, until it has been asked about the old template

	// Admitted says that a pod with all containers of the template has been created, also those that need no rehearsal.
	Admitted bool `json:"admitted,omitempty"`

	// User is the ID under which the new image of etcd runs, if the template names none and the runtime has told.
	User string `json:"user,omitempty"`
}

// IsOpen says that there is a Job of this kind for this revision, and that its result still counts.
func (j *Job) IsOpen(kind JobKind, target string) bool {
	if j == nil || j.Over {
		return false
	}
	return j.Kind == kind && j.Target == target
}

// Job is a Job from the announcement of its creation until it is seen to be gone.
type Job struct {
	Kind    JobKind `json:"kind"`
	Name    string  `json:"name"`
	Target  string  `json:"target"`
	Index   int     `json:"index"`             // of the pod that it is about; -1 for JobBefore
	PodUID  string  `json:"podUID,omitempty"`  // for a rehearsal: the pod that is to be replaced
	CronJob string  `json:"cronJob,omitempty"` // for a hook
	Early   bool    `json:"early,omitempty"`   // a rehearsal before the window, which stays on the member's node

	Started   time.Time `json:"started"`           // the first announcement
	Announced time.Time `json:"announced"`         // the latest announcement of a creation or a deletion
	Seen      bool      `json:"seen,omitempty"`    // it has existed, so it is never created again
	Failure   string    `json:"failure,omitempty"` // of a hook; its Job stays, for the log
	Over      bool      `json:"over,omitempty"`    // it only has to be deleted
	Deletes   int       `json:"deletes,omitempty"` // announced so far
}

// Describe names the Job for people.
func (j Job) Describe(set snapshot.Set) string {
	switch j.Kind {
	case JobBefore:
		return "hooks.before (CronJob " + j.CronJob + ")"
	case JobAfterEach:
		return "hooks.afterEach for " + set.PodName(j.Index) + " (CronJob " + j.CronJob + ")"
	default:
		return "the rehearsal for " + set.PodName(j.Index)
	}
}

func (j Job) Reason() Reason {
	if j.Kind == JobRehearsal {
		return ReasonRehearsing
	}
	return ReasonRunningHook
}

// Rehearsal is the result of the rehearsal for one pod.
type Rehearsal struct {
	PodUID  string    `json:"podUID"`
	At      time.Time `json:"at"`
	Failure string    `json:"failure,omitempty"` // empty if it has passed
	Retries int       `json:"retries,omitempty"` // that have failed too
	Final   bool      `json:"final,omitempty"`   // as in guard.Finding

	OtherCause bool `json:"otherCause,omitempty"` // as in JobStatus

	FailsSince time.Time `json:"failsSince,omitzero"` // the first of the failures in a row
}
