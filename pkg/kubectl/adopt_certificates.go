package kubectl

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"k8s.io/client-go/util/cert"

	"github.com/etcdroll/etcdroll/pkg/observe"
)

// The checks in this file are for adopt -f. In a cluster, connecting to the members shows the same problems.

// checkMemberCertificate reports a certificate of the members that etcdroll would refuse.
func checkMemberCertificate(facts adoptFacts) []finding {
	config := facts.observed.TLSConfig()
	chain, err := cert.ParseCertsPEM(facts.memberCertificate)
	if config == nil || err != nil { // no TLS, or the files lack the certificate
		return nil
	}
	const refused = "etcdroll would refuse the members' certificate: "
	if err := chain[0].VerifyHostname(config.ServerName); err != nil {
		remedy := "add the name " + config.ServerName + " to the certificate"
		if names := chain[0].DNSNames; len(names) > 0 {
			forEachPod := strings.NewReplacer("*", "{pod}", facts.observed.Set.PodName(0), "{pod}").Replace(names[0])
			remedy += fmt.Sprintf(". Or write tls: {serverName: %q} into %s", forEachPod, observe.ConfigKey)
		}
		return []finding{{Severity: stop, What: refused + err.Error(), Remedy: remedy}}
	}
	member := tls.Certificate{Leaf: chain[0]}
	for _, c := range chain {
		member.Certificate = append(member.Certificate, c.Raw)
	}
	if !observe.IsSignedBy(member, config.RootCAs, facts.observed.Now) {
		return []finding{{Severity: stop, What: refused + "it has expired, or another CA has signed it",
			Remedy: "renew the certificate. Or put its CA into ca.crt of the Secret in tls.secretName. Without that setting, set tls.caFile in " + observe.ConfigKey}}
	}
	return nil
}

// checkClientCertificate reports a certificate of etcdroll that the members would refuse.
func checkClientCertificate(facts adoptFacts) []finding {
	o := facts.observed
	isRequired := o.EtcdSetting("client-cert-auth") == "true" || o.EtcdSetting("trusted-ca-file") != "" // each flag alone has this effect
	if !facts.fromManifest || o.TLSConfig() == nil || !isRequired {
		return nil
	}
	client := o.TLSConfig().Certificates[0]
	refused := fmt.Sprintf("etcd would refuse the client certificate of etcdroll (%s), because ", o.Certificates().Certificate)
	const useAnother = "set tls.secretName in " + observe.ConfigKey + " to the name of a Secret with a client certificate"
	usages := client.Leaf.ExtKeyUsage // if there are none, every usage is allowed
	if len(usages) > 0 && !slices.Contains(usages, x509.ExtKeyUsageClientAuth) && !slices.Contains(usages, x509.ExtKeyUsageAny) {
		return []finding{{Severity: stop, What: refused + "it is only for servers", Remedy: `issue the certificate with the usage "client auth" as well. Or ` + useAnother}}
	}
	if trusted, err := cert.NewPoolFromBytes(facts.clientCA); err == nil && !observe.IsSignedBy(client, trusted, o.Now) {
		return []finding{{Severity: stop, What: refused + "the CA in --trusted-ca-file has not signed it", Remedy: useAnother}}
	}
	return nil
}
