package roll

import (
	"cmp"
	"time"
)

// This file records what the classifier needs, and one observation cannot show.

// noteMissingPod records since when Kubernetes fails to create a pod from the old template, because a pod that does not
// exist has no time of its own.
func (r *Record) noteMissingPod(o *Observed) {
	if o.OnlyMetadata { // which does not show whether a pod is held back
		return
	}
	missing := o.anyPod(func(i int) bool { return !o.Pod(i).Exists && !o.heldBack(i) && !r.replacing(i) })
	getsOldTemplate := !o.RecreatesWithNewTemplate() && !o.Set.Unlocked()
	if missing && getsOldTemplate && !o.NeedsPerson() {
		r.MissingSince = cmp.Or(r.MissingSince, o.Now)
	} else {
		r.MissingSince = time.Time{}
	}
}

// confirmSilenceAfter is longer than a check of the members takes, so a confirmed silence rests on at least two.
const confirmSilenceAfter = 10 * time.Second

func (o *Observed) silenceConfirmed(i int) bool {
	return !serves(o.Member(i)) && o.hasLasted(o.Record.SilentSince[o.Pod(i).UID], confirmSilenceAfter)
}

// noteSilences records since when members that may run have not served. One good answer ends a silence.
func (r *Record) noteSilences(o *Observed) {
	if o.NeedsPerson() || len(o.Outdated()) == 0 { // nobody may ask again, so a good answer would be missed
		r.SilentSince = nil
		return
	}
	if !o.Probed {
		return
	}
	earlier := r.SilentSince
	r.SilentSince = nil
	for i, pod := range o.Pods {
		switch f := o.factsOf(i); {
		case f.serves, !f.etcdMayRun, f.deletionChangesNothing:
		case !f.someMemberServes && (f.ready || o.Set.Replicas > 2):
			// etcdroll itself may be cut off. Only with one or two members does one unready pod explain that none serves.
		case r.Step.replaces() && !o.OutdatedAt(i): // the step watches the new pods, and has its own deadlines
		default:
			r.SilentSince = copied(r.SilentSince)
			r.SilentSince[pod.UID] = cmp.Or(earlier[pod.UID], o.Now)
		}
	}
}

// notePlacements remembers Template.Placement for each revision that is in use. A pod does not show it, because
// admission adds tolerations, requests and selectors.
func (r *Record) notePlacements(o *Observed) {
	if o.OnlyMetadata || o.Template.Placement == "" || !o.Set.StatusCurrent() {
		return
	}
	inUse := map[string]string{}
	keep := func(revision string) {
		if placement, known := r.Placements[revision]; known {
			inUse[revision] = placement
		}
	}
	keep(o.Set.CurrentRevision)
	for _, pod := range o.Pods {
		keep(pod.Revision)
	}
	inUse[o.Set.UpdateRevision] = o.Template.Placement
	r.Placements = inUse
}
