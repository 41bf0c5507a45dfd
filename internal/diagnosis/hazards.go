package diagnosis

import (
	"regexp"
	"slices"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// The faults with which a member can still serve. They show at its next restart, or when it needs a snapshot.
const (
	ClaimDeleted Cause = "ClaimDeleted"
	WrongPeerURL Cause = "WrongPeerURL"
)

// Hazards has a finding for each of those faults.
func (c Cluster) Hazards() (list []Finding) {
	for _, r := range c.Rows {
		if claim := r.Signs.DeletedClaim; claim != "" && r.Name != c.Note.Pod {
			advice := guard.Say("Do not restart it. To keep this copy, set the reclaim policy of its PersistentVolume to Retain, "+
				"and bind that to the next claim. Otherwise the member must be replaced.").
				Run("To see the volume", "kubectl get pvc "+claim+" -n "+c.Set.Namespace)
			evidence := "loses claim " + claim + " when its pod ends, because the claim is being deleted"
			list = append(list, Finding{r.Name, ClaimDeleted, evidence, SupplyVolume.With(advice)})
		}
		if r.isListedAtAClosedPort() {
			command := "etcdctl member update " + r.Entry.ID.String() + " --peer-urls=" + r.Signs.PeerURL
			evidence := "is listed with the peer URL " + r.Entry.URLs + ", where it does not listen"
			advice := guard.Say("").Run("To list the URL that it advertises", command)
			list = append(list, Finding{r.Name, WrongPeerURL, evidence, UpdatePeerURL.With(advice)})
		}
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
