package observe

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"
	"unicode"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/pkg/observe/script"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// defaultServerName is the DNS name that a pod has through its governing service.
// Certificates for a StatefulSet usually contain this name.
const defaultServerName = "{pod}.{service}.{namespace}.svc"

const fromProbe Origin = "etcdctl in a probe"

// clientURL is one address on which etcd serves clients.
type clientURL struct {
	scheme   string
	host     string
	port     int    // 0 if the template does not show it
	loopback bool   // only the pod itself can use this address
	from     Origin // the flag, variable or file that sets this address
}

// usesTLS reports whether clients must use TLS for this address.
func (u clientURL) usesTLS() bool { return u.scheme == "https" }

// deriveAll works out the settings that config.yaml does not set. If the pod template does not
// show which container runs etcd, config.yaml must set the port, and whether etcd uses TLS.
func (s *Settings) deriveAll(set *appsv1.StatefulSet) *roll.ConfigProblem {
	s.derive("serviceName", "spec.serviceName of the StatefulSet", func() { s.Service = set.Spec.ServiceName })
	if s.etcd.container == nil {
		s.derive("tls.serverName", originDefault, func() { s.ServerName = defaultServerName })
		if s.IsConfigured("clientPort") && s.IsConfigured("tls.enabled") {
			return nil
		}
		return configInvalid("no container of the pod template runs etcd: none starts it, has the port %d or one named client, or is named etcd; if one runs it nevertheless, give clientPort and tls.enabled in %s",
			defaultClientPort, ConfigKey).SolvedBy("clientPort", "PORT")
	}
	s.derivePortAndTLS(s.etcd)
	s.deriveCertificate(s.etcd)
	s.deriveServerName(s.etcd)
	s.derivePassword()
	return nil
}

// derivePortAndTLS finds out on which port the members serve clients, and whether they use TLS.
// The client URLs of etcd show both. Otherwise a certificate shows that the members use TLS, and the
// container port named client shows the port.
func (s *Settings) derivePortAndTLS(etcd process) {
	if url, found := s.chooseURL(etcd.clientURLs()); found {
		s.derive("tls.enabled", url.from, func() { s.TLS = url.usesTLS() })
		if url.port != 0 {
			s.derive("clientPort", url.from, func() { s.Port = url.port })
		}
	}
	if cert, from := etcd.setting("cert-file"); cert != "" && s.origins["tls.enabled"] == "" {
		s.derive("tls.enabled", from, func() { s.TLS = true })
	}
	if s.origins["tls.enabled"] == "" && s.firstPod.probeCertificates(etcd.container)["cert"] != "" {
		s.derive("tls.enabled", fromProbe, func() { s.TLS = true })
	}
	named := slices.IndexFunc(etcd.container.Ports, func(p corev1.ContainerPort) bool { return p.Name == "client" })
	if named >= 0 && s.origins["clientPort"] == "" {
		s.derive("clientPort", "container port named client", func() { s.Port = int(etcd.container.Ports[named].ContainerPort) })
	}
}

// deriveServerName takes the host name that the members advertise, because clients check the certificates against it.
// It ignores IP addresses, because few certificates contain them. The host name found is that of the first pod, so the
// placeholder {pod} takes the place of this pod's name. Then it fits every member.
func (s *Settings) deriveServerName(etcd process) {
	text, from := etcd.setting("advertise-client-urls")
	for _, u := range parseClientURLs(text) {
		if u.usesTLS() && !u.loopback && u.host != "" && net.ParseIP(u.host) == nil && !script.IsUnknown(u.host) {
			s.derive("tls.serverName", from, func() { s.ServerName = strings.ReplaceAll(u.host, s.firstPod.meta.Name, "{pod}") })
			return
		}
	}
	s.derive("tls.serverName", originDefault, func() { s.ServerName = defaultServerName })
}

