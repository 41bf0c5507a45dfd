package adopt

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/client-go/util/cert"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/template/certificates"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
)

// checkMemberCertificate reports a certificate of the members that etcdroll would refuse. Without -f, the connection
// to the members shows this.
func checkMemberCertificate(facts adoptFacts) []check.Finding {
	config := facts.observed.TLSConfig()
	chain, err := cert.ParseCertsPEM(facts.memberCertificate)
	if config == nil || err != nil {
		return nil
	}
	const refused = "etcdroll would refuse the members' certificate: "
	if err := chain[0].VerifyHostname(config.ServerName); err != nil {
		remedy := "add the name " + config.ServerName + " to the certificate"
		names := slices.Clone(chain[0].DNSNames)
		for _, address := range chain[0].IPAddresses {
			names = append(names, address.String())
		}
		if len(names) > 0 {
			forEachPod := strings.NewReplacer("*", "{pod}", facts.observed.Set.PodName(0), "{pod}").Replace(names[0])
			remedy += fmt.Sprintf(". Or write tls: {serverName: %q} into %s", forEachPod, settings.ConfigKey)
		}
		return []check.Finding{{Severity: check.Stop, Code: "MemberCertificateName", What: refused + err.Error(), Remedy: remedy}}
	}
	if err := certificates.VerifyChain(chain, config.RootCAs, time.Now(), x509.ExtKeyUsageServerAuth); err != nil {
		return []check.Finding{{Severity: check.Stop, Code: "MemberCertificateInvalid",
			What:   refused + safetext.Verification(err, time.Now()),
			Remedy: "issue a new certificate. If only its authority is unknown, put the CA into ca.crt of the Secret in tls.secretName. Without that setting, set tls.caFile in " + settings.ConfigKey}}
	}
	return nil
}

// checkClientCertificate reports a certificate of etcdroll that the members would refuse. Without -f, the connection
// to the members shows this.
func checkClientCertificate(facts adoptFacts) []check.Finding {
	o := facts.observed
	isRequired := o.EtcdSetting("client-cert-auth") == "true" || o.EtcdSetting("trusted-ca-file") != "" // each flag alone has this effect
	if !facts.fromManifest || o.TLSConfig() == nil || !isRequired {
		return nil
	}
	client := o.TLSConfig().Certificates[0]
	refused := fmt.Sprintf("etcd would refuse the client certificate of etcdroll (%s), because ", o.Certificates().Certificate)
	const useAnother = "set tls.secretName in " + settings.ConfigKey + " to the name of a Secret with a client certificate"
	usages := client.Leaf.ExtKeyUsage // if there are none, every usage is allowed
	if len(usages) > 0 && !slices.Contains(usages, x509.ExtKeyUsageClientAuth) && !slices.Contains(usages, x509.ExtKeyUsageAny) {
		return []check.Finding{{Severity: check.Stop, Code: "ClientCertificateUsage", What: refused + "it is only for servers", Remedy: `issue the certificate with the usage "client auth" as well. Or ` + useAnother}}
	}
	trusted, err := cert.NewPoolFromBytes(facts.trustedCA)
	if err != nil {
		return nil
	}
	if err = certificates.Verify(client, trusted, o.Now); err == nil {
		return nil
	}
	found := check.Finding{Severity: check.Stop, Code: "ClientCertificateUntrusted", Remedy: useAnother,
		What: refused + "the check against --trusted-ca-file says: " + safetext.Verification(err, o.Now)}
	if invalid, is := errors.AsType[x509.CertificateInvalidError](err); is && invalid.Reason == x509.Expired {
		// The subject is left out, because etcd can use it as a user name.
		found.Remedy = "renew the client certificate"
		if invalid.Cert.IsCA {
			found.Remedy = "renew its CA"
		}
	}
	return []check.Finding{found}
}
