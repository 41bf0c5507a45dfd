package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/plugin/install"
	"github.com/etcdroll/etcdroll/internal/plugin/revisions"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

const (
	manual     = "https://github.com/etcdroll/etcdroll/blob/main/docs/"
	causeWidth = diagnosis.ErrorWidth // for each pod
)

// causeFinder finds the one cause that a person should look at first, and the safest command for it.
type causeFinder struct {
	*Status
	Evidence
	set     *appsv1.StatefulSet
	o       roll.Observed
	cluster diagnosis.Cluster
}

// Diagnose adds the changes, the cause and the advice. If there is no better cause than etcdroll's message, it adds none.
func (s *Status) Diagnose(set *appsv1.StatefulSet, o roll.Observed, e Evidence) {
	if !o.Set.Managed || o.Set.Deleting {
		return
	}
	d := causeFinder{s, e, set, o, e.Join(set, o)}
	s.addFaults(d.cluster)
	s.Changes = e.templates.Between(d.base(), s.UpdateRevision)
	for _, find := range []func() (string, guard.Advice){d.dataFault, d.alarm, d.membersDown, d.strayMembers, d.blockedTemplate, d.invalidSettings} {
		if cause, advice := find(); cause != "" {
			s.Cause, s.Advice = cause, s.Flags.AddTo(advice.For(guard.Subject{Set: o.Set}).String())
			return
		}
	}
}

func (d causeFinder) base() string { return baseOf(d.o) }

// baseOf is the revision from which the rollout has begun.
func baseOf(o roll.Observed) string { return cmp.Or(o.Record.Base, o.Set.CurrentRevision) }

func (d causeFinder) revert() guard.Advice {
	return install.Revert(d.set, cmp.Or(d.templates[d.base()], &revisions.Revision{}).Number)
}

// alarm is for a converged StatefulSet, at which the function does not look.
func (d causeFinder) alarm() (string, guard.Advice) {
	if !d.Converged || !d.o.OutOfSpace() {
		return "", guard.Advice{}
	}
	advice := spaceAdvice(d.o)
	if advice.Command == "" {
		advice = guard.Say(advice.Text+" After that rollout, disarm the alarm ("+manual+"runbooks.md#etcd-is-out-of-space).").
			Run("To change the flag without your deployment tool", "kubectl edit statefulset NAME")
	}
	largest := slices.MaxFunc(d.o.Members, func(a, b guard.Member) int { return cmp.Compare(a.DBSize, b.DBSize) })
	return fmt.Sprintf("a database has reached its quota; the largest has %d bytes, %d of them in use", largest.DBSize, largest.DBInUse), advice
}

// membersDown names every pod that is down, and advises on the first. A pod that is just being replaced is no fault.
func (d causeFinder) membersDown() (cause string, advice guard.Advice) {
	var causes []string
	answering := slices.DeleteFunc(slices.Clone(d.o.Members), func(m guard.Member) bool { return !m.Reached })
	for i, pod := range d.o.Pods {
		name, why := d.o.Set.PodName(i), whyDown(d.o, i)
		crash, crashed := d.failures[name]
		inStep := d.isInStep() && d.Step.Pod == name && pod.HeldBy == "" && (pod.Terminating || pod.Trouble == guard.NoTrouble && !crashed)
		onlyFollows := d.o.Member(i).Reached && (d.o.OutOfSpace() || d.Health.State == noQuorum && len(answering) <= len(d.o.Pods)/2)
		if why == "" || inStep || onlyFollows {
			continue
		}
		switch {
		case pod.Terminating, pod.NodeSilent, pod.Trouble == guard.ImageTrouble: // an earlier error no longer matters
		case crash.Kind == diagnosis.ProbeFailed:
			why = "is killed: " + crash.Error
		case crash.Error != "":
			why = "crashes: " + crash.Error
		case d.warnings[name] != "" && pod.Trouble == guard.NoTrouble:
			why = "is not Ready: " + d.warnings[name]
		}
		causes, advice = append(causes, name+" "+safetext.BothEnds(strings.TrimPrefix(why, "is not Ready: container etcd "), causeWidth)), cmp.Or(advice, d.adviceFor(i))
	}
	if at := strings.LastIndex(d.o.Status.Message, "; "); at >= 0 && (d.o.Record.Command != "" || d.Reason == roll.ReasonDeleteNeeded) {
		advice = guard.Say(d.o.Status.Message[at+2:]) // the function has judged that this command is safe
	} else if d.Health.State == noQuorum {
		advice.Text = strings.TrimSpace("Do not restart a member that runs. " + advice.Text)
	}
	if d.Reason == roll.ReasonPodNotRecreated { // only the message has Kubernetes' reason
		causes = append(causes, safetext.BothEnds(strings.Split(d.o.Status.Message, "; to see more")[0], 2*causeWidth))
	}
	return strings.Join(causes, "; "), advice
}