// derivePassword finds the password of the user root in the environment variables
// that common images use for it.
func (s *Settings) derivePassword() {
	c := s.etcd.container
	use := func(variable string, password keyRef) {
		s.derive("auth.secretName", Origin("environment "+variable), func() { s.AuthSecret, s.passwordKey = password.name, password.key })
	}
	for _, e := range c.Env {
		switch {
		case e.Name == "ETCD_ROOT_PASSWORD" && e.ValueFrom != nil && e.ValueFrom.SecretKeyRef != nil:
			use(e.Name, keyRef{"Secret", e.ValueFrom.SecretKeyRef.Name, e.ValueFrom.SecretKeyRef.Key})
		case e.Name == "ETCD_ROOT_PASSWORD_FILE":
			if source, err := s.firstPod.secretOrConfigMapOf(c, e.Value); err == nil && source.kind == "Secret" {
				use(e.Name, source)
			}
		}
	}
	// Otherwise the password may be in a Secret of envFrom. This matters only if the image
	// needs a password, and no variable has it as a plain value.
	env := s.firstPod.environment(c)
	if s.AuthSecret != "" || !imageEnablesAuthentication(c) || env["ETCD_ROOT_PASSWORD"] != "" || env["ALLOW_NONE_AUTHENTICATION"] == "yes" {
		return
	}
	// The image does not start without a password, so one of the Secrets must have it. etcdroll has not read them
	// yet, so it takes the first one that may have it.
	for _, from := range c.EnvFrom {
		if key, fits := strings.CutPrefix("ETCD_ROOT_PASSWORD", from.Prefix); fits && from.SecretRef != nil { // the variable is the prefix followed by the key
			use("ETCD_ROOT_PASSWORD", keyRef{"Secret", from.SecretRef.Name, key})
			return
		}
	}
}

// imageEnablesAuthentication reports whether the image starts etcd with a script that enables authentication if it
// finds a password. etcdroll then needs the password too. A command or arguments in the template replace that script.
func imageEnablesAuthentication(c *corev1.Container) bool {
	return c != nil && len(c.Command) == 0 && len(c.Args) == 0 && bitnamiImage.MatchString(c.Image)
}

// chooseURL picks the address from which etcdroll takes the port and the scheme, among those that do not contradict
// config.yaml. A loopback address is the last choice. Otherwise, TLS is preferred, because etcdroll may send a password.
func (s *Settings) chooseURL(urls []clientURL) (clientURL, bool) {
	contradictsConfig := func(u clientURL) bool {
		otherPort := u.port != 0 && u.port != s.Port
		return s.IsConfigured("clientPort") && otherPort || s.IsConfigured("tls.enabled") && u.usesTLS() != s.TLS
	}
	possible := slices.DeleteFunc(slices.Clone(urls), contradictsConfig)
	penalty := func(u clientURL) int {
		p := 0
		if u.loopback {
			p += 2 // worse than plain HTTP
		}
		if !u.usesTLS() {
			p++
		}
		return p
	}
	if len(possible) == 0 {
		return clientURL{}, false
	}
	return slices.MinFunc(possible, func(a, b clientURL) int { return penalty(a) - penalty(b) }), true
}

// clientURLs returns the addresses on which etcd listens for clients, or else those that
// it advertises.
func (p process) clientURLs() []clientURL {
	for _, flag := range []string{"listen-client-urls", "advertise-client-urls"} {
		text, from := p.setting(flag)
		if urls := parseClientURLs(text); len(urls) > 0 {
			for i := range urls {
				urls[i].from = from
			}
			return urls
		}
	}
	return nil
}

