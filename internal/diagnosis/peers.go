package diagnosis

import (
	"regexp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/pkg/guard"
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
	isMute := r.Member.Problem == guard.TimedOut && !r.Member.Reached && AnyAnswers(c.Snapshot)
	hasJoined := r.Run.HasServed || r.Run.HasLeader || WasReady(r.Pod)
	hasHadTime := c.hasSettled(r) || r.Run.Joining
	seemsCutOff := r.isCutOff() || isMute && !hasJoined
	return seemsCutOff && hasHadTime && r.Pod.Trouble == guard.NoTrouble
}

func (r Row) allowPeers() Remedy {
	advice := guard.Say(r.Signs.Policy.Remedy)
	return RepairNetwork.With(advice.Run("To see the policies", "kubectl describe networkpolicy -n NAMESPACE"))
}

// peerCheck says where to look. mayBeItsNetwork is false if the error shows that a new pod would meet it too.
func (r Run) peerCheck() (text string, mayBeItsNetwork bool) {
	switch {
	case tlsError.MatchString(r.PeerError):
		return "It reaches its peers, and TLS fails. Check the peer certificates and the CAs of both sides.", false
	case lookupError.MatchString(r.PeerError):
		return "Check the names of its peers: the headless Service, its publishNotReadyAddresses, and the cluster's DNS.", false
	}
	return "Check the network to its peers: NetworkPolicies, the headless Service, and the peer certificates.", true
}

// hasMoved says that the member's data has another address than its flags, as after a reinstallation on old volumes.
// The short and the long form of a name are one address.
func (r Row) hasMoved() bool {
	if !plainURL.MatchString(r.Run.ListedURL) || !plainURL.MatchString(r.Signs.PeerURL) {
		return false
	}
	host := func(url string) string { return strings.Split(url, ":")[1] + "." }
	listed, advertised := host(r.Run.ListedURL), host(r.Signs.PeerURL)
	return !strings.HasPrefix(listed, advertised) && !strings.HasPrefix(advertised, listed)
}

// bringAddressBack is for a cluster without a quorum, whose member list cannot be updated.
func (r Row) bringAddressBack() Remedy {
	return RepairNetwork.With(guard.Say("The data of " + r.Name + " lists it at " + r.Run.ListedURL + ", not at " +
		r.Signs.PeerURL + " as its flags do. Peers call only the listed addresses, so make those reach the pods. " +
		"If they are gone for good, restore a member's database with the new ones: " + Runbooks + "copy-a-members-database"))
}

// policyNote is for members that still have the connections from before the policy.
func (c Cluster) policyNote() (note guard.Advice) {
	separated := where(c.Rows, func(r Row) bool { return r.Signs.Policy.Gap != "" })
	if len(separated) == 0 || slices.ContainsFunc(separated, c.policyExplains) {
		return note
	}
	policy := separated[len(separated)-1].Signs.Policy
	return guard.Say(policy.Gap + ". If your network plugin enforces that, a member that restarts is cut off. " + policy.Remedy)
}
