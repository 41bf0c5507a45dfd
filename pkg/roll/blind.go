package roll

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// The function is blind if Kubernetes calls a pod Ready, and no member tells the function how it is. A NetworkPolicy, a
// service mesh, a missing permission or a wrong password does that to a healthy etcd, so it is no evidence against a member.
//
// A rollout has no deadline, and stops. But for a drain, and for a pod that it has left without a node, each Ready pod
// counts as a healthy member. What the function has seen before still counts against them (record_doubt.go).

// noteBlindnessEvery keeps Blindness.Checked recent at the cost of few writes.
const noteBlindnessEvery = 2 * time.Minute

func (o *Observed) isBlind() bool {
	isReady := func(i int) bool { return o.Pod(i).Ready }
	switch {
	case !o.Probed, o.asksNobody(), !o.anyPod(isReady):
		return false
	case !o.anyPod(o.hasShownLife):
		return true
	}
	// Before 3.6, etcd tells its Status to anybody, and then rejects the credentials. That says as little as no answer,
	// unless a Ready pod does not even do that, or the members name different leaders.
	leader := o.Member(slices.IndexFunc(o.Members, func(m snapshot.Member) bool { return m.Reached })).Leader
	differs := func(i int) bool {
		m := o.Member(i)
		rejects := m.Problem == snapshot.Unauthenticated || m.Problem == snapshot.PermissionDenied
		return isReady(i) && (!rejects || m.Reached && m.Leader != leader)
	}
	return leader != 0 && !o.hasQuorum() && !o.anyPod(differs)
}

// asksNobody says that the function has not even tried, because of its settings.
func (o *Observed) asksNobody() bool {
	return o.hasUnusableSettings() && len(o.Members) == 0 && !o.UsesValidKeys()
}

// UsesValidKeys says that a mistake in the settings leaves the other keys in force. That is so for a drain, and for the pod
// that one has left without a node, until the template that this pod has needed is proven or replaced.
func (o *Observed) UsesValidKeys() bool {
	hasMovedAPod := o.Record.PromotedForNode && o.Record.Promotion != nil
	return o.Intent.isDrain() || o.anyPod(o.isStranded) || hasMovedAPod
}

func (o *Observed) hasUnusableSettings() bool {
	return o.ConfigProblem != nil && o.ConfigProblem.Reason == rollout.ReasonConfigInvalid
}

func (o *Observed) hasShownLife(i int) bool { return o.Member(i).Reached || o.Busy(i) != "" }

func noteBlindness(r *rollout.Record, o *Observed) {
	switch blind := o.isBlind(); {
	case blind && o.Now.Sub(r.Blind.Checked) >= noteBlindnessEvery:
		r.Blind = rollout.Blindness{Checked: o.Now.UTC().Truncate(time.Second)}
	case !blind && o.anyPod(o.hasShownLife):
		r.Blind = rollout.Blindness{}
	}
}

// blindnessChanged asks for a write of the record. A rollout notes its blindness when it reports the block, but a refused
// eviction has no write of its own.
func (v *view) blindnessChanged() bool {
	if !v.o.Probed || !v.o.Set.StatusCurrent() || v.rec.Blind == v.o.Record.Blind {
		return false
	}
	return v.o.Intent.Kind == Evict || v.rec.Blind == rollout.Blindness{}
}

// movesBlindly says that the pod may get the new template although the function is blind. A pod without a node runs no
// member, so this restarts none. Otherwise a blind drain of the old pool would leave it there.
func (v *view) movesBlindly(index int) bool { return v.o.isStranded(index) && v.o.isBlind() }

// onTrust returns the snapshot in which each Ready pod is a healthy member.
//
// A pod can be Ready before its member has joined, even with a readiness probe, and a rollout allows HealthTimeout for
// that. Nothing else keeps two blind evictions apart, so no override shortens this wait.
func onTrust(s snapshot.Snapshot) snapshot.Snapshot {
	s.Members = make([]snapshot.Member, len(s.Pods))
	for i, pod := range s.Pods {
		if pod.Ready {
			s.Members[i] = snapshot.Member{Reached: true, Read: snapshot.Yes}
		}
	}
	s.Limits.Cooldown, s.DNS.PublishesUnready = max(s.Limits.Cooldown, s.Limits.HealthTimeout), false
	s.Overrides = slices.DeleteFunc(slices.Clone(s.Overrides), func(o snapshot.Override) bool { return o.Gate == guard.ReadyLongEnough })
	return s
}

