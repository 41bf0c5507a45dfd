package successor

import (
	"crypto/x509"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/certificates"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// peerCertificates plays through the handshakes between the new pod and each other member. The running members show
// nothing of this, because they keep their connections.
func (c *comparison) peerCertificates() {
	listens := slices.ContainsFunc(podspec.ParseClientURLs(c.next.Value(listenFlag).Text), podspec.ClientURL.UsesTLS)
	var others []int
	isDialledWithTLS := slices.ContainsFunc(c.peerURLsOf(c.index, c.next), podspec.ClientURL.UsesTLS)
	for i := range c.Running {
		if i != c.index && c.Running[i] != nil && c.running(i).Etcd.Container != nil &&
			(isDialledWithTLS || slices.ContainsFunc(c.peerURLsOf(i, c.running(i)), podspec.ClientURL.UsesTLS)) {
			others = append(others, i)
		}
	}
	if c.next.Etcd.Container == nil || !listens && len(others) == 0 {
		return
	}
	if listens && c.losesPeerFiles() {
		return
	}
	next := c.readPeerTLS(c.index, c.next, c.Future)
	h := handshake{comparison: c, changed: c.changesPeerTLS(next)}
	// A flag that the running pod lacks too is set in a way that etcdroll does not see.
	next.exact = next.exact && (h.changed || c.old.Value(listenFlag) != c.next.Value(listenFlag) || c.mayBeEdited(listenFlag))
	if why := next.whyUnusable(); why != "" && listens {
		c.conflict(snapshot.CodePeerCertificateInvalid, "", "etcd would not start in the new %s: %s", c.pod(), why)
		if next.lacksFlags() {
			c.latest().SafeWay = "give etcd both flags"
		}
		return
	}
	next.pod = "the new " + next.pod
	for _, i := range others {
		other := c.readPeerTLS(i, c.running(i), c.Present)
		other.exact, other.startedWithCAs = other.exact && h.changed, c.recorded(i).PeerCAs
		h.dial(other, next)
		h.dial(next, other)
	}
}

// losesPeerFiles reports a mount that has left these files behind. They would otherwise seem to be merely unreadable.
func (c *comparison) losesPeerFiles() (isSo bool) {
	old, next := c.old.Etcd.Container, c.next.Etcd.Container
	for _, flag := range []string{"peer-cert-file", "peer-key-file", "peer-trusted-ca-file"} {
		need := podspec.Need{Need: script.Need{Path: c.next.Value(flag).Text}, By: flag}
		if !path.IsAbs(need.Path) || c.next.SupplyOf(next, need.Path).Volume != "" {
			continue
		}
		if found := c.lostMount(need, old, next); found.what != "" && found.doubt == "" {
			c.report(found, need, next)
			isSo = true
		}
	}
	return isSo
}

// handshake judges connections between members as etcd's package transport does.
type handshake struct {
	*comparison
	changed bool // the new pod has another TLS configuration than the old one
}

func (h handshake) dial(client, server peerTLS) {
	i := slices.IndexFunc(server.urls, podspec.ClientURL.UsesTLS)
	if i < 0 {
		return
	}
	if server.maxVersion != "" && client.minVersion > server.maxVersion || client.maxVersion != "" && server.minVersion > client.maxVersion {
		h.conflict(snapshot.CodePeerNotTrusted, "", "%s and %s would have no version of TLS in common", client.pod, server.pod)
	}
	if !client.auto {
		h.verify(client, server, server.cert, x509.ExtKeyUsageServerAuth, server.urls[i].Host)
	}
	if server.checksClients {
		h.verify(server, client, client.clientCert, x509.ExtKeyUsageClientAuth, "")
	}
}

// verify reports why the judge would refuse the certificate that the owner shows. No message has a name from the
// certificate, because etcd can use it as a user name.
func (h handshake) verify(judge, owner peerTLS, shown file, usage x509.ExtKeyUsage, host string) {
	refuse := func(code snapshot.Code, why string) {
		h.conflict(code, "", "%s would refuse the peer certificate of %s, because %s", judge.pod, owner.pod, why)
	}
	chain := h.certificatesIn(shown)
	switch {
	case owner.auto && (judge.exact || judge.ca.source != ""):
		refuse(snapshot.CodePeerNotTrusted, "--peer-auto-tls signs it itself")
		return
	case owner.exact && !owner.auto && shown.source == "":
		refuse(snapshot.CodePeerNotTrusted, "it has no --peer-cert-file")
		return
	case len(chain) == 0:
		h.cannotRead(shown)
		return
	}
	if why := h.whyInvalid(chain[0], usage, host); why != "" {
		refuse(snapshot.CodePeerCertificateInvalid, shown.String()+" "+why)
		return
	}
	if judge.ca.data == nil {
		h.cannotRead(judge.ca)
		return
	}
	if why, safeWay := h.whyUntrusted(judge, owner, chain); why != "" {
		refuse(snapshot.CodePeerNotTrusted, why)
		h.latest().SafeWay = safeWay
	}
}

func (h handshake) cannotRead(f file) {
	what := "--" + f.flag
	if f.source != "" {
		what = f.String()
	}
	h.unreadable(h.changed, snapshot.CodePeerCertificateUnknown, "", what)
	h.markUnreadable(h.changed && f.forbidden)
}

func (h handshake) whyInvalid(leaf *x509.Certificate, usage x509.ExtKeyUsage, host string) string {
	usages := map[x509.ExtKeyUsage]string{x509.ExtKeyUsageServerAuth: "server auth", x509.ExtKeyUsageClientAuth: "client auth"}
	// Old builds of etcd still take the host from the common name.
	checksHost := host != "" && !script.IsUnknown(host) && (h.changed || len(leaf.DNSNames)+len(leaf.IPAddresses) > 0)
	switch {
	case h.Now.After(leaf.NotAfter):
		return "expired at " + leaf.NotAfter.UTC().Format(time.RFC3339)
	case h.Now.Add(time.Second).Before(leaf.NotBefore): // Now has whole seconds
		return "is not valid before " + leaf.NotBefore.UTC().Format(time.RFC3339)
	case len(leaf.ExtKeyUsage) > 0 && !slices.Contains(leaf.ExtKeyUsage, usage) && !slices.Contains(leaf.ExtKeyUsage, x509.ExtKeyUsageAny):
		return fmt.Sprintf("lacks the usage %q", usages[usage])
	case checksHost && leaf.VerifyHostname(host) != nil:
		return "lacks the name " + host
	}
	return ""
}

// whyUntrusted gives a safe way only if the usual one, a rotation in three steps, would not help.
func (h handshake) whyUntrusted(judge, owner peerTLS, chain []*x509.Certificate) (why, safeWay string) {
	trusted, asLoaded := h.certificatesIn(judge.ca), ""
	if judge.startedWithCAs != "" && judge.startedWithCAs != fingerprints(trusted) {
		trusted = slices.DeleteFunc(slices.Concat(trusted, h.certificatesIn(owner.ca)), func(ca *x509.Certificate) bool {
			return !strings.Contains(judge.startedWithCAs, fingerprint(ca))
		})
		asLoaded = ", as etcd has loaded it at its start,"
	}
	err := h.verifyChain(chain, trusted)
	isAllowedHost := func(host string) bool { return chain[0].VerifyHostname(host) == nil }
	switch {
	case certificates.IsOutOfDate(err):
		return safetext.Verification(err, h.Now), "put a CA that is valid now into " + judge.ca.source
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "no CA in " + judge.ca.String() + asLoaded + " verifies it: " + safetext.Verification(err, h.Now), ""
	case err != nil:
		return "its verification fails: " + safetext.Verification(err, h.Now), "issue a certificate that its CA may sign"
	case script.IsUnknown(judge.allowedCNs + judge.allowedHosts):
		h.unreadable(h.changed, snapshot.CodePeerCertificateUnknown, "", "which peers are allowed")
	case judge.allowedCNs != "" && !slices.Contains(strings.Split(judge.allowedCNs, ","), chain[0].Subject.CommonName):
		return "--peer-cert-allowed-cn does not have its common name", ""
	case judge.allowedHosts != "" && !slices.ContainsFunc(strings.Split(judge.allowedHosts, ","), isAllowedHost):
		return "it has no name of --peer-cert-allowed-hostname", ""
	}
	return "", ""
}
