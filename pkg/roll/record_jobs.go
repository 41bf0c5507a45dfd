package roll

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/pkg/guard"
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
const RehearsalGate guard.Gate = "Rehearsal"

const (
	// rehearsalLasts is how long a result counts. An autoscaler removes an empty node, and a person repairs a cause.
	rehearsalLasts = 5 * time.Minute
	// emptyNodeLasts is how long Karpenter keeps the node of a rehearsal by default. A longer hooks.before needs another one.
	emptyNodeLasts = 15 * time.Second
	// newNodeTakes is the least time that we expect a rehearsal to take if an autoscaler must add a node for it.
	newNodeTakes = 15 * time.Second
	// beforeLasts is how old a backup may be when the first member stops.
	beforeLasts = time.Hour
	// In the first day, somebody is probably about to supply what a rehearsal lacks. With the minute between two events of
	// the trigger, and the Job itself, it is then tried every ten minutes.
	firstDay, retryInFirstDay = 24 * time.Hour, 8 * time.Minute
)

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

	Early   bool      `json:"early,omitempty"`   // the last Job was an early trial, with which a rollout has not begun
	Tried   time.Time `json:"tried,omitzero"`    // when the early trial has ended without a failure
	Untried string    `json:"untried,omitempty"` // why a rollout that waits has had no trial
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

// Begun says that the rollout runs a Job, or has run one.
func (j Jobs) Begun() bool {
	hasRehearsed := j.Rehearsals > 0 || j.Undecided > 0 || j.Skipped != ""
	return !j.Early && (j.Current != nil || hasRehearsed || !j.Before.IsZero())
}

// failedForGood stays true during a retry. Only a rehearsal that passes ends it.
func (j Jobs) failedForGood() bool { return j.Rehearsal != nil && j.Rehearsal.Final }

// objects says that the last rehearsal has not passed, for whatever cause.
func (j Jobs) objects() bool {
	return j.Refused || j.NoNode || j.Rehearsal != nil && j.Rehearsal.Failure != ""
}

// underWay is also true between two Jobs of one rehearsal.
func (j Jobs) underWay() bool { return j.Undecided > 0 || j.Current != nil && !j.Current.Over }

// rehearsalRefused says that a Job has failed because of the template, even if its rehearsal has no result yet.
func (j Jobs) rehearsalRefused() bool { return j.Refused || j.resultBlamesTemplate() }

// resultBlamesTemplate says that the last finished rehearsal has failed, and that nothing points to another cause than the
// template. Older releases of etcdroll did not record OtherCause, so all their failures count.
func (j Jobs) resultBlamesTemplate() bool {
	return j.Rehearsal != nil && j.Rehearsal.Failure != "" && !j.Rehearsal.OtherCause
}

// maySkipEarlyTrial is asked when a Job of the early trial could not run. It says that the trial may then end as skipped,
// because that erases no refusal of the template.
func (j Jobs) maySkipEarlyTrial() bool {
	if isBetweenJobs := j.Undecided > 0; isBetweenJobs {
		// A first Job has failed, and the next was to show why. That failure proves nothing: it ran on the member's present
		// node, which may be the cause, and the rehearsal in the window tries again. So only a finished result blocks. But
		// Refused stays, so that no repair uses the template before a rehearsal has passed.
		return !j.resultBlamesTemplate()
	}
	return !j.rehearsalRefused()
}

func (j Jobs) afterEachFailed(target string) bool {
	return j.Current.isOpen(JobAfterEach, target) && j.Current.Failure != ""
}

// isOpen says that there is a Job of this kind for this revision, and that its result still counts.
func (j *Job) isOpen(kind JobKind, target string) bool {
	if j == nil || j.Over {
		return false
	}
	return j.Kind == kind && j.Target == target
}

// noteRefusal keeps what a rehearsal says about the template. The Job itself is deleted with the pod that it is for, and
// one that is stuck on an image never gets a result.
func (r *Record) noteRefusal(o Observed) {
	if o.Job == nil || !r.Jobs.Current.isOpen(JobRehearsal, r.Target) {
		return
	}
	started := r.Jobs.Current.Started
	fails := o.Job.State == JobStuck || o.Job.State == JobFailed || o.Job.State == JobUndecided
	neverStarts := o.Job.State == JobRunning && o.hasLasted(started, o.Limits.ReadyTimeout)
	switch {
	case o.Job.State == JobPassed && r.Jobs.Current.Early: // it has not tried the node
		r.Jobs.Refused = false
	case o.Job.State == JobPassed:
		r.Jobs.Refused, r.Jobs.NoNode, r.Jobs.RefusedAt, r.Jobs.Retried = false, false, time.Time{}, time.Time{}
	case fails && !o.Job.OtherCause:
		r.Jobs.Refused, r.Jobs.RefusedAt = true, started
	case r.Jobs.Current.Early: // it asks for no node
	case o.Job.NoNode, neverStarts:
		r.Jobs.NoNode, r.Jobs.RefusedAt = true, started
	}
}

