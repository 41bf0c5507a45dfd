package observe

import (
	"context"
	"crypto/x509"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/certificates"
	"github.com/etcdroll/etcdroll/pkg/observe/credentials"
)

// A TLS alert has two or three words, and does not say which certificate of the chain it is about. This file repeats the
// member's verification with the CA that its file has now.

// alertExpired is what Go's TLS sends if a certificate of the chain, also the CA, is out of date.
const alertExpired = "expired certificate"

// explainAlerts adds the cause to the answer of each member that has refused the client certificate.
func (s *Observation) explainAlerts(ctx context.Context, api credentials.API, routes []route) {
	files := credentials.NewCertificateFiles(ctx, api)
	for i := range s.Members {
		m := &s.Members[i]
		if m.Alert == "" || s.connection.Endpoints[i].Absent || routes[i].credentials.TLS == nil {
			continue
		}
		cas, _ := files.Of(s.Object, s.PodObjects[i], s.presentMaps)("trusted-ca-file")
		var why string
		why, m.OutdatedCA = whyRefused(m.Alert, routes[i].credentials, cas, s.Pod(i).Started, s.Now)
		m.Detail += "; " + why
	}
}

// whyRefused takes the CAs of the member's --trusted-ca-file, or none if that cannot be read.
func whyRefused(alert string, c credentials.Credentials, cas []*x509.Certificate, started, now time.Time) (why string, isOutdated bool) {
	const useAnother = "set tls.secretName to the Secret with a certificate that etcd accepts from clients"
	trusted := c.TLS.RootCAs
	if len(cas) > 0 {
		trusted = certificates.PoolOf(cas)
	}
	err := certificates.VerifyClient(c.TLS.Certificates[0], trusted, now)
	isNewer := !certificates.IssuedSince(cas, started, now).IsZero()
	switch {
	case err == nil && (alert == alertExpired || isNewer):
		return "the certificate and its CA are valid, but etcd loads its CA only at its start, so the member must restart", true
	case len(cas) == 0:
		return useAnother, false
	case err == nil:
		return "the cause is not known, because its --trusted-ca-file accepts that certificate: " +
			`look for "rejected connection" in its log`, false
	case certificates.IsOutOfDate(err):
		return safetext.Verification(err, now) + ": renew it (" + runbook.Address + "etcd-has-an-outdated-ca)", false
	}
	return "with its --trusted-ca-file: " + safetext.Verification(err, now) + "; " + useAnother, false
}
