package roll

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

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

// noteRefusal keeps what a rehearsal says about the template. The Job itself is deleted with the pod that it is for, and
// one that is stuck on an image never gets a result.
func noteRefusal(r *rollout.Record, o Observed) {
	if o.Job == nil || !r.Jobs.Current.IsOpen(rollout.JobRehearsal, r.Target) {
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

// rehearsalCounts is how long the result counts. Each failure doubles it, so that a bad template does not cost a Job every five
// minutes for days.
func rehearsalCounts(r rollout.Rehearsal) time.Duration {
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
	UID        string        // empty unless the Job was found
	Words      string        // of Kubernetes or etcd, on one line
	Version    string        // for Jobs.Version
	Final      bool          // for Rehearsal.Final
	OtherCause bool          // of a rehearsal that does not pass: it is not the template, but for example a quota or a node
	NoNode     bool          // the scheduler finds none for the pod of a rehearsal
	Denied     bool          // etcdroll lacks a permission to read it
	Finished   time.Time     // zero if unknown
	Trial      rollout.Trial // for Jobs.Trial, once a rehearsal's Job has ended
}

// JobDraft says whether the Job with this name can be created.
type JobDraft struct {
	Name       string
	Early      bool   // as in Job
	Problem    string // empty if it can
	Denied     bool   // the problem is a missing permission
	Failure    string // of a rehearsal, if it is known without a Job
	Skipped    string // for Jobs.Skipped
	Dropped    string // for Jobs.Dropped
	NotChecked []string
}

// jobName is the same for all functions that decide from one record. The start of the rollout is part of it, because
// the sequence number begins again when a person removes the record, and an old Job must not answer for a new one.
func (v *view) jobName(kind rollout.JobKind) string {
	const maxLength = 52 // leaves room for the suffixes in the names of the pods
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d %d", v.o.Set.UID, v.target(), v.rec.Started.Unix(), v.o.Record.Seq))
	suffix := fmt.Sprintf("-%s-%x", kind, sum[:5])
	set := v.o.Set.Name
	return strings.TrimRight(set[:min(len(set), maxLength-len(suffix))], "-.") + suffix
}

// rehearsalOverride is the reason for which a person has overridden the rehearsal, or "".
func (o Observed) rehearsalOverride() string {
	return lookup.First(o.Overrides, func(override snapshot.Override) bool {
		return o.Limits.Rehearse && override.Gate == rollout.RehearsalGate && override.ValidFor(o.Snapshot)
	}).Reason
}

// noteOwedHooks makes hooks.afterEach follow each pod that gets the new template, whoever replaces it, and however soon.
func noteOwedHooks(r *rollout.Record, o Observed) {
	if o.Limits.AfterEachHook != "" || r.Dropped.OwesHook { // the settings may be unreadable just now
		forgotten := hooksAreForgotten(r, o)
		r.Jobs.Owed = o.podsWhere(func(i int) bool {
			last, known := lastRevisions(o.Record)[i]
			ranAnother := known && last != r.Target && o.ownsRecord() && o.Record.Target != r.Target
			return o.OutdatedAt(i) || ranAnother || forgotten || slices.Contains(r.Jobs.Owed, i)
		})
	}
}

// carryBackup lets hooks.before count for the next window if it has used up a window for the second time. Otherwise a
// hook that is longer than the window would run in each one, and no member would ever restart.
func carryBackup(r *rollout.Record, o Observed) {
	if opens := o.Schedule.Opens; !opens.IsZero() && r.Jobs.BeforeRuns > 1 && o.Now.Sub(r.Jobs.Before) < beforeLasts {
		r.Jobs.BeforeFor = opens.UTC()
	}
}

// addNotChecked keeps each text once, and only as many as the record and the status have room for.
func addNotChecked(j *rollout.Jobs, texts ...string) {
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
