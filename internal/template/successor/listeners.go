package successor

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// listener is a TCP address that etcd binds. From has its flag.
type listener = podspec.ClientURL

const (
	clientFlag     = "listen-client-urls"
	clientHTTPFlag = "listen-client-http-urls"
)

// listenersOf returns nothing unless all ports are known.
func listenersOf(m podspec.Member) (all []listener) {
	for _, f := range [][2]string{{listenFlag, defaultPeers}, {clientFlag, "http://localhost:2379"}, {clientHTTPFlag}, {"listen-metrics-urls"}} {
		text := cmp.Or(m.Value(f[0]).Text, f[1])
		list := podspec.ParseClientURLs(text)
		unclear := text != "" && len(list)+strings.Count(text, "unix") <= strings.Count(text, ",")
		if !m.IsExact() || unclear || slices.ContainsFunc(list, func(l listener) bool { return l.Port == 0 }) {
			return nil
		}
		for _, l := range list {
			l.From = podspec.Origin(f[0])
			all = append(all, l)
		}
	}
	return all
}

func listenerFlaws(m podspec.Member) (flaws []flaw) {
	if reuse := m.Value("socket-reuse-port"); isTrue(reuse.Text) || !reuse.Known {
		return nil
	}
	isAny := func(l listener) bool { return l.Host == "" || net.ParseIP(l.Host).IsUnspecified() }
	all := listenersOf(m)
	for i, b := range all {
		for _, a := range all[:i] {
			shared := a == b || a.From == b.From && a.Host == b.Host && strings.Contains(string(a.From), "client") // for both schemes
			if a.Port == b.Port && !shared && (a.Host == b.Host || isAny(a) || isAny(b)) {
				flaws = append(flaws, flaw{kind: string(b.From), what: fmt.Sprintf("--%s and --%s would both bind port %d", a.From, b.From, a.Port)})
			}
		}
	}
	return flaws
}

// missesListener judges a probe of etcd's container that the kubelet sends to the address of the pod.
func missesListener(m podspec.Member, name string, p *corev1.Probe, hasInjected bool) string {
	port, scheme := targetOf(m.Etcd.Container, p)
	all := listenersOf(m)
	switch serving := lookup.Where(all, func(l listener) bool { return l.Port == port && !l.Loopback }); {
	case port == podspec.UndeclaredPort && name != "livenessProbe": // the kubelet only logs an error for that one
		return "the container has no port with the name that it uses"
	case port <= 0 || len(all) == 0:
	case len(serving) == 0 && !hasInjected && m.RunsOnlyEtcd():
		return fmt.Sprintf("nothing listens on port %d of the pod's address", port)
	case len(serving) == 0: // another program may serve it
	case scheme != "" && !slices.ContainsFunc(serving, func(l listener) bool { return l.Scheme == scheme }):
		return fmt.Sprintf("it uses %s, and etcd serves %s on port %d", scheme, serving[0].Scheme, port)
	case !slices.ContainsFunc(serving, func(l listener) bool { return answers(l, p, all) }):
		return fmt.Sprintf("port %d belongs to --%s, which does not speak its protocol", port, serving[0].From)
	case scheme == "https" && wantsCertificate(m, serving[0]):
		return fmt.Sprintf("etcd demands a client certificate on port %d, and the kubelet has none; "+
			"probe an http:// port of --listen-metrics-urls instead", port)
	}
	return ""
}

// tlsPrefix begins the TLS flags of a listener. The metrics share those of the clients.
func tlsPrefix(l listener) string {
	if l.From == listenFlag {
		return "peer-"
	}
	return ""
}

// wantsCertificate knows that a CA is enough for etcd to demand one, and that --auto-tls discards both settings.
func wantsCertificate(m podspec.Member, l listener) bool {
	ca := m.Value(tlsPrefix(l) + "trusted-ca-file")
	verifies := ca.Known && ca.Text != "" || isTrue(m.Value(tlsPrefix(l)+"client-cert-auth").Text)
	return verifies && m.Value(tlsPrefix(l)+"cert-file").Text != ""
}

// answers knows that only the client port speaks gRPC, and only gRPC if HTTP has listeners of its own.
func answers(l listener, p *corev1.Probe, all []listener) bool {
	onlyGRPC := l.From == clientFlag && slices.ContainsFunc(all, func(l listener) bool { return l.From == clientHTTPFlag })
	return (p.GRPC == nil || l.From == clientFlag) && (p.HTTPGet == nil || !onlyGRPC || l.UsesTLS()) // with TLS, the kubelet may speak HTTP/2
}

// targetOf returns the port of a probe, or 0 if it has a host or no port. Only a probe by HTTP has a scheme.
func targetOf(c *corev1.Container, p *corev1.Probe) (number int, scheme string) {
	host, number := podspec.AddressOf(c, p)
	if host != "" {
		return 0, ""
	}
	if p.HTTPGet != nil {
		scheme = strings.ToLower(string(cmp.Or(p.HTTPGet.Scheme, corev1.URISchemeHTTP)))
	}
	return number, scheme
}
