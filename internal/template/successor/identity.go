package successor

import (
	"cmp"
	"net"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

func (c *comparison) name() {
	name, changed, known := c.value("name")
	name = cmp.Or(name, "default")
	entry := c.listed(c.index)
	if known && entry.Name != "" && name != entry.Name && (changed || c.mayBeEdited("name")) {
		c.conflictOver("name", snapshot.CodeNameChanges, "the new %s would have the name %s (--name), and the member list has %s", c.pod(), name, entry.Name)
		if withoutSpace(name) == entry.Name {
			c.latest().SafeWay = "remove the white space from the name. " + lineEndOfYAML
		}
	}
}

const (
	listenFlag    = "listen-peer-urls"
	advertiseFlag = "initial-advertise-peer-urls"
	defaultPeers  = "http://localhost:2380"
)

// peerURLs checks the new pod against the member list. A restart does not change that list, whatever the flags say.
func (c *comparison) peerURLs() {
	entry := c.listed(c.index)
	listed := podspec.ParseClientURLs(entry.URLs)
	if c.Set.Replicas < 2 || len(listed) == 0 {
		return
	}
	if listen := c.next.Value(listenFlag); !c.serves(listed) {
		c.conflictOver(listenFlag, snapshot.CodePeerURLMismatch, "the others dial %s at the peer URL %s, and the new pod would listen on %s",
			c.pod(), entry.URLs, cmp.Or(listen.Text, defaultPeers))
		if isOnlyLocal(cmp.Or(listen.Text, defaultPeers)) {
			c.latest().SafeWay = "give --" + listenFlag + " an address that other pods can reach, such as 0.0.0.0"
		}
	}
	text, changed, known := c.value(advertiseFlag)
	advertised := podspec.ParseClientURLs(text)
	dropped := slices.DeleteFunc(slices.Clone(listed), func(u podspec.ClientURL) bool { return slices.Contains(advertised, u) })
	isLost := func(u podspec.ClientURL) bool {
		return !slices.ContainsFunc(advertised, func(other podspec.ClientURL) bool { return c.isSameAddress(u, other) })
	}
	switch {
	case !known, !changed, len(dropped) == 0:
	case slices.ContainsFunc(dropped, isLost):
		c.conflictOver(advertiseFlag, snapshot.CodePeerURLMismatch, "the member list has the peer URL %s for %s, and the new pod would advertise %s",
			entry.URLs, c.pod(), cmp.Or(text, defaultPeers))
	default:
		c.warn("the member list keeps the peer URL %s for %s, because a restart does not change it; %s is another name of the same pod",
			entry.URLs, c.pod(), text)
	}
	if c.old.Spec().HostNetwork != c.next.Spec().HostNetwork && net.ParseIP(listed[0].Host) != nil {
		c.conflict(snapshot.CodePeerURLMismatch, "", "the others dial %s at the peer URL %s, and hostNetwork would change its address", c.pod(), entry.URLs)
	}
}

func isOnlyLocal(urls string) bool {
	list := podspec.ParseClientURLs(urls)
	return len(list) > 0 && !slices.ContainsFunc(list, func(u podspec.ClientURL) bool { return !u.Loopback })
}

// isSameAddress is true for two forms of the pod's name in the cluster's DNS, such as with and without .cluster.local.
func (c *comparison) isSameAddress(a, b podspec.ClientURL) bool {
	differsOnlyInHost := a.Scheme == b.Scheme && a.Port == b.Port && a.HasLogin == b.HasLogin
	return differsOnlyInHost && c.isOwnName(c.next, a.Host) && c.isOwnName(c.next, b.Host)
}

// serves is false if the new pod would lose the listener at which the others reach the member.
func (c *comparison) serves(listed []podspec.ClientURL) bool {
	old, next := c.old.Value(listenFlag), c.next.Value(listenFlag)
	c.assumesDefault = c.assumesDefault || old.Text != "" && next == podspec.Value{}
	listeners := podspec.ParseClientURLs(next.Text)
	isServed := func(u podspec.ClientURL) bool {
		return slices.ContainsFunc(listeners, func(l podspec.ClientURL) bool {
			return l.Scheme == u.Scheme && l.Port == u.Port && (!l.Loopback || u.Loopback)
		})
	}
	if slices.ContainsFunc(listed, isServed) {
		return true
	}
	isUnclear := len(listeners) < len(strings.Split(next.Text, ",")) || slices.ContainsFunc(listeners, func(l podspec.ClientURL) bool { return l.Port == 0 })
	switch before := podspec.ParseClientURLs(old.Text); {
	case !next.Known && isUnclear && (next.Text != "" || old.Text == ""):
		c.unreadable(old.Text != next.Text, snapshot.CodeValueUnknown, listenFlag, "--"+listenFlag)
		return true
	case old == next:
		return !c.mayBeEdited(listenFlag)
	default: // a Service or a proxy may lead from the listed URL to another port
		return len(before) > 0 && !slices.ContainsFunc(before, func(u podspec.ClientURL) bool { return !isServed(u) })
	}
}
