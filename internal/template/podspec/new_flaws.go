package podspec

import (
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

const dropChange = "drop this change, which no pod has yet"

// BlameChange gives other remedies to the flaws that only the template has. The usual ones are for members that run with
// the flaw, and take a restore or a rollout by hand. pods may have nil for a missing one.
func BlameChange(t *snapshot.Template, set *appsv1.StatefulSet, pods []*corev1.Pod, maps ConfigMaps) {
	if t.Data == snapshot.Persistent && len(t.Risks) == 0 {
		return
	}
	running := map[string]snapshot.Template{} // by revision
	for _, pod := range pods {
		if pod == nil {
			continue
		}
		revision := pod.Labels[appsv1.StatefulSetRevisionLabel]
		if revision == set.Status.UpdateRevision {
			running[revision] = *t
		} else if _, isRead := running[revision]; !isRead {
			running[revision] = Template(AsTemplate(set, pod), maps)
		}
	}
	if len(running) == 0 {
		return
	}
	var present []snapshot.Risk
	for _, other := range running {
		present = append(present, other.Risks...)
		t.DataWasPersistent = t.DataWasPersistent || other.Data == snapshot.Persistent
	}
	risks := t.Risks
	t.Risks = nil
	for _, r := range risks {
		if !slices.ContainsFunc(present, func(other snapshot.Risk) bool { return isLike(r, other) }) {
			r.Remedy = remedyOfNewRisk(r)
		}
		t.SetRisk(r)
	}
}

// isLike counts all risks at a stop as one, because a pod that has any of them must not be replaced by a rolling update.
func isLike(r, other snapshot.Risk) bool {
	return HappensAtStop(r) && HappensAtStop(other) || r.Kind == other.Kind && r.Script == other.Script
}

// HappensAtStop says that a new template does not end the risk, because the running pods still have to stop.
func HappensAtStop(r snapshot.Risk) bool {
	return r.Kind == kindStop || r.Script != "" && r.Code != snapshot.CodeScriptUnreadable
}

func remedyOfNewRisk(r snapshot.Risk) string {
	switch {
	case r.Kind == kindStop:
		return dropChange
	case HappensAtStop(r):
		return "find out what it does. If it removes the member or deletes its data, " + dropChange
	}
	return dropChange + ", or " + r.Remedy
}
