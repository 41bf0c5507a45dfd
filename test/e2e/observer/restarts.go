package observer

import "time"

// Restart says where the time went in which one member did not answer. Its parts follow each other without a gap.
type Restart struct {
	// Stop is etcd's graceful stop, in which it refuses clients but still votes. Only StartCheap tells it from Removal.
	Stop time.Duration
	// Removal lasts until the old pod is gone.
	Removal time.Duration
	// Creation lasts until Kubernetes has created the new pod.
	Creation time.Duration
	// Start lasts until the kubelet reports the pod's address.
	Start time.Duration
	// Join lasts until the member answers.
	Join time.Duration
}

// Down is the sum of the parts.
func (r Restart) Down() time.Duration { return r.Stop + r.Removal + r.Creation + r.Start + r.Join }

// restartOf returns false if the member has not come back. Pods and samples are sorted by time.
func restartOf(replaced Replacement, pods []PodState, samples []Sample) (Restart, bool) {
	complete := true
	firstPod := func(from time.Time, is func(PodState) bool) time.Time {
		for _, p := range pods {
			if p.Index == replaced.Index && !p.At.Before(from) && is(p) {
				return p.At
			}
		}
		complete = false
		return from
	}
	firstSample := func(from time.Time, is func(Sample) bool) time.Time {
		for _, s := range samples {
			if s.Index == replaced.Index && !s.At.Before(from) && is(s) {
				return s.At
			}
		}
		complete = false
		return from
	}
	refuses := firstSample(replaced.Deleted, func(s Sample) bool { return !s.Answered() })
	ended := firstSample(refuses, func(s Sample) bool { return !s.servesPeers() })
	gone := firstPod(replaced.Deleted, func(p PodState) bool { return p.Deleted })
	created := firstPod(gone, func(p PodState) bool { return !p.Deleted })
	started := firstPod(created, func(p PodState) bool { return p.IP != "" })
	answers := firstSample(started, Sample.Answered)
	return Restart{
		Stop: ended.Sub(refuses),
		// The pod can be gone before the next sample.
		Removal:  max(0, gone.Sub(ended)),
		Creation: created.Sub(gone), Start: started.Sub(created), Join: answers.Sub(started),
	}, complete
}
