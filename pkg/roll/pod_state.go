package roll

// This file is the classifier. It says what one pod and its member do, from the facts in pod_facts.go. What may then
// happen to the pod is up to table.go.
//
// A member "serves" if it answers a linearizable read. A pod is "Ready" if Kubernetes says so. Either can be true
// without the other. Only an outdated pod is ever replaced, whatever its state.

// podState is the one name for what a pod and its member do.
type podState uint8

const (
	podWaiting podState = iota // not up, and it is too early to say more; the gates block meanwhile
	podReady                   // Ready, and not known to fail
	podServing                 // unready for a lasting cause, but its member serves
	podSilent                  // its member does not serve, but may still vote; only a person deletes such a pod
	podStalled                 // down, but may come up by itself; it is replaced only when a healthy pod could be
	podBroken                  // down, and another template could cure it; its replacement is a repair
)

// down says that the pod will not come up soon, and that the gates must find a quorum without its member.
func (s podState) down() bool { return s == podStalled || s == podBroken }

// diagnosis is a state with its reason. The reason follows the name of the pod in messages.
type diagnosis struct {
	state  podState
	reason string
}

func (o *Observed) state(i int) podState { return o.factsOf(i).classify().state }

// describePod says why the pod at index i is in its state.
func (o *Observed) describePod(i int) string {
	return o.Set.PodName(i) + " " + o.factsOf(i).classify().reason
}

func (f podFacts) classify() diagnosis {
	switch {
	case !f.exists:
		return f.classifyMissing()
	case f.deletionChangesNothing:
		return diagnosis{podWaiting, "is terminating, has another owner, or is on a node that does not report"}
	case f.seemsWell:
		// If the members were not asked, no pod is taken down on this assumption, because the gates need their answers.
		return diagnosis{podReady, "is Ready"}
	case f.serves:
		return f.classifyServing()
	case f.busyWith != "":
		return diagnosis{podWaiting, f.busyWith}
	case f.etcdMayRun:
		return f.classifyNotServing()
	}
	return f.classifyNotRunning()
}

// classifyMissing is for a pod that does not exist. If it would get the new template, its step has the deadline.
func (f podFacts) classifyMissing() diagnosis {
	switch {
	case f.heldBack:
		return diagnosis{podWaiting, "is not created before the pods below it are Ready"}
	case f.missingForReadyTimeout:
		// Admission may refuse the old template, for example because its ServiceAccount is gone.
		return diagnosis{podBroken, "has not been created within the ready timeout"}
	case f.missingForReplaceWindow && f.missingBeforeTemplate:
		// Its owner has seen that the pod is missing, so the new template is meant as its cure.
		return diagnosis{podBroken, "is not created from the template before the new one"}
	case f.missingForReplaceWindow:
		return diagnosis{podStalled, "is not created"}
	}
	return diagnosis{podWaiting, "is about to be created"}
}

// classifyServing is for an unready pod whose member serves. Such a pod is never down.
func (f podFacts) classifyServing() diagnosis {
	switch {
	case f.outOfSpace:
		return diagnosis{podServing, "serves, but the alarm NOSPACE fails its readiness probe"}
	case f.reportsTrouble, f.unreadyForHealthTimeout:
		return diagnosis{podServing, "serves, but a sidecar or its probe keeps it unready"}
	case f.reverted:
		// The owner has reverted this template, so waiting for its probe gains nothing.
		return diagnosis{podServing, "serves, but is unready on a template that was reverted"}
	}
	return diagnosis{podWaiting, "serves, and may become Ready at its next probe"}
}

// classifyNotServing is for a pod in which etcd may run, although its member has not served. The fault may lie with the
// other members, or in the network of etcdroll, so each verdict needs more than one missing answer.
func (f podFacts) classifyNotServing() diagnosis {
	switch {
	case f.waitsForPeers && !f.ready:
		return diagnosis{podWaiting, "answers, and waits for a quorum"}
	case f.namedAsLeader:
		// Even after a revert: etcdroll causes no unplanned election, so only a person may stop it.
		return diagnosis{podSilent, "does not serve, but leads the others, so its deletion causes an election"}
	case f.onlyEtcdrollSeesAFault:
		return f.classifySilent()
	case f.reverted && f.silenceConfirmed:
		return diagnosis{podBroken, "does not serve, and its template was reverted"}
	case f.silentForHealthTimeout:
		return f.classifyByTime()
	}
	// The probe may be wrong, and the answers lost or the partition short.
	return diagnosis{podWaiting, "is unready, and has not failed to serve for long"}
}

// classifySilent is for a member that does not serve, while Kubernetes shows no fault of etcd. To count as broken, it
// needs a second sign, such as an owner who has given its template up.
func (f podFacts) classifySilent() diagnosis {
	switch {
	case !f.someMemberServes:
		return diagnosis{podSilent, "is not seen to serve, and neither is any other member"}
	case !f.silenceConfirmed:
		return diagnosis{podSilent, "has only just failed to serve"}
	case f.reverted:
		return diagnosis{podBroken, "does not serve, and its template was reverted"}
	case f.givenUp && f.silentForHealthTimeout:
		// This is weaker evidence than a revert, so the member gets the time that a new pod has in its step.
		return diagnosis{podBroken, "does not serve, and its template was given up"}
	case !f.ready && f.saysItHasNoLeader && f.silentForHealthTimeout:
		// A sidecar or NOSPACE would keep the pod unready anyway, but here the member itself says that it is cut off.
		return f.classifyByTime()
	}
	return diagnosis{podSilent, "does not serve, and nothing shows that its template is the cause"}
}

// classifyNotRunning is for a pod of which Kubernetes says that etcd does not run in it.
func (f podFacts) classifyNotRunning() diagnosis {
	switch {
	case f.reverted:
		// The owner has reverted this template, so waiting for a node or a timeout gains nothing.
		return diagnosis{podBroken, "does not run, and its template was reverted"}
	case f.keepsCrashing:
		return diagnosis{podBroken, "keeps crashing"}
	case f.hasNoNode && !f.stranded():
		// However long this lasts: a pod of the new template would wait for the same node.
		return diagnosis{podStalled, "only waits for a node"}
	case f.hasNoNode && f.triedForReadyTimeout:
		return diagnosis{podBroken, "finds no node, and the new template may give it one"}
	case f.hasNoNode:
		return diagnosis{podStalled, "finds no node, and the new template may give it one"}
	case f.reportsTrouble && !f.triedForReadyTimeout:
		return diagnosis{podStalled, "lacks a node, an image or a Secret, which may still come"}
	}
	return f.classifyByTime()
}

// classifyByTime is for an unready pod that does not serve, when only time can tell a slow start from a lasting fault.
// A pod that started long ago has no start to finish, so it is broken after HealthTimeout.
func (f podFacts) classifyByTime() diagnosis {
	switch {
	case !f.triedForHealthTimeout:
		return diagnosis{podWaiting, "is starting"}
	case !f.unreadyForHealthTimeout:
		return diagnosis{podWaiting, "was Ready a moment ago"}
	case !f.triedForReadyTimeout:
		// It may get the new template now, but skips no window, hold or Job for that.
		return diagnosis{podStalled, "starts slowly"}
	}
	return diagnosis{podBroken, "does not serve, and its time to start is over"}
}
