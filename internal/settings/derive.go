package settings

import (
	"cmp"
	"net"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// defaultServerName is the DNS name that a pod has through its governing service.
// Certificates for a StatefulSet usually contain this name.
const defaultServerName = "{pod}.{service}.{namespace}.svc"

const fromProbe podspec.Origin = "etcdctl in a probe"

// deriveAll works out the settings that config.yaml does not set. If the pod template does not
// show which container runs etcd, config.yaml must set the port, and whether etcd uses TLS.
func (s *Settings) deriveAll(set *appsv1.StatefulSet) *rollout.ConfigProblem {
	s.derive("serviceName", "spec.serviceName of the StatefulSet", func() { s.Service = set.Spec.ServiceName })
	s.deriveServerName()
	if s.Etcd.Container == nil {
		if s.IsConfigured("clientPort") && s.IsConfigured("tls.enabled") {
			return nil
		}
		return Invalid("no container of the pod template runs etcd: none starts it, has the port %d or one named client, or is named etcd; if one runs it nevertheless, give clientPort and tls.enabled in %s",
			podspec.DefaultClientPort, ConfigKey).SolvedBy("clientPort", "PORT")
	}
	s.derivePortAndTLS()
	s.deriveCertificate()
	s.derivePassword()
	return nil
}

// derivePortAndTLS finds out on which port the members serve clients, and whether they use TLS.
// The client URLs of etcd show both. Otherwise a certificate shows that the members use TLS, and the
// container port named client shows the port.
func (s *Settings) derivePortAndTLS() {
	if url := s.chooseURL(s.Etcd.ClientURLs()); url != nil {
		s.derive("tls.enabled", url.From, func() { s.TLS = url.UsesTLS() })
		if url.Port != 0 {
			s.derive("clientPort", url.From, func() { s.Port = url.Port })
		}
	}
	if cert, from := s.Etcd.Setting("cert-file"); cert != "" && s.origins["tls.enabled"] == "" {
		s.derive("tls.enabled", from, func() { s.TLS = true })
	}
	if s.origins["tls.enabled"] == "" && s.FirstPod.ProbeCertificates(s.Etcd.Container)["cert"] != "" {
		s.derive("tls.enabled", fromProbe, func() { s.TLS = true })
	}
	named := slices.IndexFunc(s.Etcd.Container.Ports, func(p corev1.ContainerPort) bool { return p.Name == "client" })
	if named >= 0 && s.origins["clientPort"] == "" {
		s.derive("clientPort", "container port named client", func() { s.Port = int(s.Etcd.Container.Ports[named].ContainerPort) })
	}
}

// deriveServerName takes the host name that the members advertise, because clients check the certificates against it.
// It ignores IP addresses, because few certificates contain them. The host name found is that of the first pod, so the
// placeholder {pod} takes the place of this pod's name. Then it fits every member.
func (s *Settings) deriveServerName() {
	text, from := s.Etcd.Setting("advertise-client-urls")
	for _, u := range podspec.ParseClientURLs(text) {
		if u.UsesTLS() && !u.Loopback && u.Host != "" && net.ParseIP(u.Host) == nil && !script.IsUnknown(u.Host) {
			s.derive("tls.serverName", from, func() { s.ServerName = strings.ReplaceAll(u.Host, s.FirstPod.Meta.Name, "{pod}") })
			return
		}
	}
	s.derive("tls.serverName", originDefault, func() { s.ServerName = defaultServerName })
}

// derivePassword finds the password of the user root in the environment variables
// that common images use for it.
func (s *Settings) derivePassword() {
	c := s.Etcd.Container
	use := func(variable string, password podspec.KeyRef) {
		s.derive("auth.secretName", podspec.Origin("environment "+variable), func() { s.AuthSecret, s.PasswordKey = password.Name, password.Key })
	}
	for _, e := range c.Env {
		switch {
		case e.Name == "ETCD_ROOT_PASSWORD" && e.ValueFrom != nil && e.ValueFrom.SecretKeyRef != nil:
			use(e.Name, podspec.KeyRef{Kind: "Secret", Name: e.ValueFrom.SecretKeyRef.Name, Key: e.ValueFrom.SecretKeyRef.Key})
		case e.Name == "ETCD_ROOT_PASSWORD_FILE":
			if source, err := s.FirstPod.SecretOrConfigMapOf(c, e.Value); err == nil && source.Kind == "Secret" {
				use(e.Name, source)
			}
		}
	}
	// Otherwise the password may be in a Secret of envFrom. This matters only if the image
	// needs a password, and no variable has it as a plain value.
	env := s.FirstPod.Environment(c)
	if s.AuthSecret != "" || !podspec.ImageEnablesAuthentication(c) || env["ETCD_ROOT_PASSWORD"] != "" || env["ALLOW_NONE_AUTHENTICATION"] == "yes" {
		return
	}
	// The image does not start without a password, so one of the Secrets must have it. etcdroll has not read them
	// yet, so it takes the first one that may have it.
	for _, from := range c.EnvFrom {
		if key, fits := strings.CutPrefix("ETCD_ROOT_PASSWORD", from.Prefix); fits && from.SecretRef != nil { // the variable is the prefix followed by the key
			use("ETCD_ROOT_PASSWORD", podspec.KeyRef{Kind: "Secret", Name: from.SecretRef.Name, Key: key})
			return
		}
	}
}

// chooseURL picks the address from which etcdroll takes the port and the scheme, among those that do not contradict
// config.yaml. A loopback address is the last choice. Otherwise, TLS is preferred, because etcdroll may send a password.
func (s *Settings) chooseURL(urls []podspec.ClientURL) *podspec.ClientURL {
	contradictsConfig := func(u podspec.ClientURL) bool {
		otherPort := u.Port != 0 && u.Port != s.Port
		return s.IsConfigured("clientPort") && otherPort || s.IsConfigured("tls.enabled") && u.UsesTLS() != s.TLS
	}
	possible := slices.DeleteFunc(slices.Clone(urls), contradictsConfig)
	first := func(scheme string, loopback bool) *podspec.ClientURL {
		return lookup.Find(possible, func(u podspec.ClientURL) bool { return u.Scheme == scheme && u.Loopback == loopback })
	}
	const loopback = true
	return cmp.Or(first("https", !loopback), first("http", !loopback), first("https", loopback), first("http", loopback))
}

// deriveCertificate chooses the certificate that etcdroll presents to the members, and the CA that
// etcdroll trusts. It prefers the client certificate that the probes pass to etcdctl. Otherwise it
// takes the certificate of the member itself.
func (s *Settings) deriveCertificate() {
	if !s.TLS {
		return
	}
	if files := s.FirstPod.ProbeCertificates(s.Etcd.Container); s.TLSSecret == "" && files["cert"] != "" && files["key"] != "" {
		s.derive("tls.certFile", fromProbe, func() { s.CertFile = files["cert"] })
		s.derive("tls.keyFile", fromProbe, func() { s.KeyFile = files["key"] })
		if files["cacert"] != "" {
			s.derive("tls.caFile", fromProbe, func() { s.CAFile = files["cacert"] })
		}
	}
	fromFlag := func(key, flag string, to *string) {
		if value, from := s.Etcd.Setting(flag); value != "" && *to == "" {
			s.derive(key, from, func() { *to = value })
		}
	}
	if s.TLSSecret == "" { // the Secret may lack only the CA
		fromFlag("tls.certFile", "cert-file", &s.CertFile)
		fromFlag("tls.keyFile", "key-file", &s.KeyFile)
	}
	fromFlag("tls.caFile", "trusted-ca-file", &s.CAFile)
	if s.CAFile == "" && s.CertFile != "" { // there is no path yet: trustedCAs searches for this CA later
		s.derive("tls.caFile", "signer of the certificate ("+s.OriginOf("tls.certFile")+")", func() {})
	}
}
