package sim

import (
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// sidecar is the failure of a second container. It makes the pod unready, and does no harm to the member.
type sidecar struct {
	until   int              // tick
	trouble snapshot.Trouble // CrashLoop, or none if only its probe fails
	podUID  int              // the pod that fails; 0 if a new pod fails too
}

// sidecarTurn lets the sidecar of one pod fail, or those of all pods.
func (w *world) sidecarTurn() {
	if !w.sidecars || !w.faultsOn {
		return
	}
	if w.chance(0.01) {
		failure := sidecar{until: w.tick + w.between(8, 200), trouble: oneOf(w.dice, snapshot.NoTrouble, snapshot.CrashLoop)}
		victim, everywhere, newPodHelps := w.IntN(w.replicas), w.chance(0.3), w.chance(0.6)
		for i := range w.replicas {
			if i != victim && !everywhere {
				continue
			}
			if newPodHelps {
				failure.podUID = w.pods[i].uid
			}
			w.failedSidecars[i] = failure
			w.log("the sidecar of " + podName(i) + " fails")
		}
	}
	if reason := w.set.status.Reason; (reason == rollout.ReasonDeleteNeeded || reason == rollout.ReasonOtherPodBroken) && w.chance(0.02) {
		w.runShownCommand()
	}
}

// runSidecar shows a failure in the status of the running pod, and says whether there is one.
func (w *world) runSidecar(i int, p *pod) (fails bool) {
	s := w.failedSidecars[i]
	fails = w.faultsOn && w.tick < s.until && (s.podUID == 0 || s.podUID == p.uid)
	p.onlySidecarFails = fails && w.members[i].running && w.tick >= p.readyAt
	if fails {
		p.trouble = s.trouble
	}
	return fails
}

// sawDown says that the pod was down when the function read it. If only a sidecar had failed, or a Ready pod gave no
// answer, the true state of the member decides.
func (f *rollFn) sawDown(i int) bool {
	memberDecides := f.pods[i].onlySidecarFails || f.asked[i] && !f.observed.Member(i).Reached
	return !f.pods[i].usable() || memberDecides && !f.wasHealthy[i]
}
