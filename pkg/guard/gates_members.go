package guard

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
)

// memberProblems calls problem for every member that must be healthy. problem says what is
// wrong with the member, or "" when nothing is. The result has these texts, each after the
// name of the pod.
func memberProblems(s snapshot.Snapshot, p snapshot.Plan, problem func(i int, m snapshot.Member) string) []fault {
	if !s.Probed {
		return nil // failIfAny reports this once for all members
	}
	var problems []fault
	for i := range s.Set.PodCount() {
		if p.MayBeDown(i) || p.IgnoreUnreachable && !s.Member(i).Reached {
			continue
		}
		if text := problem(i, s.Member(i)); text != "" {
			problems = append(problems, fault{text: s.Set.PodName(i) + " " + text, pods: snapshot.PodSetOf(i)})
		}
	}
	return problems
}

// failIfAny fails a gate that checks members if there are problems, if no member was
// asked, or if there are no replicas. Otherwise the gate passes with the text measured.
func failIfAny(s snapshot.Snapshot, problems []fault, measured, threshold string) Finding {
	switch {
	case !s.Probed:
		return fail("members were not asked", threshold)
	case s.Set.Replicas < 1:
		return fail("no replicas", threshold)
	case len(problems) > 0:
		return failWith(problems, threshold)
	}
	return pass(measured, threshold)
}

// membersReachable passes when every member answered Status over its own connection.
func membersReachable(s snapshot.Snapshot, p snapshot.Plan) Finding {
	problems := memberProblems(s, p, func(i int, m snapshot.Member) string {
		if m.Reached && m.ID != 0 {
			return ""
		}
		return cmp.Or(s.Busy(i), safetext.WithDetail("did not answer", m.Detail))
	})
	f := failIfAny(s, problems, "all answered", "every member answers Status")
	for _, i := range f.Pods.Indexes() {
		f.Setting = cmp.Or(f.Setting, s.Member(i).Setting)
	}
	return f.advising(silenceAdvice(s, f.Pods))
}

// silenceAdvice follows the way in which the call to the first of these members has failed. Without such evidence it is
// empty, so that the general advice of the gate applies.
func silenceAdvice(s snapshot.Snapshot, pods snapshot.PodSet) advice.Advice {
	m, name := s.Member(pods.First()), s.Set.PodName(pods.First())
	switch {
	case pods == 0:
	case s.Busy(pods.First()) != "":
		return advice.Say("Wait, and do not restart " + name + ".")
	case m.OutdatedCA:
		return advice.Say(name+" must restart to load its CA.").Run("For the command", statusCommand)
	case m.Problem == snapshot.CertificateRefused:
		return advice.Say("Correct the certificates with which " + name + " and etcdroll connect. The network between them works.")
	case m.Problem == snapshot.Unauthenticated:
		return advice.Say("Give etcdroll the credentials of a user that " + name + " accepts.")
	case m.Problem == snapshot.PermissionDenied:
		return advice.Say("Give etcdroll an etcd user that may make this call to " + name + ".")
	}
	return advice.Advice{}
}

// linearizableRead passes when every voter answered a linearizable read. Such a read needs a
// quorum.
func linearizableRead(s snapshot.Snapshot, p snapshot.Plan) Finding {
	problems := memberProblems(s, p, func(i int, m snapshot.Member) string {
		if m.Read == snapshot.Yes {
			return ""
		}
		return cmp.Or(s.Busy(i), safetext.WithDetail("gave no linearizable read", m.Detail))
	})
	f := failIfAny(s, problems, "all answered", "every voter answers a linearizable read")
	return f.advising(silenceAdvice(s, f.Pods))
}

// membershipMatches passes when every member lists exactly the members that run in the
// pods. They must be the same members as at the start of the rollout.
func membershipMatches(s snapshot.Snapshot, p snapshot.Plan) Finding {
	usual := typical(s, p, func(a, b snapshot.Member) bool {
		return a.Cluster != 0 && a.Cluster == b.Cluster && len(a.Peers) == len(b.Peers)
	})
	problems := memberProblems(s, p, func(i int, _ snapshot.Member) string { return membershipProblem(s, p, i, usual) })
	if before := s.Baseline.Cluster; before != 0 && usual.Cluster != 0 && before != usual.Cluster {
		problems = append(problems, fault{text: fmt.Sprintf("cluster id %s, was %s when the rollout began", usual.Cluster, before)})
	}
	f := failIfAny(s, problems, fmt.Sprintf("every member lists %d voters", s.Set.Replicas),
		fmt.Sprintf("%d started voters, one per pod, the same as when the rollout began", s.Set.Replicas))
	return f.advising(baselineAdvice(s, usual.Cluster))
}

