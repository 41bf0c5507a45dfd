// Package certificates checks certificates against CAs, as etcd and its peers do.
package certificates

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"time"
)

// Verify checks that one of the CAs signed the certificate, directly or through intermediate certificates, and that all
// of them are valid. safetext.Verification puts the error into words.
func Verify(pair tls.Certificate, cas *x509.CertPool, now time.Time) error {
	return VerifyChain(chainOf(pair), cas, now, x509.ExtKeyUsageAny)
}

// VerifyClient also checks the usage, as a server does.
func VerifyClient(pair tls.Certificate, cas *x509.CertPool, now time.Time) error {
	return VerifyChain(chainOf(pair), cas, now, x509.ExtKeyUsageClientAuth)
}

// VerifyChain takes the certificates of a file, the leaf first.
func VerifyChain(chain []*x509.Certificate, cas *x509.CertPool, now time.Time, usage x509.ExtKeyUsage) error {
	if len(chain) == 0 {
		return errors.New("no certificate")
	}
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots: cas, Intermediates: PoolOf(chain[1:]), CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage},
	})
	return err
}

func chainOf(pair tls.Certificate) []*x509.Certificate {
	chain := []*x509.Certificate{pair.Leaf}
	for _, der := range pair.Certificate[1:] {
		if c, err := x509.ParseCertificate(der); err == nil {
			chain = append(chain, c)
		}
	}
	return chain
}

// PoolOf trusts these certificates, and no others.
func PoolOf(certificates []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range certificates {
		pool.AddCert(c)
	}
	return pool
}

// IsOutOfDate says that a verification has failed because a certificate has expired, or is not valid yet.
func IsOutOfDate(err error) bool {
	invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
	return ok && invalid.Reason == x509.Expired
}

// IssuedSince returns when the newest CA was issued, if that was after the start of a process; otherwise the zero time.
// Issuers often date a certificate back, so the zero time does not prove that the process has loaded them all.
func IssuedSince(cas []*x509.Certificate, start, now time.Time) (issued time.Time) {
	if start.IsZero() {
		return issued
	}
	for _, ca := range cas {
		isNew := ca.NotBefore.After(start) && !ca.NotBefore.After(now)
		if isNew && ca.NotBefore.After(issued) {
			issued = ca.NotBefore
		}
	}
	return issued
}
