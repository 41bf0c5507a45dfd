package guard

import (
	"fmt"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// statusCurrent passes when the StatefulSet is not being deleted and its controller has
// processed the latest spec. Before that, the revisions in the status are outdated.
func statusCurrent(s snapshot.Snapshot, _ snapshot.Plan) Finding {
	if s.Set.Deleting {
		return fail("the StatefulSet is being deleted", "not being deleted").
			advising(advice.Say("When it is gone, follow " + runbook.Address + "the-statefulset-was-deleted"))
	}
	measured := fmt.Sprintf("observed generation %d of %d", s.Set.ObservedGeneration, s.Set.Generation)
	if !s.Set.StatusCurrent() {
		return fail(measured, "equal, with an update revision")
	}
	return pass(measured, "equal")
}

// statefulSetSupported passes when the settings of the StatefulSet allow its pods to be
// replaced one at a time.
func statefulSetSupported(s snapshot.Snapshot, _ snapshot.Plan) Finding {
	set := s.Set
	switch {
	case set.Strategy == snapshot.StrategyUnknown:
		return fail("unknown update strategy", "RollingUpdate or OnDelete")
	case set.Management == snapshot.ManagementUnknown:
		return fail("unknown pod management policy", "OrderedReady or Parallel")
	case set.Replicas < 1 || set.Replicas > snapshot.MaxReplicas:
		return fail(fmt.Sprintf("replicas %d", set.Replicas), fmt.Sprintf("1 to %d", snapshot.MaxReplicas))
	case set.Strategy == snapshot.RollingUpdate && set.MaxUnavailable != 1:
		return fail(fmt.Sprintf("rollingUpdate.maxUnavailable resolves to %d", set.MaxUnavailable), "1").
			advising(advice.Say("Remove rollingUpdate.maxUnavailable from the StatefulSet."))
	case set.StatusCurrent() && set.StatusReplicas > set.Replicas: // an outdated status says nothing about scaling
		return fail(fmt.Sprintf("%d pods for %d replicas: scaling down", set.StatusReplicas, set.Replicas), "no scaling under way")
	}
	return pass(fmt.Sprintf("%d replicas", set.Replicas), fmt.Sprintf("1 to %d, one at a time", snapshot.MaxReplicas))
}

// podsReady passes when every pod exists and is Ready. A pod that is already broken does
// not block its own replacement. The pods themselves are checked, because the status of
// the StatefulSet counts a terminating pod as ready.
func podsReady(s snapshot.Snapshot, p snapshot.Plan) Finding {
	const threshold = "every pod present, Ready, none terminating"
	if s.Set.Replicas < 1 {
		return fail("no replicas", threshold)
	}
	var problems []fault
	for i := range s.Set.PodCount() {
		if problem := podProblem(s.Pod(i)); problem != "" && !p.MayBeDown(i) && !s.Up(i) {
			problems = append(problems, fault{text: s.Set.PodName(i) + " " + problem, pods: snapshot.PodSetOf(i)})
		}
	}
	if len(problems) > 0 {
		f := failWith(problems, threshold)
		return f.advising(podAdvice(s, f.Pods.First()))
	}
	return pass("every pod is Ready", threshold)
}

func podAdvice(s snapshot.Snapshot, i int) advice.Advice {
	switch pod, name := s.Pod(i), s.Set.PodName(i); {
	case !pod.Exists:
		return advice.Say("Wait until Kubernetes has created "+name+".").Run("If it does not", "kubectl describe statefulset NAME")
	case pod.Terminating && pod.HeldBy == "":
		return advice.Say("Wait until "+name+" has restarted.").Run("If it does not stop", "kubectl describe pod POD")
	default:
		return advice.Say("Repair "+name+".").Run("To see what is wrong", "kubectl describe pod POD")
	}
}

// podProblem says why a pod is not usable; "" when it is usable.
func podProblem(p snapshot.Pod) string {
	switch {
	case !p.Exists:
		return "is missing"
	case !p.Owned:
		return "belongs to another owner"
	case p.HeldBy != "":
		return "is terminating, and the finalizer " + p.HeldBy + " keeps it"
	case p.Terminating:
		return safetext.WithDetail("is terminating", p.Disruption)
	case !p.Ready:
		return safetext.WithDetail("is not Ready", p.Detail)
	}
	return ""
}

// readyLongEnough passes when every pod has been Ready long enough to trust it.
func readyLongEnough(s snapshot.Snapshot, p snapshot.Plan) Finding {
	need := s.Limits.ReadyTime(s.Set.MinReady)
	threshold := "Ready for " + need.String()
	newest, shortest := -1, time.Duration(0) // the pod that has been Ready for the shortest time
	for i := range s.Set.PodCount() {
		if ready := ReadyFor(s, i); !p.MayBeDown(i) && (newest < 0 || ready < shortest) {
			newest, shortest = i, ready
		}
	}
	if newest < 0 { // the only pod is the broken one to replace
		return pass("no other pod", threshold)
	}
	measured := fmt.Sprintf("%s Ready for %s", s.Set.PodName(newest), shortest.Truncate(time.Second))
	if i, probation := onProbation(s, p); i >= 0 && s.Up(newest) {
		measured = fmt.Sprintf("%s Ready for %s, and its liveness probe, unproven on this template, needs %s to fail", s.Set.PodName(i), ReadyFor(s, i).Truncate(time.Second), probation)
		f := failWith([]fault{{text: measured, pods: snapshot.PodSetOf(i)}}, "Ready for "+probation.String())
		if pod := s.Pod(i); !pod.Started.IsZero() && !pod.FirstRun {
			f.Code, f.Measured = snapshot.CodeRestartedOnProbation, measured+"; etcd was restarted in this pod, so check that probe"
		}
		return f
	}
	if !s.Up(newest) || shortest < need {
		return failWith([]fault{{text: measured, pods: snapshot.PodSetOf(newest)}}, threshold)
	}
	return pass(measured, threshold)
}

// Probation says that a changed liveness probe has not proved harmless in any updated pod yet.
func Probation(s snapshot.Snapshot) bool {
	_, probation := onProbation(s, snapshot.HealthOnly)
	return probation > 0
}

// onProbation returns the updated pod that has been Ready longest, if a changed liveness probe could still kill it;
// otherwise -1. A pod that is down does not wait for that.
func onProbation(s snapshot.Snapshot, p snapshot.Plan) (pod int, probation time.Duration) {
	pod = -1
	for i, successor := range s.Successors {
		if s.Set.Outdated(s.Pod(i)) {
			probation = max(probation, successor.Probation)
		} else if s.Up(i) && (pod < 0 || ReadyFor(s, i) > ReadyFor(s, pod)) {
			pod = i
		}
	}
	if ReadyFor(s, pod) >= probation || p.PodBroken && s.Member(p.Pod).Read != snapshot.Yes {
		return -1, 0
	}
	return pod, probation
}

// ReadyFor is how long pod i has been Ready; 0 when it is not Ready or the time is
// unknown. The time starts again when a container restarts. If the clocks of the nodes
// differ, a pod may seem to have become Ready in the future. That counts as 0.
func ReadyFor(s snapshot.Snapshot, i int) time.Duration {
	p := s.Pod(i)
	if !s.Up(i) || p.UpSince().IsZero() {
		return 0
	}
	return max(0, s.Now.Sub(p.UpSince()))
}
