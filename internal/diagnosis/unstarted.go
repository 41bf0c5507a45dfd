package diagnosis

import (
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/internal/quorum"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// This file is about members that were added and have never started. etcd lists them without a name.

func isUnstarted(p guard.Peer) bool { return p.ID != 0 && p.Name == "" && p.URLs != "" }

// cannotJoinAs needs etcd's own refusal, because two different URLs can resolve to one address.
func (r Row) cannotJoinAs(p guard.Peer) bool {
	advertisesAnother := plainURL.MatchString(r.Signs.PeerURL) && r.Signs.PeerURL != p.URLs
	return r.Failure.Kind == URLsDiffer && advertisesAnother
}

// wronglyAdded is nil unless the pod fails because its member was added with another URL than it advertises.
func (r Row) wronglyAdded() *Finding {
	if !isUnstarted(r.Entry) || !r.cannotJoinAs(r.Entry) {
		return nil
	}
	evidence := fmt.Sprintf("cannot join: member %s was added at %s, but the pod advertises %s",
		r.Entry.ID, safetext.OneLine(r.Entry.URLs, ErrorWidth), r.Signs.PeerURL)
	remedy := UpdatePeerURL.With(guard.Say("Once the two agree, the pod joins at its next start, within five minutes.").
		Run("If that member is meant for this pod", r.updateOfURL()))
	// The request for an update cannot say that the member is a learner, and removing a learner costs nothing.
	if r.Entry.Learner {
		remedy = RemoveMember.With(guard.Say("Add the learner again, with the pod's URL.").
			Run("To remove it first", removal(r.Entry)))
	}
	return &Finding{r.Name, WrongPeerURL, evidence, remedy}
}

// awaitedVoter finds an added voter without which there is no quorum. If a pod may become that member, the trouble of
// that pod says more.
func (c Cluster) awaitedVoter() *Finding {
	hasNoPod := func(p guard.Peer) bool {
		mayBecomeIt := func(r Row) bool { return !r.Member.Reached && !r.cannotJoinAs(p) }
		return isUnstarted(p) && !slices.ContainsFunc(c.Rows, mayBecomeIt)
	}
	for _, r := range c.Rows {
		voters := where(r.Member.Peers, func(p guard.Peer) bool { return !p.Learner })
		awaited := where(voters, hasNoPod)
		isNeeded := len(awaited) > 0 && len(voters)-len(awaited) < quorum.OfList(len(voters))
		if !c.QuorumLost || !isNeeded {
			continue
		}
		evidence := fmt.Sprintf("member %s was added at %s, and has never started",
			awaited[0].ID, safetext.OneLine(awaited[0].URLs, ErrorWidth))
		advice := guard.Say(fmt.Sprintf("Without its vote, etcd cannot remove it. To start it, set in one apply: "+
			"replicas %d, --initial-cluster-state=existing, and all members in --initial-cluster. "+
			"If no pod can have that URL, save a snapshot of %s, and restore it: see %srestore-a-snapshot for how.",
			len(voters), r.Name, Runbooks))
		if c.Set.Management == guard.OrderedReady && !r.Pod.Ready {
			advice.Text += " Kubernetes adds no pod while " + r.Name + " is not Ready. " + c.changeToParallel()
		}
		return &Finding{"etcd", TooFewPods, evidence, SetJoinFlags.With(advice)}
	}
	return nil
}
