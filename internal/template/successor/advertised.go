package successor

import (
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

const advertiseClientFlag = "advertise-client-urls"

// advertisedURLs checks what the member will publish in the member list. etcd takes nearly any text, and a client that
// syncs its endpoints then dials it. No client can depend on URLs that have a flaw already.
func (c *comparison) advertisedURLs() {
	const flaw = "would advertise a URL at which no client finds it (--" + advertiseClientFlag + "): "
	switch why := c.whyNoAddress(c.next); {
	case why == "", c.whyNoAddress(c.asStarted()) != "":
	case c.old.Value(advertiseClientFlag) == podspec.Value{}: // the running pod may have the same flaw
		c.warn("a new pod %s%s", flaw, why)
	default:
		c.conflict(snapshot.CodeClientURLInvalid, "", "the new %s %s%s", c.pod(), flaw, why)
	}
}

var hostName = regexp.MustCompile(`^([\w-]+\.)*[\w-]+\.?$`)

// whyNoAddress is "" unless there is evidence. A name outside the cluster may lead anywhere.
func (c *comparison) whyNoAddress(m podspec.Member) string {
	if text := m.Unexpanded(advertiseClientFlag); text != "" {
		return text + " stays as it is, because the container does not define that variable before its use"
	}
	value := m.Value(advertiseClientFlag)
	urls := podspec.ParseClientURLs(value.Text)
	isRemote := func(u podspec.ClientURL) bool { return !u.Loopback && !net.ParseIP(u.Host).IsUnspecified() }
	if value.Known && len(urls) > 0 && !slices.ContainsFunc(urls, isRemote) {
		return urls[0].Host + " leads each client to its own host"
	}
	for _, u := range urls {
		mayBeAService := u.Host == c.pod()+"."+m.Set.Namespace // one for each pod, which may have any port
		switch {
		case mayBeAService:
		case c.isOwnName(m, u.Host), u.Host == script.UnknownValue("status.podIP"):
			if c.nothingServes(m, u) {
				return fmt.Sprintf("etcd does not serve clients with %s on port %d of the pod", u.Scheme, u.Port)
			}
		case script.IsUnknown(u.Host), net.ParseIP(u.Host) != nil, !m.IsCertain(advertiseClientFlag):
		case !hostName.MatchString(u.Host):
			return fmt.Sprintf("%q is no host name; a variable may be misspelt", u.Host)
		case c.isMeantForClusterDNS(u.Host):
			return fmt.Sprintf("the name of the pod in the cluster's DNS is %s, not %s", c.ownName(m), u.Host)
		}
	}
	return ""
}

func (c *comparison) ownName(m podspec.Member) string {
	return c.pod() + "." + m.Set.Spec.ServiceName + "." + m.Set.Namespace + ".svc"
}

// isOwnName is true for the name of the pod with any domain of the cluster, or in a form that the search path completes.
func (c *comparison) isOwnName(m podspec.Member, host string) bool {
	return strings.HasPrefix(host+".", c.ownName(m)+".") || host != c.pod() && strings.HasPrefix(c.ownName(m), host+".")
}

// isMeantForClusterDNS says that the name has the form POD.SERVICE[.NAMESPACE[.svc]], and cannot well be a domain outside.
func (c *comparison) isMeantForClusterDNS(host string) bool {
	switch parts := strings.Split(host, "."); {
	case parts[0] != c.pod(), len(parts) == 1:
		return false
	case len(parts) == 2:
		return strings.Contains(parts[1], c.Set.Name)
	case len(parts) == 3:
		return parts[2] == c.Set.Namespace
	default:
		return parts[3] == "svc"
	}
}

// nothingServes is for a URL with the address of the pod itself.
func (c *comparison) nothingServes(m podspec.Member, u podspec.ClientURL) bool {
	all := listenersOf(m)
	if u.Port == 0 || len(all) == 0 || c.HasInjected {
		return false
	}
	return m.RunsOnlyEtcd() && !slices.ContainsFunc(all, func(l listener) bool {
		isForClients := !l.Loopback && (l.From == clientFlag || l.From == clientHTTPFlag)
		return isForClients && l.Port == u.Port && l.Scheme == u.Scheme
	})
}
