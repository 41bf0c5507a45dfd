package guard

import (
	"fmt"
	"slices"
	"time"
)

// Gate is the name of a check that must pass before a pod is taken down. The name is a
// statement that is true when the gate passes.
type Gate string

// The gates: checks that must pass before a pod is replaced. They are evaluated and reported in this order.
const (
	StatusCurrent        Gate = "StatusCurrent"
	StatefulSetSupported Gate = "StatefulSetSupported"
	PodsReady            Gate = "PodsReady"
	ReadyLongEnough      Gate = "ReadyLongEnough"
	MembersReachable     Gate = "MembersReachable"
	LinearizableRead     Gate = "LinearizableRead"
	MembershipMatches    Gate = "MembershipMatches"
	NoLearners           Gate = "NoLearners"
	LeaderAgreed         Gate = "LeaderAgreed"
	NoRecentElection     Gate = "NoRecentElection"
	CaughtUp             Gate = "CaughtUp"
	RevisionsConsistent  Gate = "RevisionsConsistent"
	QuorumRemains        Gate = "QuorumRemains"
	NoAlarms             Gate = "NoAlarms"
	UpgradeSupported     Gate = "UpgradeSupported"
	DatabaseBelowQuota   Gate = "DatabaseBelowQuota"
	DisruptionAllowed    Gate = "DisruptionAllowed"
	TemplateSafe         Gate = "TemplateSafe"
	OthersReachable      Gate = "OthersReachable"
)

// GateKind says whether a user can override a gate that fails.
type GateKind uint8

// A user can override a soft gate by naming it, but never a hard one.
const (
	Hard GateKind = iota
	Soft
)

// Plan is a planned replacement of a pod. The gates check whether it is safe.
type Plan struct {
	Pod       int  // index of the pod to replace; -1 to ask only about the health of the cluster
	PodBroken bool // the pod is already down, so it need not be healthy

	ignoreUnreachable bool // only for messages, to find out whether a gate fails only because members do not answer
}

// HealthOnly is the plan to replace no pod. The gates then say only whether the cluster is
// healthy.
var HealthOnly = Plan{Pod: -1}

// mayBeDown says that pod i is the broken pod to replace, so it need not be healthy.
func (p Plan) mayBeDown(i int) bool { return p.PodBroken && i == p.Pod }

// Finding is the result of one gate, which is a safety check before a pod is replaced.
type Finding struct {
	Gate      Gate
	Kind      GateKind
	Passed    bool
	Measured  string // what was read, as text with a unit
	Threshold string // what the gate needs to pass
	Note      string // a hint although the gate passed, or why an override does not apply
	Override  string // the user's reason for ignoring the failed gate; "" when it is not overridden

	// BecauseUnreachable says that the gate fails only because some members do not
	// answer. MembersReachable already reports these members, so messages leave this
	// finding out. It still blocks the step.
	BecauseUnreachable bool

	// Temporary says that the gate fails for a reason that is normal after a restart, and that ends by itself.
	Temporary bool
}

// Blocks says that the gate failed and is not overridden, so that no pod may be taken
// down.
func (f Finding) Blocks() bool { return !f.Passed && f.Override == "" }

// Verdict has the finding of each gate.
type Verdict []Finding

// Allows says that no gate blocks the step. An empty verdict does not allow it.
func (v Verdict) Allows() bool { return len(v) > 0 && !slices.ContainsFunc(v, Finding.Blocks) }

// where keeps the findings for which wanted returns true.
func (v Verdict) where(wanted func(Finding) bool) Verdict {
	var kept Verdict
	for _, f := range v {
		if wanted(f) {
			kept = append(kept, f)
		}
	}
	return kept
}

// Objections are the findings that block the step.
func (v Verdict) Objections() Verdict { return v.where(Finding.Blocks) }

// Causes are the objections that messages show. They leave out the gates that fail only because a member does
// not answer. The gate MembersReachable already names that member.
func (v Verdict) Causes() Verdict {
	return v.where(func(f Finding) bool { return f.Blocks() && !f.BecauseUnreachable })
}

// Overridden are the findings that would block the step if the user had not overridden
// them.
func (v Verdict) Overridden() Verdict {
	return v.where(func(f Finding) bool { return !f.Passed && f.Override != "" })
}

// Notes are the findings that have a note.
func (v Verdict) Notes() Verdict {
	return v.where(func(f Finding) bool { return f.Note != "" })
}

