package situation

import (
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// DeletedPodGets is "" unless a template is held back. Many procedures of vendors change the template and then
// delete pods, and take for granted that these come back with the change.
func (s Situation) DeletedPodGets() string {
	o, set := s.Observed, s.Observed.Set
	if set.Deleting || set.Replicas == 0 || !set.StatusCurrent() {
		return ""
	}
	old := "the old template (" + set.CurrentRevision + ")"
	switch allGetLatest := o.RecreatesWithNewTemplate() || set.Partition == 0; {
	case !allGetLatest && set.Unlocked():
		return old + "; from " + set.PodName(set.Partition) + " up, the latest"
	case !allGetLatest:
		return old
	case len(o.Outdated()) == 0, s.Phase == rollout.PhaseRolling:
		return ""
	case set.Strategy == snapshot.RollingUpdate && set.Partition == 0:
		return ""
	}
	return "the latest template (" + set.UpdateRevision + ")"
}
