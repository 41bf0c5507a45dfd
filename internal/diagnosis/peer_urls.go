package diagnosis

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// This file finds members that etcd lists at an address where none answers.

// Hazards has a finding for each member that can still serve with a wrong URL, which shows when it needs a snapshot.
func (c Cluster) Hazards() (list []Finding) {
	for _, r := range lookup.Where(c.Rows, Row.isListedAtAClosedPort) {
		evidence := "is listed with the peer URL " + r.Entry.URLs + ", where it does not listen"
		list = append(list, Finding{r.Name, WrongPeerURL, evidence, r.updateURL("To list the URL that it advertises")})
	}
	return list
}

// plainURL matches one URL that a shell leaves as it is.
var plainURL = regexp.MustCompile(`^https?://[a-z0-9.-]+:\d+$`)

// isListedAtAClosedPort is false if the list has another host than the member advertises, which may be a proxy.
func (r Row) isListedAtAClosedPort() bool {
	if !plainURL.MatchString(r.Entry.URLs) || !plainURL.MatchString(r.Signs.PeerURL) {
		return false
	}
	both := podspec.ParseClientURLs(r.Entry.URLs + "," + r.Signs.PeerURL)
	if len(both) != 2 {
		return false
	}
	listensAt := func(u podspec.ClientURL) bool {
		return slices.ContainsFunc(podspec.ParseClientURLs(r.Signs.PeerListeners), func(l podspec.ClientURL) bool {
			return l.Scheme == u.Scheme && l.Port == u.Port
		})
	}
	listed, advertised := both[0], both[1]
	return listed.Host == advertised.Host && listensAt(advertised) && !listensAt(listed)
}

// isUnstarted says that the member was added and has never started. etcd lists it without a name.
func isUnstarted(p snapshot.Peer) bool { return p.ID != 0 && p.Name == "" && p.URLs != "" }

// cannotJoinAs needs etcd's own refusal, because two different URLs can resolve to one address.
func (r Row) cannotJoinAs(p snapshot.Peer) bool {
	advertisesAnother := plainURL.MatchString(r.Signs.PeerURL) && r.Signs.PeerURL != p.URLs
	return r.Failure.Kind == URLsDiffer && advertisesAnother
}

// wronglyAdded is nil unless the pod fails because its member was added with another URL than it advertises.
func (c Cluster) wronglyAdded(r Row) *Finding {
	if !isUnstarted(r.Entry) || !r.cannotJoinAs(r.Entry) {
		return nil
	}
	evidence := fmt.Sprintf("cannot join: member %s was added at %s, but the pod advertises %s",
		r.Entry.ID, safetext.OneLine(r.Entry.URLs, ErrorWidth), r.Signs.PeerURL)
	remedy := r.updateURL("If that member is meant for this pod")
	// The request for an update cannot say that the member is a learner, and removing a learner costs nothing.
	if r.Entry.Learner {
		remedy = c.removal(r.Entry, "The learner must be added again.", "To remove it first")
	}
	return &Finding{r.Name, WrongPeerURL, evidence, remedy}
}

// awaitedVoter finds an added voter without which there is no quorum. If a pod may become that member, the trouble of
// that pod says more.
func (c Cluster) awaitedVoter() *Finding {
	hasNoPod := func(p snapshot.Peer) bool {
		mayBecomeIt := func(r Row) bool { return !r.Member.Reached && !r.cannotJoinAs(p) }
		return isUnstarted(p) && !slices.ContainsFunc(c.Rows, mayBecomeIt)
	}
	for _, r := range c.Rows {
		voters := lookup.Where(r.Member.Peers, func(p snapshot.Peer) bool { return !p.Learner })
		awaited := lookup.Where(voters, hasNoPod)
		isNeeded := len(awaited) > 0 && len(voters)-len(awaited) < quorum.OfList(len(voters))
		if !c.QuorumLost || !isNeeded {
			continue
		}
		evidence := fmt.Sprintf("member %s was added at %s, and has never started",
			awaited[0].ID, safetext.OneLine(awaited[0].URLs, ErrorWidth))
		remedy := seeRunbook("The quorum needs its vote, even to remove it.", "an-added-member-never-started")
		return &Finding{"etcd", TooFewPods, evidence, remedy}
	}
	return nil
}
