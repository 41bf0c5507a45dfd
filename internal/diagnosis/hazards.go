package diagnosis

import (
	"regexp"
	"slices"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// WrongPeerURL is a fault with which a member can still serve. It shows when the member needs a snapshot.
const WrongPeerURL Cause = "WrongPeerURL"

// Hazards has a finding for each member with that fault.
func (c Cluster) Hazards() (list []Finding) {
	for _, r := range c.Rows {
		if r.isListedAtAClosedPort() {
			evidence := "is listed with the peer URL " + r.Entry.URLs + ", where it does not listen"
			advice := guard.Say("").Run("To list the URL that it advertises", r.updateOfURL())
			list = append(list, Finding{r.Name, WrongPeerURL, evidence, UpdatePeerURL.With(advice)})
		}
	}
	return list
}

func (r Row) updateOfURL() string {
	return "etcdctl member update " + r.Entry.ID.String() + " --peer-urls=" + r.Signs.PeerURL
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