func (d causeFinder) adviceFor(i int) (a guard.Advice) {
	pod, name := d.o.Pod(i), d.o.Set.PodName(i)
	crash, crashed := d.failures[name]
	worksOn := func(revision string) bool {
		return slices.ContainsFunc(d.o.Pods, func(p guard.Pod) bool { return p.UID != pod.UID && p.Revision == revision && p.Usable() })
	}
	unproven := pod.Revision == d.UpdateRevision && !worksOn(d.UpdateRevision) && worksOn(d.base())
	suspect := unproven && d.cluster.ChangeCouldCause(pod)
	switch {
	case !pod.Exists:
		a = a.Run("To see why Kubernetes does not create it", "kubectl describe statefulset NAME")
	case pod.HeldBy != "":
		a = guard.Say("The controller that has set the finalizer must remove it.").Run("If that is gone for good", `kubectl patch pod POD -p '{"metadata":{"finalizers":null}}'`)
	case pod.Terminating || pod.NodeSilent:
		a = guard.Say("If a node is gone for good, delete its Node object to free the pod.").Run("If this lasts, to see whether its node has failed", "kubectl describe node NODE")
	case suspect && pod.Trouble == guard.Unschedulable:
		a = d.revert()
		a.Text = strings.TrimSpace("Add a node that fits, unless the template is wrong. " + a.Text)
	case crash.Kind == diagnosis.ProbeFailed:
		a = a.Run("To see how far it gets", "kubectl logs POD -c "+crash.Container+" --previous --tail=50")
		if suspect {
			a = d.revert()
		}
		a.Text = strings.TrimSpace("If it only needs longer to start, allow for that with a startupProbe. " + a.Text)
	case crash.Kind == diagnosis.NoCluster && !anyAnswers(d.o):
		a = guard.Say("It has no data, and finds no cluster to join. Only if this etcd has never held data, set --initial-cluster-state=new. " +
			"Otherwise start the members that have the data, or restore a snapshot.")
	case suspect && (crashed || pod.Trouble != guard.NoTrouble || d.HaltID != ""):
		return d.revert()
	case crashed && pod.Trouble != guard.ImageTrouble:
		a = a.Run("To read its log", "kubectl logs POD -c "+crash.Container+" --tail=50")
	case pod.Ready || d.o.Member(i).Reached && !pod.SidecarFails && pod.Trouble == guard.NoTrouble:
		a = guard.Say("Check the network between "+name+" and its peers, its disk and its CPU.").Run("To read its log", "kubectl logs POD --all-containers --tail=50")
	default:
		a = a.Run("To see what is wrong", "kubectl describe pod POD")
	}
	return a.For(guard.Subject{Set: d.o.Set, Pod: name, Node: pod.Node})
}

// blockedTemplate offers the revert beside the way forward.
func (d causeFinder) blockedTemplate() (string, guard.Advice) {
	if d.Phase != roll.PhaseBlocked || d.base() == d.UpdateRevision || d.o.Record.Target != d.UpdateRevision {
		return "", guard.Advice{}
	}
	cause, advice := d.Message, d.revert()
	found := lookup.Find(d.Findings, func(f Finding) bool {
		return f.Gate == guard.ChangeSafe || f.Gate == guard.UpgradeSupported || f.Code == guard.CodeFlagRemoved
	})
	switch {
	case d.Reason == roll.ReasonRehearsalFailed:
		cause, advice.Text = safetext.BothEnds(cause, 2*causeWidth), "If the template is right, supply what it lacks; etcdroll retries. "+advice.Text
	case found != nil && d.Reason == roll.ReasonGatesFailed && !d.missesFinding:
		cause, advice.Text = found.Key+": "+found.What, "The safe way: "+strings.TrimSuffix(found.Remedy, ".")+". "+advice.Text
	case !d.Refused:
		return "", guard.Advice{}
	}
	advice.Text = strings.TrimSpace(advice.Text)
	return cause, advice
}

func (d causeFinder) invalidSettings() (string, guard.Advice) {
	name := d.set.Annotations[events.AnnotationConfig]
	if d.Reason != roll.ReasonConfigInvalid || !guard.IsPlainName(name) || !strings.Contains(d.Message, settings.ConfigKey) {
		return "", guard.Advice{}
	}
	return d.Message, guard.Say("").Run("To correct the settings", "kubectl edit configmap "+name+" -n "+d.Namespace)
}

// Explains says that a gate fails only because of the members that Cause names.
func (s Status) Explains(o roll.Observed, f guard.Finding, plan guard.Plan) bool {
	if s.Cause == "" || len(s.Down) == 0 || f.Key != "" {
		return false
	}
	for i := range o.Pods {
		if whyDown(o, i) != "" {
			plan = plan.Despite(i)
		}
	}
	return s.Health.State == noQuorum || f.Gate == guard.QuorumRemains || f.Gate == guard.DisruptionAllowed || guard.JudgeGate(f.Gate, o.Snapshot, plan).Passed
}