// gatesOnTrust can judge such a snapshot. The others need what only the members know.
var gatesOnTrust = append(guard.ForReplace.Gates(guard.ReadsPods), guard.QuorumRemains, guard.OthersReachable)

// withEarlierRefusal keeps a refusal of the new template that only the members could confirm, such as for a peer URL that
// their list lacks. It ends with another template, an override of a gate about the template, or the answers of the members.
func (v *view) withEarlierRefusal(verdict guard.Verdict) guard.Verdict {
	stored := &v.o.Record
	wasRefused := v.o.ownsRecord() && stored.Target == v.target() && stored.Refused != ""
	gate := lookup.Find(templateGates, func(g snapshot.Gate) bool { return slices.Contains(stored.BlockedBy, string(g)) })
	if !wasRefused || gate == nil || isFinal(verdict) {
		return verdict
	}
	isAboutTemplate := func(o snapshot.Override) bool { return slices.Contains(templateGates, o.Gate) }
	mayBeOverridden := stored.Refused != v.o.OverrideDigest && slices.ContainsFunc(v.o.Overrides, isAboutTemplate)
	if mayBeOverridden || !v.o.isBlind() && !v.o.asksNobody() {
		return verdict
	}
	return append(verdict, guard.Finding{
		Gate: *gate, Code: snapshot.Code(*gate), Kind: verdict.Get(*gate).Kind, Final: true,
		Measured: "the new template was refused when the members last answered", Threshold: "another template",
	})
}

// withUnseenUpgrade stands in for the gate UpgradeSupported. Without the members, nothing shows whether etcd supports
// another minor version, and there may be no way back from it.
func (v *view) withUnseenUpgrade(verdict guard.Verdict) guard.Verdict {
	if !v.bringsNewMinor() {
		return verdict
	}
	return append(verdict, guard.Finding{
		Gate: guard.UpgradeSupported, Code: snapshot.Code(guard.UpgradeSupported), Threshold: "the answers of the members",
		Measured: "the new template may have a minor version of etcd that no pod runs yet, and the function can ask no member",
	})
}

func (v *view) bringsNewMinor() bool {
	if v.o.anyPod(v.hasNewPod) {
		return false
	}
	target, seen := v.o.TargetVersion(), v.rec.OldVersion
	differsFromSeen := target.Known() && seen != "" && target.MajorMinor() != seen
	keepsMinor := func(s snapshot.Successor) bool { return !s.MayChangeMinor }
	imagesDiffer := len(v.o.Successors) > 0 && !slices.ContainsFunc(v.o.Successors, keepsMinor)
	return differsFromSeen || imagesDiffer
}

// doubtBesideBlindness is what a blind function has seen against the members themselves; "" if nothing. Kubernetes shows
// neither a member that hangs in a Ready pod, nor that its peers would turn a new connection away.
func (v *view) doubtBesideBlindness() string {
	switch problem := v.o.ConfigProblem; {
	case v.o.Halted() && v.o.Status.Reason == rollout.ReasonNotHealthy, v.rec.Dropped.Halt == rollout.ReasonNotHealthy:
		return "the rollout has halted because a member was not healthy, and etcdroll cannot see whether it has recovered"
	case v.rec.Mismatch.Confirmed:
		return "two members have had different data, and etcdroll cannot see whether they agree again"
	case problem != nil && problem.Expired, slices.ContainsFunc(v.o.Members, hasOldCertificate):
		return "a certificate of etcd is out of date, so the new pod may not be able to join"
	}
	return ""
}

// whyBlind blames the function and no member. It may end with a command.
func (v *view) whyBlind() string {
	if v.o.withoutFunction {
		return "only the function can ask the members"
	}
	member := v.o.Member(slices.IndexFunc(v.o.Pods, func(p snapshot.Pod) bool { return p.Ready }))
	if problem := v.o.ConfigProblem; problem != nil && !givesNoAnswer(member) {
		return "the function can ask no member: " + problem.Message
	}
	return fmt.Sprintf("the function can connect to no member (%s); to find the cause, run: kubectl etcdroll doctor -n %s",
		member.Detail, v.o.Set.Namespace)
}