func (j Jobs) hasSameObjection(other Jobs) bool {
	return j.Refused == other.Refused && j.NoNode == other.NoNode && j.RefusedAt.Equal(other.RefusedAt)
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

// lasts is how long the result counts. Each failure doubles it, so that a bad template does not cost a Job every five
// minutes for days.
func (r Rehearsal) lasts() time.Duration {
	doubled := rehearsalLasts << min(max(0, r.Retries), 6)
	if !r.Final && r.At.Sub(r.FailsSince) < firstDay {
		return min(doubled, retryInFirstDay)
	}
	return doubled
}

// JobState is how far a Job has come.
type JobState uint8

// The states of a Job.
const (
	JobUnknown JobState = iota // it, or its pods, could not be read
	JobAbsent
	JobRunning // or waits for a node
	JobStuck   // on something that Kubernetes retries
	JobFailed
	JobPassed
	JobUndecided // a rehearsal needs another Job for its verdict
	JobSkipped   // a rehearsal cannot take place, for a cause that the new pod of the member will not meet
)

// JobStatus is what was read about Jobs.Current.
type JobStatus struct {
	At         time.Time // Now before it was read
	State      JobState
	UID        string    // empty unless the Job was found
	Words      string    // of Kubernetes or etcd, on one line
	Version    string    // for Jobs.Version
	Final      bool      // for Rehearsal.Final
	OtherCause bool      // of a rehearsal that does not pass: it is not the template, but for example a quota or a node
	NoNode     bool      // the scheduler finds none for the pod of a rehearsal
	Denied     bool      // etcdroll lacks a permission to read it
	Finished   time.Time // zero if unknown
	Trial      Trial     // for Jobs.Trial, once a rehearsal's Job has ended
}

// JobDraft says whether the Job with this name can be created.
type JobDraft struct {
	Name       string
	Early      bool   // as in Job
	Problem    string // empty if it can
	Failure    string // of a rehearsal, if it is known without a Job
	Skipped    string // for Jobs.Skipped
	Dropped    string // for Jobs.Dropped
	NotChecked []string
}

// Describe names the Job for people.
func (j Job) Describe(set guard.Set) string {
	switch j.Kind {
	case JobBefore:
		return "hooks.before (CronJob " + j.CronJob + ")"
	case JobAfterEach:
		return "hooks.afterEach for " + set.PodName(j.Index) + " (CronJob " + j.CronJob + ")"
	default:
		return "the rehearsal for " + set.PodName(j.Index)
	}
}

// jobName is the same for all functions that decide from one record. The start of the rollout is part of it, because
// the sequence number begins again when a person removes the record, and an old Job must not answer for a new one.
func (v *view) jobName(kind JobKind) string {
	const maxLength = 52 // leaves room for the suffixes in the names of the pods
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d %d", v.o.Set.UID, v.target(), v.rec.Started.Unix(), v.o.Record.Seq))
	suffix := fmt.Sprintf("-%s-%x", kind, sum[:5])
	set := v.o.Set.Name
	return strings.TrimRight(set[:min(len(set), maxLength-len(suffix))], "-.") + suffix
}

// rehearsalOverride is the reason for which a person has overridden the rehearsal, or "".
func (o Observed) rehearsalOverride() string {
	return lookup.First(o.Overrides, func(override guard.Override) bool {
		return o.Limits.Rehearse && override.Gate == RehearsalGate && override.ValidFor(o.Snapshot)
	}).Reason
}

// noteOverride keeps an override that was used for the history. Without a reason there is none.
func (r *Record) noteOverride(gate guard.Gate, reason string) {
	if line := string(gate) + ": " + reason; reason != "" && !slices.Contains(r.Overrides, line) {
		r.Overrides = append(r.Overrides, line)
	}
}

// noteOwedHooks makes hooks.afterEach follow each pod that gets the new template, whoever replaces it, and however soon.
func (r *Record) noteOwedHooks(o Observed) {
	if o.Limits.AfterEachHook != "" || r.Dropped.OwesHook { // the settings may be unreadable just now
		forgotten := r.hooksAreForgotten(o)
		r.Jobs.Owed = o.podsWhere(func(i int) bool {
			last, known := o.Record.lastRevisions()[i]
			ranAnother := known && last != r.Target && o.ownsRecord() && o.Record.Target != r.Target
			return o.OutdatedAt(i) || ranAnother || forgotten || slices.Contains(r.Jobs.Owed, i)
		})
	}
}

// carryBackup lets hooks.before count for the next window if it has used up a window for the second time. Otherwise a
// hook that is longer than the window would run in each one, and no member would ever restart.
func (r *Record) carryBackup(o Observed) {
	if opens := o.Schedule.Opens; !opens.IsZero() && r.Jobs.BeforeRuns > 1 && o.Now.Sub(r.Jobs.Before) < beforeLasts {
		r.Jobs.BeforeFor = opens.UTC()
	}
}

// addNotChecked keeps each text once, and only as many as the record and the status have room for.
func (j *Jobs) addNotChecked(texts ...string) {
	const most, longest, more = 8, 200, "and more"
	j.NotChecked = slices.Clone(j.NotChecked)
	for _, text := range texts {
		switch text = shortened(text, longest); {
		case text == "" || slices.Contains(j.NotChecked, text):
		case len(j.NotChecked) < most:
			j.NotChecked = append(j.NotChecked, text)
		case len(j.NotChecked) == most:
			j.NotChecked = append(j.NotChecked, more)
		}
	}
}

// summary is what the history shows about the Jobs of a rollout.
func (j Jobs) summary() Jobs {
	return Jobs{
		Rehearsals: j.Rehearsals, FirstPassed: j.FirstPassed, NotChecked: j.NotChecked, Version: j.Version,
		Trial: Trial{Stage: j.Trial.Stage}, Skipped: j.Skipped, Dropped: j.Dropped, Before: j.Before,
	}
}

func (j Job) reason() Reason {
	if j.Kind == JobRehearsal {
		return ReasonRehearsing
	}
	return ReasonRunningHook
}