// Only keeps the findings of the named gates.
func (v Verdict) Only(gates ...Gate) Verdict {
	return v.where(func(f Finding) bool { return slices.Contains(gates, f.Gate) })
}

// Without drops the findings of the named gates.
func (v Verdict) Without(gates ...Gate) Verdict {
	return v.where(func(f Finding) bool { return !slices.Contains(gates, f.Gate) })
}

// Get is the finding of one gate.
func (v Verdict) Get(g Gate) Finding {
	for _, f := range v {
		if f.Gate == g {
			return f
		}
	}
	return notEvaluated(g)
}

// notEvaluated is the finding of a gate that was not evaluated. Such a gate does not pass.
func notEvaluated(g Gate) Finding { return Finding{Gate: g, Measured: "not evaluated"} }

// GateInfo says what one gate demands, and whether a user can override it. docs/gates.md shows its texts.
type GateInfo struct {
	Gate   Gate
	Kind   GateKind // NoAlarms is Hard, but a user can override it for the alarm NOSPACE
	test   func(Snapshot, Plan) Finding
	Passes string // completes "passes when ..."
	Remedy string // what to do if the gate does not pass; a command is at its end
}

// checks has every gate, in the order in which Judge evaluates them. A user can override a Soft gate that fails,
// but not a Hard one. Only noAlarms decides itself whether its failure is Soft.
var checks = []GateInfo{
	{StatusCurrent, Hard, statusCurrent, "Kubernetes has processed the latest change of the StatefulSet",
		"Wait. If this takes minutes, check whether kube-controller-manager runs."},
	{StatefulSetSupported, Hard, statefulSetSupported, "the StatefulSet has 1 to 9 replicas, is not being scaled down, and uses either OnDelete or RollingUpdate with maxUnavailable 1",
		"Change the StatefulSet, or wait until the scaling has finished."},
	{PodsReady, Hard, podsReady, "every pod is Ready",
		"Repair the pod that the message names. To see what is wrong, run: kubectl describe pod POD"},
	{ReadyLongEnough, Soft, readyLongEnough, "every pod has been Ready for at least cooldownSeconds and minReadySeconds",
		"Wait."},
	{MembersReachable, Hard, membersReachable, "every member answers etcdroll",
		"Look for the cause in the log of the member. Then check the NetworkPolicies and the certificates."},
	{LinearizableRead, Hard, linearizableRead, "every member can read the latest data, for which etcd needs a quorum",
		"Wait a minute. If this does not end, check the disks of the members and the network between them."},
	{MembershipMatches, Hard, membershipMatches, "etcd has one member for each pod, and no person has replaced a member during the rollout",
		"Repair or remove the member that the message names. To accept a member that you have replaced during the rollout, run: kubectl annotate statefulset NAME etcdroll.dev/rollout-"},
	{NoLearners, Hard, noLearners, "no member is a learner",
		"Promote the learner, or remove it from etcd."},
	{LeaderAgreed, Hard, leaderAgreed, "all members agree on the leader",
		"Wait a minute. If this does not end, check the network between the members."},
	{NoRecentElection, Soft, noRecentElection, "the leader has not changed for a minute, except when etcdroll moved it",
		"Wait. If the leader changes again and again, check the disks, the CPU limits and the network of the members."},
	{CaughtUp, Hard, caughtUp, "every member has all data of the leader",
		"Wait. If a member stays behind, check its disk and its CPU limit."},
	{RevisionsConsistent, Hard, revisionsConsistent, "members with the same log entries have the same data",
		"Do not restart any member. Find the member that differs from the others, and replace it. To compare them, run: etcdctl endpoint hashkv --cluster"},
	{QuorumRemains, Hard, quorumRemains, "etcd keeps its quorum while the pod restarts",
		"Repair the other members. With only one or two members, set allowDowntime to accept an interruption."},
	{NoAlarms, Hard, noAlarms, "etcd has no alarm",
		"If the alarm is CORRUPT, replace the member. If it is NOSPACE, compact and defragment etcd. Then run: etcdctl alarm disarm"},
	{UpgradeSupported, Hard, upgradeSupported, "etcd supports the change to the new version",
		"Use the version that the message asks for. You cannot skip a minor version of etcd."},
	{DatabaseBelowQuota, Soft, databaseBelowQuota, "every database uses less than 95 % of its quota",
		"Compact and defragment etcd."},
	{DisruptionAllowed, Soft, disruptionAllowed, "the PodDisruptionBudget allows one pod to stop",
		"Repair the pods that are not Ready. If all pods are Ready, set maxUnavailable: 1 in the PodDisruptionBudget."},
	{TemplateSafe, Soft, templateSafe, "the restart loses no data and no member, and the new version of etcd knows all flags",
		"Correct the pod template. The message names the problem."},
	{OthersReachable, Soft, othersReachable, "clients and peers can reach the members that stay: DNS caches have forgotten their old addresses, clients have had time to reconnect, and the followers are connected to each other",
		"Wait. If a name keeps a wrong address, check the cluster's DNS and the EndpointSlices of the Service. If two members stay apart, check the NetworkPolicies for the peer port, and the logs of both members. If the logs show no error, restart one of the two."},
}

