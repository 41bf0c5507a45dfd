package settings

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// validate returns the first problem with the settings.
func (s *Settings) validate(set *appsv1.StatefulSet) *rollout.ConfigProblem {
	return cmp.Or(
		s.checkSetName(set),
		s.checkHooks(),
		s.checkTLSKeys(),
		s.checkScheme(),
		s.checkTLSFiles(),
		s.checkServerName(),
		s.checkQuotaLimits(),
		s.checkClientPort(),
		s.checkPasswordIsEncrypted(),
		s.checkReachable(),
		s.checkPasswordIsInSecret(),
	)
}

// checkReachable refuses an etcd that only its own pod can reach. A port in config.yaml is
// accepted, because it may belong to a proxy in the pod.
func (s *Settings) checkReachable() *rollout.ConfigProblem {
	if s.IsConfigured("clientPort") || !s.Etcd.ListensOnLoopbackOnly() {
		return nil
	}
	_, from := s.Etcd.Setting("listen-client-urls")
	return Invalid("etcd accepts clients from its own pod only (%s), so etcdroll cannot reach the members: let it listen on the pod's address too, such as http://0.0.0.0:%d, or give clientPort in %s if a proxy in the pod serves the members",
		from, s.Port, ConfigKey).SolvedBy("clientPort", "PORT")
}

// checkSetName refuses a configuration that was written for another StatefulSet.
func (s *Settings) checkSetName(set *appsv1.StatefulSet) *rollout.ConfigProblem {
	switch {
	case s.IsConfigured("stsName") && s.setName != set.Name:
		return Invalid("%s: key stsName: value %s, but the StatefulSet is %s: correct it, or name another ConfigMap in the annotation of the StatefulSet", ConfigKey, safetext.Quoted(s.setName), safetext.Quoted(set.Name))
	case s.IsConfigured("namespace") && s.namespace != set.Namespace:
		return Invalid("%s: key namespace: value %s, but the StatefulSet is in %s: correct or remove it", ConfigKey, safetext.Quoted(s.namespace), safetext.Quoted(set.Namespace))
	}
	return nil
}

// checkTLSKeys refuses TLS keys that contradict each other. If TLS is off, the three
// file paths may stay, because old configurations contain them.
func (s *Settings) checkTLSKeys() *rollout.ConfigProblem {
	for _, k := range []string{"tls.secretName", "tls.serverName"} {
		if !s.TLS && s.IsConfigured("tls.enabled") && s.IsConfigured(k) {
			return Invalid("%s: key %s contradicts tls.enabled: false: remove one of them", ConfigKey, k)
		}
	}
	for _, k := range []string{"tls.caFile", "tls.certFile", "tls.keyFile"} {
		if s.TLSSecret != "" && s.IsConfigured(k) {
			return Invalid("%s: key %s contradicts tls.secretName: remove one of them", ConfigKey, k)
		}
	}
	if s.TLS && s.IsConfigured("tls.certFile") != s.IsConfigured("tls.keyFile") {
		return Invalid("%s: tls.certFile and tls.keyFile belong together: give both or none", ConfigKey)
	}
	return nil
}

// checkTLSFiles checks that there is a certificate and a key if TLS is on.
func (s *Settings) checkTLSFiles() *rollout.ConfigProblem {
	if !s.TLS || s.TLSSecret != "" {
		return nil
	}
	if autoTLS, from := s.Etcd.Setting("auto-tls"); autoTLS == "true" && s.CertFile == "" {
		return Invalid("etcd makes its own certificates (%s), which clients cannot verify: start etcd with --cert-file and --key-file from a Secret", from)
	}
	if s.lacksTLSFile() && s.TemplateLacksTLSFile() == nil {
		return Invalid("TLS is on (%s), but the etcd container shows no --cert-file and --key-file: give tls.secretName, or tls.caFile, tls.certFile and tls.keyFile, in %s",
			s.OriginOf("tls.enabled"), ConfigKey).SolvedBy("tls.secretName", "NAME")
	}
	return nil
}

func (s *Settings) lacksTLSFile() bool {
	return s.TLSSecret == "" && (s.CertFile == "" || s.KeyFile == "")
}

// TemplateLacksTLSFile is not nil if etcdroll has no certificate because etcd itself has none. That is no mistake in the
// settings, so it is reported only when the certificate is needed, and the gates can judge the template first.
func (s *Settings) TemplateLacksTLSFile() *rollout.ConfigProblem {
	flag := s.Etcd.LacksForTLS()
	if flag == "" || !s.lacksTLSFile() {
		return nil
	}
	return Invalid("etcd has an https URL in --listen-client-urls, and gets no --%s: add that flag to the pod template. "+
		"If the image supplies it, give tls.secretName in %s", flag, ConfigKey).SolvedBy("tls.secretName", "NAME")
}

var placeholder = regexp.MustCompile(`\{[^}]*\}?`)

