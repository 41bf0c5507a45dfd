package snapshot

import "slices"

// Remarks are what people should know about a template, although they refuse nothing.
type Remarks struct {
	Warnings []string `json:"warnings,omitempty"` // they still hold when all pods run the template
	Notes    []string `json:"notes,omitempty"`    // about the rollout itself
}

// Remarks are in the words of the highest outdated pod that has some, because the others would repeat them. isKnown is
// false if no such pod was compared with its successor. In a StatefulSet without pods, the new ones count.
func (s Snapshot) Remarks() (r Remarks, isKnown bool) {
	isEmpty := !slices.ContainsFunc(s.Pods, func(p Pod) bool { return p.Exists })
	for i, successor := range slices.Backward(s.Successors) {
		if !isEmpty && !s.Set.Outdated(s.Pod(i)) {
			continue
		}
		isKnown = true
		if len(r.Warnings) == 0 {
			r.Warnings = successor.Warnings
		}
		if len(r.Notes) == 0 {
			r.Notes = successor.Notes
		}
	}
	return r, isKnown
}