// baselineAdvice is empty unless a member or the cluster has been replaced since the rollout began.
func baselineAdvice(s snapshot.Snapshot, cluster snapshot.ID) advice.Advice {
	differ := func(before, now snapshot.ID) bool { return before != 0 && now != 0 && before != now }
	if differ(s.Baseline.Cluster, cluster) {
		return advice.Say("The pods form another cluster than before, so check that it has your data.").
			Run("If you have restored it, to accept it", "kubectl annotate statefulset NAME etcdroll.dev/rollout-")
	}
	for i, m := range s.Members {
		isSound := m.Cluster == cluster && m.Read == snapshot.Yes
		if pod := s.Set.PodName(i); isSound && differ(s.Baseline.Members[i], m.ID) {
			return advice.Say(pod+" runs another member than before.").
				Run("If you have replaced it, to accept it", "kubectl etcdroll replace-member NAME "+pod)
		}
	}
	return advice.Advice{}
}

// typical is the member with which most others agree, so that a message names the one that differs.
func typical(s snapshot.Snapshot, p snapshot.Plan, agree func(a, b snapshot.Member) bool) (best snapshot.Member) {
	most := 0
	for i := 0; i < s.Set.PodCount() && most <= s.Set.PodCount()/2; i++ {
		count := 0
		for j := range s.Set.PodCount() {
			if !p.MayBeDown(i) && !p.MayBeDown(j) && agree(s.Member(i), s.Member(j)) {
				count++
			}
		}
		if count > most {
			best, most = s.Member(i), count
		}
	}
	return best
}

// membershipProblem checks the cluster id, the member id and the member list that pod i
// gives. They must agree with those of the typical member, and with what they were when the
// rollout began.
func membershipProblem(s snapshot.Snapshot, p snapshot.Plan, i int, usual snapshot.Member) string {
	m := s.Member(i)
	for j := range i {
		// This happens when a data directory was copied, or when another pod received the address.
		if other := s.Member(j); other.Reached && other.ID == m.ID {
			return fmt.Sprintf("answers as member %s, and so does %s", m.ID, s.Set.PodName(j))
		}
	}
	switch {
	case m.Peers == nil:
		return safetext.WithDetail("gave no member list", m.Detail)
	case m.Cluster == 0 || m.Cluster != usual.Cluster:
		return fmt.Sprintf("has cluster id %s, others %s", m.Cluster, usual.Cluster)
	case s.Baseline.Members[i] != 0 && s.Baseline.Members[i] != m.ID:
		return fmt.Sprintf("is member %s, was %s when the rollout began", m.ID, s.Baseline.Members[i])
	}
	unstarted := lookup.Where(m.Peers, func(peer snapshot.Peer) bool { return peer.Name == "" })
	if excused := silentBrokenPods(s, p); len(unstarted) > excused {
		return fmt.Sprintf("lists member %s that never started", unstarted[excused].ID)
	}
	voters := votersIn(m.Peers)
	switch {
	case !slices.ContainsFunc(m.Peers, func(peer snapshot.Peer) bool { return peer.ID == m.ID }):
		return "is not in its own member list"
	case voters != s.Set.Replicas:
		return fmt.Sprintf("lists %d voters for %d replicas", voters, s.Set.Replicas)
	case !samePeers(m.Peers, usual.Peers):
		return "lists other members than its peers do"
	}
	return ""
}

// silentBrokenPods counts the broken pods without a running member. After scaling up, their members may never have started.
func silentBrokenPods(s snapshot.Snapshot, p snapshot.Plan) int {
	return len(lookup.Indexes(s.Set.PodCount(), func(i int) bool { return p.MayBeDown(i) && !s.Member(i).Reached }))
}

// samePeers says that two lists have the same members, in any order. The gate ChangeSafe judges their URLs.
func samePeers(a, b []snapshot.Peer) bool {
	return len(a) == len(b) && withoutURLs(a).Equal(withoutURLs(b))
}

func withoutURLs(peers []snapshot.Peer) sets.Set[snapshot.Peer] {
	set := sets.New[snapshot.Peer]()
	for _, p := range peers {
		p.URLs = ""
		set.Insert(p)
	}
	return set
}