// checkServerName checks that the placeholders in tls.ServerNameOf, such as {pod}, are known and
// have a value.
func (s *Settings) checkServerName() *rollout.ConfigProblem {
	for _, p := range placeholder.FindAllString(s.ServerName, -1) {
		if !slices.Contains([]string{"{pod}", "{service}", "{namespace}"}, p) {
			return Invalid("%s: key tls.serverName: value %s: %s is none of {pod}, {service}, {namespace}", ConfigKey, safetext.Quoted(s.ServerName), safetext.Quoted(p))
		}
	}
	if s.TLS && s.Service == "" && strings.Contains(s.ServerName, "{service}") {
		return Invalid("the StatefulSet has no serviceName, but the name in the members' certificates contains it: give serviceName or tls.serverName in %s", ConfigKey).SolvedBy("tls.serverName", "NAME")
	}
	return nil
}

// checkScheme refuses a tls.enabled that contradicts the address on which etcd
// listens, unless the start script has an etcd command for each case.
func (s *Settings) checkScheme() *rollout.ConfigProblem {
	if !s.IsConfigured("tls.enabled") {
		return nil
	}
	if slices.ContainsFunc(s.Etcd.URLsOfOtherCommands, func(u podspec.ClientURL) bool { return u.Port == s.Port && u.UsesTLS() == s.TLS }) {
		return nil // one of the etcd commands fits
	}
	for _, u := range s.Etcd.ClientURLs() {
		if u.Port == s.Port && !u.Loopback && u.UsesTLS() != s.TLS {
			return Invalid("%s: key tls.enabled: value %t, but %s says %s on port %d: correct or remove it", ConfigKey, s.TLS, u.From, u.Scheme, u.Port)
		}
	}
	return nil
}

// checkQuotaLimits refuses a limit for the warning that is above the limit at which the rollout
// stops. The warning would come too late.
func (s *Settings) checkQuotaLimits() *rollout.ConfigProblem {
	if s.Limits.QuotaNote > s.Limits.QuotaStop {
		return Invalid("%s: gates.databaseBelowQuota.note %v is above gates.databaseBelowQuota.stop %v: lower it", ConfigKey, s.Limits.QuotaNote, s.Limits.QuotaStop)
	}
	return nil
}

// EtcdWithoutConfigMaps returns the etcd process as the pod template alone shows it. Many
// people may edit ConfigMaps, so ConfigMaps must not decide where a password is sent.
func (s *Settings) EtcdWithoutConfigMaps() podspec.Process {
	return s.FirstPod.WithoutConfigMaps().Etcd()
}

// checkClientPort refuses a port that does not belong to etcd, because another program
// could receive the credentials there.
func (s *Settings) checkClientPort() *rollout.ConfigProblem {
	ports := s.Etcd.ClientPorts()
	if s.AuthSecret != "" { // a person who may only edit ConfigMaps must not choose where the password is sent
		ports = s.EtcdWithoutConfigMaps().ClientPorts()
	}
	if slices.Contains(ports, s.Port) {
		return nil
	}
	return Invalid("%s: clientPort is %d (%s), but the pod template shows etcd on ports %v only: set clientPort to one of them, or add containerPort %d, named client, to the etcd container",
		ConfigKey, s.Port, s.OriginOf("clientPort"), ports, s.Port).SolvedBy("clientPort", "PORT")
}

// checkPasswordIsInSecret refuses a password that the pod template contains as plain text.
// etcdroll reads passwords from Secrets only. With TLS, it may need no password, because etcd can
// take the user from the client certificate.
func (s *Settings) checkPasswordIsInSecret() *rollout.ConfigProblem {
	c := s.Etcd.Container
	if s.AuthSecret != "" || s.TLS || !podspec.ImageEnablesAuthentication(c) || s.FirstPod.Environment(c)["ETCD_ROOT_PASSWORD"] == "" {
		return nil
	}
	return Invalid("container %s has the password of etcd as a plain value in ETCD_ROOT_PASSWORD, and etcdroll reads passwords from Secrets only: put the password into the key password of a Secret, and name the Secret as auth.secretName in %s",
		c.Name, ConfigKey).SolvedBy("auth.secretName", "NAME")
}

// checkPasswordIsEncrypted refuses to send a password without TLS, unless the pod template
// proves that etcd serves plain HTTP. Without this check, a person who may only edit the
// ConfigMap could set tls.enabled to false and read the password on the network.
func (s *Settings) checkPasswordIsEncrypted() *rollout.ConfigProblem {
	if s.AuthSecret == "" || s.TLS || s.EtcdWithoutConfigMaps().ServesPlainHTTP(s.Port) {
		return nil
	}
	return Invalid("auth.secretName (%s): TLS is off (%s), and the pod template itself does not show that etcd serves plain HTTP on port %d, so no password is sent: set tls.enabled to true in %s, or start etcd with --listen-client-urls=http://0.0.0.0:%d in the pod template",
		s.OriginOf("auth.secretName"), s.OriginOf("tls.enabled"), s.Port, ConfigKey, s.Port).SolvedBy("tls.enabled", "true")
}
