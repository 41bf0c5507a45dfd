package deletion

import (
	"cmp"
	"slices"
	"strings"
)

// This file judges a change of the StatefulSet as a deletion of each pod that Kubernetes restarts for it.

// Restarted lists the pods that Kubernetes would restart for an Unlock or a NewTemplate.
func Restarted(p Proposal, f Facts) []Pod {
	return slices.DeleteFunc(slices.Clone(f.Pods), func(pod Pod) bool {
		switch {
		case !pod.Exists, p.Action == NewTemplate && !pod.Unlocked:
			return true
		case p.BackTo != "":
			return pod.Revision == p.BackTo
		}
		return p.Action == Unlock && !pod.NeedsNew
	})
}

// restarts checks one part for all pods before the next, so that the reason is the one that cannot be undone.
func (s subject) restarts() finding {
	if len(s.Pods) == 0 {
		return forbid("nothing is known about the pods")
	}
	pods := Restarted(Proposal{Action: s.action, BackTo: s.backTo}, s.Facts)
	for _, part := range []func(subject) finding{
		subject.claim, subject.data, subject.work, subject.nextTemplate, subject.othersServe,
	} {
		for _, s.pod = range pods {
			found := part(s)
			if why := cmp.Or(found.forbids, strings.Join(found.loses, ", and ")); why != "" {
				return forbid(why)
			}
		}
	}
	voters := slices.DeleteFunc(pods, func(p Pod) bool { return p.HasNoVote })
	if len(voters) > 1 && s.Unpaced != "" {
		return forbid("Kubernetes could stop several members at once, because " + s.Unpaced)
	}
	return finding{}
}

// nextTemplate has what is known against the template. Of one that is yet to be written, nothing is known.
func (s subject) nextTemplate() finding {
	switch pod := s.pod; {
	case s.backTo != "" && s.CurrentIsOutgrown:
		return forbid(pod.Name + " would come back with an older etcd, which can no longer join")
	case s.backTo != "", s.action == NewTemplate:
	case pod.Refusal != "":
		return forbid(pod.Name + " would get a template that is refused: " + pod.Refusal)
	case pod.Flaw != "":
		return forbid(pod.Flaw)
	}
	return finding{}
}

// othersServe is stricter than a quorum, because Kubernetes chooses the moment, and counts a pod that is Ready as up.
// A member that runs without a leader counts too, because it may be the last one with the data.
func (s subject) othersServe() finding {
	mayBeNeeded := s.pod.Runs || !s.pod.HasNoVote
	for _, other := range s.Pods {
		if mayBeNeeded && other.Name != s.pod.Name && !other.Serves {
			return forbid("Kubernetes may restart " + s.pod.Name + " while " + other.Name + " does not serve")
		}
	}
	return finding{}
}
