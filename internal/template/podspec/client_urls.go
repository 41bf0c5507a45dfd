package podspec

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// ClientURL is one address on which etcd serves clients.
type ClientURL struct {
	Scheme   string
	Host     string
	Port     int    // 0 if the template does not show it
	HasLogin bool   // a user or a password comes before the host, which makes it another URL for etcd
	Loopback bool   // only the pod itself can use this address
	From     Origin // the flag, variable or file that sets this address
}

// UsesTLS reports whether clients must use TLS for this address.
func (u ClientURL) UsesTLS() bool { return u.Scheme == "https" }

// ClientURLs returns the addresses on which etcd listens for clients, or else those that
// it advertises.
func (p Process) ClientURLs() []ClientURL {
	for _, flag := range []string{"listen-client-urls", "advertise-client-urls"} {
		text, from := p.Setting(flag)
		if urls := ParseClientURLs(text); len(urls) > 0 {
			for i := range urls {
				urls[i].From = from
			}
			return urls
		}
	}
	return nil
}

// ClientPorts returns the ports that belong to etcd: those of its client URLs and its
// containerPorts. etcdroll sends credentials to no other port.
func (p Process) ClientPorts() []int {
	ports := lookup.Map(p.ClientURLs(), func(u ClientURL) int { return cmp.Or(u.Port, DefaultClientPort) })
	if len(ports) == 0 {
		ports = append(ports, DefaultClientPort)
	}
	if p.Container != nil {
		for _, port := range p.Container.Ports {
			ports = append(ports, int(port.ContainerPort))
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// ServesPlainHTTP reports whether etcd certainly serves plain HTTP on this port of the pod. Only then does etcdroll send
// a password without TLS. A loopback address proves nothing, because etcdroll connects to the IP address of the pod. An
// address with an unknown port counts only if it is the only address.
func (p Process) ServesPlainHTTP(port int) bool {
	urls := p.ClientURLs()
	if slices.ContainsFunc(p.URLsOfOtherCommands, func(u ClientURL) bool { return u.UsesTLS() && (u.Port == port || u.Port == 0) }) {
		return false // the start script may run this command, which uses TLS
	}
	return slices.ContainsFunc(urls, func(u ClientURL) bool {
		return !u.UsesTLS() && !u.Loopback && (u.Port == port || u.Port == 0 && len(urls) == 1)
	})
}

// ListensOnLoopbackOnly reports whether only the pod itself can reach etcd, whichever etcd command
// its start script runs. etcdroll cannot connect to such an etcd.
func (p Process) ListensOnLoopbackOnly() bool {
	text, _ := p.Setting("listen-client-urls")
	urls := ParseClientURLs(text)
	return len(urls) > 0 && !slices.ContainsFunc(slices.Concat(urls, p.URLsOfOtherCommands), func(u ClientURL) bool { return !u.Loopback })
}

// ParseClientURLs reads URLs that are separated by commas. It leaves out what clients in other pods
// cannot use, such as a Unix socket.
func ParseClientURLs(text string) []ClientURL {
	var urls []ClientURL
	for one := range strings.SplitSeq(text, ",") {
		if u, ok := parseClientURL(strings.TrimSpace(one)); ok {
			urls = append(urls, u)
		}
	}
	return urls
}

// parseClientURL parses an address on which etcd serves clients. Unlike the package net/url, it accepts an unknown
// variable as the host or the port.
func parseClientURL(text string) (ClientURL, bool) {
	scheme, rest, found := strings.Cut(text, "://")
	if !found || (scheme != "http" && scheme != "https") || strings.ContainsFunc(rest, unicode.IsControl) {
		return ClientURL{}, false
	}
	rest, _, _ = strings.Cut(rest, "/")
	at := strings.LastIndexByte(rest, '@')
	rest = rest[at+1:] // a login is no part of the host, which messages quote
	colon := strings.LastIndexByte(rest, ':')
	if colon < 0 {
		return ClientURL{}, false
	}
	host := strings.Trim(rest[:colon], "[]")
	u := ClientURL{Scheme: scheme, Host: host, HasLogin: at >= 0, Loopback: host == "localhost" || net.ParseIP(host).IsLoopback()}
	if port, err := strconv.Atoi(rest[colon+1:]); err == nil && port > 0 && port <= 65535 {
		u.Port = port
	}
	return u, true
}