// votersIn counts the members that may vote.
func votersIn(peers []snapshot.Peer) int {
	return len(lookup.Where(peers, func(p snapshot.Peer) bool { return !p.Learner }))
}

// noLearners passes when no member is a learner or lists one. A learner has no vote. If
// it is promoted during a step, the quorum changes.
func noLearners(s snapshot.Snapshot, p snapshot.Plan) Finding {
	problems := memberProblems(s, p, func(_ int, m snapshot.Member) string {
		if m.Peers == nil {
			return safetext.WithDetail("gave no member list", m.Detail)
		}
		if m.Learner {
			return "is a learner"
		}
		if i := slices.IndexFunc(m.Peers, func(peer snapshot.Peer) bool { return peer.Learner }); i >= 0 {
			return "lists learner " + m.Peers[i].ID.String()
		}
		return ""
	})
	return failIfAny(s, problems, "none", "no learner in any member list")
}

// leaderAgreed passes when all members name the same leader and the same term, and the
// leader itself agrees.
func leaderAgreed(s snapshot.Snapshot, p snapshot.Plan) Finding {
	usual := typical(s, p, func(a, b snapshot.Member) bool {
		return a.Reached && a.Leader != 0 && a.Leader == b.Leader && a.Term == b.Term
	})
	leader, term := usual.Leader, usual.Term
	problems := memberProblems(s, p, func(_ int, m snapshot.Member) string {
		switch {
		case !m.Reached:
			return "did not say"
		case m.Leader == 0:
			return "sees no leader"
		case m.Leader != leader || m.Term != term:
			return fmt.Sprintf("names %s in term %d, others %s in term %d", m.Leader, m.Term, leader, term)
		}
		return ""
	})
	if len(problems) == 0 && s.Probed && s.LeaderDespite(p) < 0 {
		problems = append(problems, fault{text: fmt.Sprintf("leader %s does not run in exactly one pod", leader)})
	}
	return failIfAny(s, problems, fmt.Sprintf("%s in term %d", leader, term), "all members name the same leader and term")
}

// noRecentElection passes when there was no recent election except those that etcdroll
// caused by moving the leader.
func noRecentElection(s snapshot.Snapshot, _ snapshot.Plan) Finding {
	threshold := "none for " + s.Limits.NoElectionFor.String()
	if s.Baseline.UnplannedAt.IsZero() {
		return pass("no unexplained election seen", threshold)
	}
	age := max(0, s.Now.Sub(s.Baseline.UnplannedAt))
	measured := fmt.Sprintf("unexplained election %s ago", age.Truncate(time.Second))
	if age < s.Limits.NoElectionFor {
		return fail(measured, threshold)
	}
	return pass(measured, threshold)
}

// quorumRemains passes when the healthy voters still form a quorum without the pod to
// replace. Voters are counted from the member lists, because a member that never started
// also raises the number needed for a quorum.
func quorumRemains(s snapshot.Snapshot, p snapshot.Plan) Finding {
	voters, healthy, down := 0, 0, snapshot.PodSet(0)
	for i := range s.Set.PodCount() {
		m := s.Member(i)
		voters = max(voters, votersIn(m.Peers))
		if i != p.Pod && s.Up(i) && m.Reached && m.Read == snapshot.Yes && !m.Learner {
			healthy++
		} else if i != p.Pod {
			down |= snapshot.PodSetOf(i)
		}
	}
	needed := quorum.OfBoth(voters, s.Set.Replicas)
	voters = max(voters, s.Set.Replicas)
	measured := fmt.Sprintf("%d of %d voters would stay healthy", healthy, voters)
	threshold := fmt.Sprintf("%d", needed)
	switch {
	case !s.Probed || s.Set.Replicas < 1:
		return fail("members were not asked", threshold)
	case healthy >= needed:
		return pass(measured, threshold)
	case voters <= 2 && s.Limits.AllowDowntime && healthy >= voters-1: // every voter except the one to replace is healthy
		f := pass(measured, threshold+", or allowDowntime for one or two voters")
		f.Note = "this step interrupts the service (allowDowntime)"
		return f
	case down != 0:
		return fail(measured, threshold).advising(advice.Say("Repair " + podNames(s.Set, down) + " first."))
	case voters > s.Set.Replicas:
		return fail(measured, threshold).advising(advice.Say("etcd lists voters without a pod.").Run("To see them", statusCommand))
	}
	return fail(measured, threshold).advising(advice.Say("Add members until there are three, or set allowDowntime to accept an interruption."))
}
