package report

import (
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/manifest"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// This file has what differs for a StatefulSet that etcdroll does not manage. Its faults are the same, but no function
// holds a changed template back, or gives it to a broken pod.

// runsEtcd keeps the command from connecting to the pods of another program, and from advising on them.
func runsEtcd(set *appsv1.StatefulSet) bool { return manifest.Objects{}.IsForEtcdroll(set) }

// addWhoManages offers adopt only for a healthy etcd, because adopt refuses any other.
func (s *Status) addWhoManages() {
	const notManaged = "etcdroll does not manage this StatefulSet"
	switch {
	case !s.runsEtcd:
		s.addNote(guard.Say(notManaged + ", and finds no etcd in its template."))
	case s.operator != "":
		s.addNote(guard.Say(notManaged + ". An operator does (" + s.operator + ")."))
	case s.Healthy && s.Cause == "":
		s.addNote(guard.Say(notManaged+".").Run("If you want it to guard the rollouts", s.Command("adopt")))
	case s.Cause != "" && s.Lock == "open":
		s.addNote(guard.Say(notManaged + ", so Kubernetes may restart healthy members as soon as the template changes."))
	default:
		s.addNote(guard.Say(notManaged + ", so it restarts and repairs nothing by itself."))
	}
}

// besideTheOperator are the remedies that change nothing that an operator owns.
var besideTheOperator = []diagnosis.Action{
	diagnosis.SupplyVolume, diagnosis.SupplyImage, diagnosis.UncordonNode, diagnosis.RepairNetwork, diagnosis.ChooseCopy,
}

// withoutEtcdroll changes the remedies that count on the function, or that would work against an operator.
func (found faults) withoutEtcdroll(set *appsv1.StatefulSet, c diagnosis.Cluster) {
	for _, list := range [][]diagnosis.Finding{found.claims, found.ofData, found.troubles, found.leftOver} {
		for i, f := range list {
			switch action := f.Remedy.Action; {
			case plugin.OperatorOf(set) == "":
				list[i].Remedy = byHand(f, c)
			case action == diagnosis.RetainVolume:
				list[i].Remedy.Text = "Do not restart it. Retain the volume, and then repair the claim through its operator."
			case !slices.Contains(besideTheOperator, action):
				list[i].Remedy = diagnosis.Investigate.With(plugin.LeaveToOperator(set))
			}
		}
	}
}

// byHand adds the steps that the function would take.
func byHand(f diagnosis.Finding, c diagnosis.Cluster) diagnosis.Remedy {
	remedy, pod := f.Remedy, c.Deletion.Pod(f.Subject)
	isStuck, hasEarlier := isStuckOnEarlierTemplate(f, c), f.Subject+" still has an earlier template"
	findsNoQuorum := f.Cause == diagnosis.CutOff && pod.NeedsNew && !diagnosis.AnyAnswers(c.Snapshot)
	switch {
	case (isStuck || findsNoQuorum) && !pod.GetsNew:
		remedy.Text += " " + hasEarlier + ", because of the partition. If the latest one is the cure, " +
			"set the update strategy OnDelete, which restarts no pod, and run status again. " +
			"Any pod that is deleted or evicted then gets it too."
		return remedy
	case isStuck:
		ruling := deletion.Judge(deletion.Proposal{Action: deletion.Delete, Pod: f.Subject}, c.DeletionFacts())
		if ruling.Answer != deletion.Forbidden {
			text := strings.TrimSpace(hasEarlier + ". " + ruling.Caution())
			// Few templates cure a volume, so its own repair comes first.
			if f.Cause == diagnosis.VolumeUnusable {
				text = remedy.Text + " " + text
			}
			return diagnosis.RestartPod.With(guard.Say(text).Run(ruling.Aim("If the latest one is the cure"), ruling.Command))
		}
		remedy.Text += " " + hasEarlier + ", but do not delete it: " + ruling.Why + "."
	}
	if remedy.Action == diagnosis.RepairProbe {
		return c.ChangeOfTemplate(remedy, "")
	}
	return remedy
}

// isStuckOnEarlierTemplate finds the pod that Kubernetes leaves broken after the template was corrected or reverted.
func isStuckOnEarlierTemplate(f diagnosis.Finding, c diagnosis.Cluster) bool {
	curable := []diagnosis.Cause{
		diagnosis.NoNode, diagnosis.ImageMissing, diagnosis.SetUpFails, diagnosis.OutOfMemory, diagnosis.ProbeFails,
		diagnosis.Crashes, diagnosis.VolumeUnusable, diagnosis.SidecarFails,
	}
	pod := c.Deletion.Pod(f.Subject)
	return pod.NeedsNew && !pod.Serves && slices.Contains(curable, f.Cause)
}

// addStopHazard qualifies all advice that leads to a restart, such as for a CA, the quota or the nodes. On a managed
// StatefulSet, the gates do that.
func (s *Status) addStopHazard(c diagnosis.Cluster) {
	if hazard := c.StopHazard(); hazard != "" && s.operator == "" {
		s.addNote(guard.Say("save a snapshot before you restart a pod or change the template, which can cost members: " + hazard + "."))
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

// spaceAdviceByHand does without the command disarm, which is for managed StatefulSets.
func (d causeFinder) spaceAdviceByHand() guard.Advice {
	if d.operator != "" {
		return plugin.LeaveToOperator(d.set)
	}
	if room := guard.JudgeGate(guard.DatabaseBelowQuota, d.o.Snapshot, guard.HealthOnly); !room.Passed {
		return guard.Say(room.Advice.Text + " Then disarm the alarm.")
	}
	if lookup.Find(d.o.Alarms, func(a guard.Alarm) bool { return a.Kind != guard.AlarmNoSpace }) != nil {
		return guard.Say("Deal with the other alarm first, because etcdctl disarms all of them at once.")
	}
	return guard.Say("Every database has room again.").Run("To allow writes again", "etcdctl alarm disarm")
}
