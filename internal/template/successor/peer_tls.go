package successor

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"

	"k8s.io/client-go/util/cert"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// file is a file that a flag of etcd names.
type file struct {
	flag    string
	source  string // the key of a Secret or ConfigMap, else the path; "" if the flag is not set
	data    []byte // nil if it cannot be read
	absent  bool   // its Secret or ConfigMap lacks it
	leftOut bool   // the items of its volume lack it

	forbidden bool // etcdroll may not read its Secret or ConfigMap
}

func (f file) String() string { return "--" + f.flag + " (" + f.source + ")" }

func (f file) certificates() []*x509.Certificate {
	list, _ := cert.ParseCertsPEM(f.data)
	return list
}

func readFile(m podspec.Member, objects Objects, flag string) file {
	name, _ := m.Etcd.Setting(flag)
	f := file{flag: flag, source: m.Value(flag).Text}
	if name == "" {
		return f
	}
	if ref, err := m.Pod.SecretOrConfigMapOf(m.Etcd.Container, name); err == nil {
		object := objects.Get(ref.Kind, ref.Name)
		f.source, f.data, f.forbidden = ref.String(), object.Data[ref.Key], object.Exists == snapshot.Unknown
		f.absent = object.Exists != snapshot.Unknown && len(f.data) == 0 && m.HasOneSource(name)
	} else {
		f.leftOut = m.HasOneSource(name) && !script.IsUnknown(name) && !strings.Contains(name, "/..data/")
	}
	return f
}

// peerTLS is how one member secures its connections to the others.
type peerTLS struct {
	pod  string
	urls []podspec.ClientURL // at which the others dial it

	cert, key, clientCert, clientKey, ca file
	exact                                bool // a flag that is not set is certainly not set
	auto                                 bool // etcd signs its own certificate, and then checks none
	checksClients                        bool
	allowedCNs, allowedHosts             string
	minVersion, maxVersion               string
	startedWithCAs                       string // fingerprints; "" if they are not recorded
}

// readPeerTLS takes the CAs from other objects than the certificates: a running etcd loads its certificates for each
// connection, and its CAs only once.
func (c *Cluster) readPeerTLS(index int, m podspec.Member, cas Objects) peerTLS {
	p := peerTLS{
		pod: c.Set.PodName(index), exact: m.IsExact(), ca: readFile(m, cas, "peer-trusted-ca-file"),
		cert: readFile(m, c.Future, "peer-cert-file"), key: readFile(m, c.Future, "peer-key-file"),
		clientCert: readFile(m, c.Future, "peer-client-cert-file"), clientKey: readFile(m, c.Future, "peer-client-key-file"),
		allowedCNs: m.Value("peer-cert-allowed-cn", "peer-allowed-cn").Text, allowedHosts: m.Value("peer-cert-allowed-hostname", "peer-allowed-hostname").Text,
		minVersion: m.Value("tls-min-version").Text, maxVersion: m.Value("tls-max-version").Text,
	}
	if p.clientCert.source == "" {
		p.clientCert, p.clientKey = p.cert, p.key
	}
	p.auto = isTrue(m.Value("peer-auto-tls").Text) && p.cert.source == ""
	p.checksClients = !p.auto && (p.ca.source != "" || isTrue(m.Value("peer-client-cert-auth").Text))
	p.urls = c.peerURLsOf(index, m)
	return p
}

// peerURLsOf falls back on the flags for a member that is not in the list yet.
func (c *Cluster) peerURLsOf(index int, m podspec.Member) []podspec.ClientURL {
	if entry := c.listed(index); entry.URLs != "" {
		return podspec.ParseClientURLs(entry.URLs)
	}
	if advertised := podspec.ParseClientURLs(m.Value(advertiseFlag).Text); len(advertised) > 0 {
		return advertised
	}
	listeners := podspec.ParseClientURLs(m.Value(listenFlag).Text)
	for i := range listeners {
		listeners[i].Host = ""
	}
	return listeners
}

// configuration is equal for two pods that are configured alike, whatever their files contain.
func (p peerTLS) configuration() string {
	return fmt.Sprint(p.cert, p.key, p.clientCert, p.clientKey, p.ca, p.auto, p.checksClients, p.allowedCNs, p.allowedHosts, p.minVersion, p.maxVersion)
}

func (p peerTLS) lacksFlags() bool {
	hasBoth := p.cert.source != "" && p.key.source != ""
	return p.exact && !p.auto && !hasBoth
}

// whyUnusable says why etcd would not start with these files; "" if it would, or if they cannot be read.
func (p peerTLS) whyUnusable() string {
	if p.lacksFlags() {
		return "an https URL in --" + listenFlag + " needs --peer-cert-file and --peer-key-file"
	}
	for _, f := range []file{p.cert, p.key, p.clientCert, p.clientKey, p.ca} {
		if f.absent || f.leftOut && p.exact {
			return f.String() + " is missing or empty"
		}
	}
	for _, pair := range [][2]file{{p.cert, p.key}, {p.clientCert, p.clientKey}} {
		if _, err := tls.X509KeyPair(pair[0].data, pair[1].data); err != nil && pair[0].data != nil && pair[1].data != nil {
			return fmt.Sprintf("%s and %s are no usable pair: %s", pair[0], pair[1], strings.TrimPrefix(err.Error(), "tls: "))
		}
	}
	if p.ca.data != nil && len(p.ca.certificates()) == 0 {
		return p.ca.String() + " has no PEM certificate"
	}
	return ""
}