// HealthGates are the gates that say whether the cluster is healthy. They do not depend
// on the next step.
var HealthGates = []Gate{PodsReady, MembersReachable, LinearizableRead, MembershipMatches,
	NoLearners, LeaderAgreed, CaughtUp, RevisionsConsistent, NoAlarms}

// Gates lists every check that can forbid the replacement of a pod. The documentation is generated from
// this list, and the gates that a user wants to override must be in it.
func Gates() []GateInfo { return slices.Clone(checks) }

// Judge evaluates every gate, to find out whether the planned step is safe.
func Judge(s Snapshot, p Plan) Verdict {
	v := make(Verdict, 0, len(checks))
	for _, c := range checks {
		v = append(v, c.judge(s, p))
	}
	if !v.Get(MembersReachable).Passed {
		v.markUnreachable(s, p) // so that messages leave out the gates that fail only for this reason
	}
	return v
}

// markUnreachable marks the findings that fail only because a member does not answer, so that messages can leave
// them out. MembersReachable already reports this member.
func (v Verdict) markUnreachable(s Snapshot, p Plan) {
	p.ignoreUnreachable = true
	for i, c := range checks {
		v[i].BecauseUnreachable = !v[i].Passed && c.Gate != MembersReachable && c.judge(s, p).Passed
	}
}

// JudgeGate evaluates one gate, for decisions that depend only on that gate.
func JudgeGate(g Gate, s Snapshot, p Plan) Finding {
	for _, c := range checks {
		if c.Gate == g {
			return c.judge(s, p)
		}
	}
	return notEvaluated(g)
}

// judge evaluates the gate. If it fails but is soft, the user's override can still allow the step.
func (c GateInfo) judge(s Snapshot, p Plan) Finding {
	f := c.test(s, p)
	f.Gate = c.Gate
	if c.Kind == Soft { // otherwise noAlarms may have made this finding soft itself
		f.Kind = Soft
	}
	f.Override = overrideReason(s, f)
	if f.Blocks() && f.Kind == Soft {
		f.Note = whyOverrideIgnored(s, f.Gate)
	}
	return f
}

// whyOverrideIgnored says why the user's override for this gate does not apply; "" when
// there is no override for it.
func whyOverrideIgnored(s Snapshot, g Gate) string {
	for _, o := range s.Overrides {
		switch {
		case o.Gate != g:
		case o.Revision != s.Set.UpdateRevision:
			return fmt.Sprintf("the override for this gate is for revision %q", o.Revision)
		case !s.Now.Before(o.Until):
			return "the override for this gate ended at " + o.Until.UTC().Format(time.RFC3339)
		}
	}
	return ""
}

// overrideReason is the user's reason for ignoring a gate that does not pass; "" when there
// is no valid override. Only soft gates can be overridden. An override needs a reason, and
// is valid for one revision until it expires.
func overrideReason(s Snapshot, f Finding) string {
	if f.Passed || f.Kind != Soft {
		return ""
	}
	for _, o := range s.Overrides {
		if o.Gate == f.Gate && o.Revision == s.Set.UpdateRevision && o.Revision != "" && s.Now.Before(o.Until) {
			return o.Reason
		}
	}
	return ""
}

func pass(measured, threshold string) Finding {
	return Finding{Passed: true, Measured: measured, Threshold: threshold}
}

func fail(measured, threshold string) Finding {
	return Finding{Measured: measured, Threshold: threshold}
}
