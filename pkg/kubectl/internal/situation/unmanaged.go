package situation

import (
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// This file has what differs for a StatefulSet that etcdroll does not manage. Its faults are the same, but no function
// holds a changed template back, or gives it to a broken pod.

// runsEtcd keeps the command from advising on the pods of another program.
func (s Situation) runsEtcd() bool {
	return s.Observed.Set.Managed || manifest.Objects{}.IsForEtcdroll(s.Set)
}

// Operator is "" for a managed StatefulSet, whose user has chosen etcdroll.
func (s Situation) Operator() string {
	if s.Observed.Set.Managed {
		return ""
	}
	return plugin.OperatorOf(s.Set)
}

// addWhoManages offers adopt only for a healthy etcd, because adopt refuses any other.
func (s *Situation) addWhoManages() {
	const notManaged = "etcdroll does not manage this StatefulSet"
	switch {
	case s.Phase != PhaseUnmanaged:
	case !s.runsEtcd():
		s.addNote(advice.Say(notManaged + ", and finds no etcd in its template."))
	case s.Operator() != "":
		s.addNote(advice.Say(notManaged + ". An operator does (" + s.Operator() + ")."))
	case s.Healthy && !s.Cause.Exists():
		s.addNote(s.run(notManaged+".", "If you want it to guard the rollouts", "adopt NAME"))
	case s.Cause.Exists() && s.Observed.Set.Unlocked():
		s.addNote(advice.Say(notManaged + ", so Kubernetes may restart healthy members as soon as the template changes."))
	default:
		s.addNote(advice.Say(notManaged + ", so it restarts and repairs nothing by itself."))
	}
}

// besideTheOperator are the remedies that change nothing that an operator owns.
var besideTheOperator = []diagnosis.Action{
	diagnosis.SupplyVolume, diagnosis.SupplyImage, diagnosis.UncordonNode, diagnosis.RepairNetwork, diagnosis.ChooseCopy,
}

// leaveToOperator changes the remedies that would work against an operator.
func (found faults) leaveToOperator(set *appsv1.StatefulSet) {
	for _, list := range [][]diagnosis.Finding{found.claims, found.ofData, found.troubles, found.leftOver} {
		for i, f := range list {
			switch action := f.Remedy.Action; {
			case action == diagnosis.RetainVolume:
				list[i].Remedy.Text = "Do not restart it. Retain the volume, and then repair the claim through its operator."
			case !slices.Contains(besideTheOperator, action):
				list[i].Remedy = diagnosis.Investigate.With(plugin.LeaveToOperator(set))
			}
		}
	}
}

// addStopHazard qualifies all advice that leads to a restart, such as for a CA, the quota or the nodes. On a managed
// StatefulSet, the gates do that.
func (s *Situation) addStopHazard(c diagnosis.Cluster) {
	if hazard := c.StopHazard(); hazard != "" && !c.Set.Managed {
		s.addNote(advice.Say("save a snapshot before you restart a pod or change the template, which can cost members: " + hazard + "."))
	}
}

// replacedByKubernetes names the pod that an ordinary rolling update is replacing; "" if there is none.
func replacedByKubernetes(o roll.Observed) string {
	const usualStart = time.Minute
	if !o.Set.Unlocked() || o.Set.CurrentRevision == o.Set.UpdateRevision {
		return ""
	}
	for i, pod := range slices.Backward(o.Pods) {
		switch {
		case !pod.Exists, pod.NodeSilent:
			return ""
		case o.OutdatedAt(i) && pod.Terminating:
			return o.Set.PodName(i)
		case o.OutdatedAt(i):
			return ""
		case diagnosis.WhyDown(o.Snapshot, i) != "" && o.Now.Sub(pod.Created) < usualStart:
			return o.Set.PodName(i)
		}
	}
	return ""
}
