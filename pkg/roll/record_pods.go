package roll

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file records what the classifier needs, and one observation cannot show.

// noteMissingPod records since when Kubernetes fails to create a pod, because a pod that does not exist has no time of its
// own. A step has its own deadline, until another template comes.
func noteMissingPod(r *rollout.Record, o *Observed) {
	if o.OnlyMetadata { // which does not show whether a pod is held back
		return
	}
	missing := o.anyPod(func(i int) bool {
		return !o.Pod(i).Exists && !o.heldBack(i) && (!awaitsPod(*r, i) || r.Step.Target != r.Target)
	})
	since := cmp.Or(r.MissingSince, o.Now)
	// While a person is awaited, the ready timeout does not run. But it stays true that the template has come later.
	if r.MissingSince = since; !missing || r.Done || o.Set.Unlocked() || o.NeedsPerson() && since.After(r.Started) {
		r.MissingSince = time.Time{}
	}
}

// IsOverdue says that the pod is missing for longer than a replacement takes, although no lower one holds it back.
func (o *Observed) IsOverdue(i int) bool {
	return !o.Pod(i).Exists && !o.heldBack(i) && o.hasLasted(o.Record.MissingSince, o.Limits.ReplaceWindow)
}

// confirmSilenceAfter is longer than a check of the members takes, so a confirmed silence rests on at least two.
const confirmSilenceAfter = 10 * time.Second

func (o *Observed) silenceConfirmed(i int) bool {
	return !serves(o.Member(i)) && o.hasLasted(o.silentSince(o.Pod(i).UID), confirmSilenceAfter)
}

// Two lost answers with no check between them are no silence. So the record also shows that the checks went on, until
// the silence has lasted for HealthTimeout. Writing it for ever would cost more than it tells.
const (
	noteChecksEvery = 20 * time.Second
	gapInChecks     = time.Minute
)

// silentSince is zero if no silence is recorded for the pod, or if the checks had a gap.
func (o *Observed) silentSince(podUID string) time.Time {
	since := o.Record.SilentSince[podUID]
	if o.uncheckedFor(since) >= gapInChecks {
		return time.Time{}
	}
	return since
}

// uncheckedFor is how long the record shows no check of a silence. It is 0 once that was watched for long enough.
func (o *Observed) uncheckedFor(silentSince time.Time) time.Duration {
	watched := max(0, o.Record.SilenceChecked.Sub(silentSince))
	if watched >= o.Limits.HealthTimeout {
		return 0
	}
	return o.Now.Sub(silentSince) - watched
}

// noteSilences records since when members that may run have not served. One good answer ends a silence.
func noteSilences(r *rollout.Record, o *Observed) {
	if o.NeedsPerson() || len(o.Outdated()) == 0 { // nobody may ask again, so a good answer would be missed
		r.SilentSince, r.SilenceChecked = nil, time.Time{}
		return
	}
	if !o.Probed {
		return
	}
	r.SilentSince = nil
	for i, pod := range o.Pods {
		switch f := o.factsOf(i); {
		case f.serves, !f.etcdMayRun, f.deletionChangesNothing, f.busyWith != "":
		case !f.someMemberServes && (f.ready || o.Set.Replicas > 2):
			// etcdroll itself may be cut off. Only with one or two members does one unready pod explain that none serves.
		case r.Step.Replaces() && !o.OutdatedAt(i): // the step watches the new pods, and has its own deadlines
		default:
			r.SilentSince = copied(r.SilentSince)
			r.SilentSince[pod.UID] = cmp.Or(o.silentSince(pod.UID), o.Now)
			if o.uncheckedFor(r.SilentSince[pod.UID]) >= noteChecksEvery {
				r.SilenceChecked = o.Now
			}
		}
	}
	if r.SilentSince == nil {
		r.SilenceChecked = time.Time{}
	}
}

// notePlacements remembers the digests of the template for each revision that is in use. A pod does not show it, because
// admission adds tolerations, requests and selectors.
func notePlacements(r *rollout.Record, o *Observed) {
	if o.OnlyMetadata || o.Template.Placement == "" || !o.Set.StatusCurrent() {
		return
	}
	inUse := append(o.podRevisions(), o.Set.CurrentRevision)
	r.Placements = withDigest(r.Placements, inUse, o.Set.UpdateRevision, o.Template.Placement)
	r.Parts = withDigest(r.Parts, inUse, o.Set.UpdateRevision, o.Template.Parts)
}

func withDigest[D any](known map[string]D, inUse []string, revision string, digest D) map[string]D {
	known = copied(known)
	maps.DeleteFunc(known, func(revision string, _ D) bool { return !slices.Contains(inUse, revision) })
	known[revision] = digest
	return known
}

// lacksParts says that an earlier release has written the record. The parts of a template can be read only until the next
// one comes, so they are worth one write.
func (o *Observed) lacksParts() bool {
	_, hasParts := o.Record.Parts[o.Set.UpdateRevision]
	return o.Converged() && !hasParts && o.Record.Placements[o.Set.UpdateRevision] != ""
}

func (o *Observed) podRevisions() []string {
	return lookup.Map(o.Pods, func(p snapshot.Pod) string { return p.Revision })
}
