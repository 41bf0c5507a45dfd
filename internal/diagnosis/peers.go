package diagnosis

import (
	"regexp"
	"slices"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file says why a member does not reach its peers.

// These match the errors of Go's network and TLS packages in the log of etcd.
var (
	tlsError    = regexp.MustCompile(`\b(x509|tls): `)
	lookupError = regexp.MustCompile(`lookup .*(no such host|server misbehaving)`)
)

// policyExplains needs a member that runs and misses its peers, because nothing may enforce the policy. An answer of
// TLS shows that its packets arrive.
func (c Cluster) policyExplains(r Row) bool {
	if r.Signs.Policy.Gap == "" || tlsError.MatchString(r.Run.PeerError) {
		return false
	}
	// A member that has never joined accepts connections, and answers none.
	isMute := r.Member.Problem == snapshot.TimedOut && !r.Member.Reached && AnyAnswers(c.Snapshot)
	hasJoined := r.Run.HasServed || r.Run.HasLeader || WasReady(r.Pod)
	hasHadTime := c.hasSettled(r) || r.Run.Joining
	seemsCutOff := r.isCutOff() || isMute && !hasJoined
	return seemsCutOff && hasHadTime && r.Pod.Trouble == snapshot.NoTrouble
}

// aloneLostItsPeers says that the others have a leader, and that no error shows a fault that a new pod would meet too.
func (c Cluster) aloneLostItsPeers(r Row) bool {
	outlastsPod := tlsError.MatchString(r.Run.PeerError) || lookupError.MatchString(r.Run.PeerError)
	return r.Member.Reached && c.Leader >= 0 && !outlastsPod
}

// policyNote is for members that still have the connections from before the policy.
func (c Cluster) policyNote() (note advice.Advice) {
	separated := lookup.Where(c.Rows, func(r Row) bool { return r.Signs.Policy.Gap != "" })
	if len(separated) == 0 || slices.ContainsFunc(separated, c.policyExplains) {
		return note
	}
	policy := separated[len(separated)-1].Signs.Policy
	return advice.Say(policy.Gap + ". If your network plugin enforces that, a member that restarts is cut off. " + policy.Remedy)
}