// clientPorts returns the ports that belong to etcd: those of its client URLs and its
// containerPorts. etcdroll sends credentials to no other port.
func (p process) clientPorts() []int {
	var ports []int
	for _, u := range p.clientURLs() {
		ports = append(ports, cmp.Or(u.port, defaultClientPort))
	}
	if len(ports) == 0 {
		ports = append(ports, defaultClientPort)
	}
	if p.container != nil {
		for _, port := range p.container.Ports {
			ports = append(ports, int(port.ContainerPort))
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// servesPlainHTTP reports whether etcd certainly serves plain HTTP on this port of the pod. Only then does etcdroll send
// a password without TLS. A loopback address proves nothing, because etcdroll connects to the IP address of the pod. An
// address with an unknown port counts only if it is the only address.
func (p process) servesPlainHTTP(port int) bool {
	urls := p.clientURLs()
	if slices.ContainsFunc(p.urlsOfOtherCommands, func(u clientURL) bool { return u.usesTLS() && (u.port == port || u.port == 0) }) {
		return false // the start script may run this command, which uses TLS
	}
	return slices.ContainsFunc(urls, func(u clientURL) bool {
		return !u.usesTLS() && !u.loopback && (u.port == port || u.port == 0 && len(urls) == 1)
	})
}

// listensOnLoopbackOnly reports whether only the pod itself can reach etcd, whichever etcd command
// its start script runs. etcdroll cannot connect to such an etcd.
func (p process) listensOnLoopbackOnly() bool {
	text, _ := p.setting("listen-client-urls")
	urls := parseClientURLs(text)
	return len(urls) > 0 && !slices.ContainsFunc(slices.Concat(urls, p.urlsOfOtherCommands), func(u clientURL) bool { return !u.loopback })
}

// parseClientURLs reads URLs that are separated by commas. It leaves out what clients in other pods
// cannot use, such as a Unix socket.
func parseClientURLs(text string) []clientURL {
	var urls []clientURL
	for one := range strings.SplitSeq(text, ",") {
		if u, ok := parseClientURL(strings.TrimSpace(one)); ok {
			urls = append(urls, u)
		}
	}
	return urls
}

// parseClientURL parses an address on which etcd serves clients. Unlike the package net/url, it accepts an unknown
// variable as the host or the port.
func parseClientURL(text string) (clientURL, bool) {
	scheme, rest, found := strings.Cut(text, "://")
	if !found || (scheme != "http" && scheme != "https") || strings.ContainsFunc(rest, unicode.IsControl) {
		return clientURL{}, false
	}
	rest, _, _ = strings.Cut(rest, "/")
	colon := strings.LastIndexByte(rest, ':')
	if colon < 0 {
		return clientURL{}, false
	}
	host := strings.Trim(rest[:colon], "[]")
	ip := net.ParseIP(host)
	u := clientURL{scheme: scheme, host: host, loopback: host == "localhost" || (ip != nil && ip.IsLoopback())}
	if port, err := strconv.Atoi(rest[colon+1:]); err == nil && port > 0 && port <= 65535 {
		u.port = port
	}
	return u, true
}

// deriveCertificate chooses the certificate that etcdroll presents to the members, and the CA that
// etcdroll trusts. It prefers the client certificate that the probes pass to etcdctl. Otherwise it
// takes the certificate of the member itself.
func (s *Settings) deriveCertificate(etcd process) {
	if !s.TLS {
		return
	}
	if files := s.firstPod.probeCertificates(etcd.container); s.TLSSecret == "" && files["cert"] != "" && files["key"] != "" {
		s.derive("tls.certFile", fromProbe, func() { s.CertFile = files["cert"] })
		s.derive("tls.keyFile", fromProbe, func() { s.KeyFile = files["key"] })
		if files["cacert"] != "" {
			s.derive("tls.caFile", fromProbe, func() { s.CAFile = files["cacert"] })
		}
	}
	for _, f := range []struct {
		key, flag string
		to        *string
	}{
		{"tls.certFile", "cert-file", &s.CertFile},
		{"tls.keyFile", "key-file", &s.KeyFile},
		{"tls.caFile", "trusted-ca-file", &s.CAFile},
	} {
		inSecret := s.TLSSecret != "" && f.flag != "trusted-ca-file" // the Secret may lack only the CA
		if value, from := etcd.setting(f.flag); value != "" && *f.to == "" && !inSecret {
			s.derive(f.key, from, func() { *f.to = value })
		}
	}
	if s.CAFile == "" && s.CertFile != "" { // there is no path yet: trustedCAs searches for this CA later
		s.derive("tls.caFile", "signer of the certificate ("+s.origin("tls.certFile")+")", func() {})
	}
}
