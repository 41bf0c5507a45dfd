package safetext

import (
	"crypto/x509"
	"errors"
	"strings"
	"time"
)

// Verification says why a certificate has failed its verification at this time, in the words of package x509. It leaves
// out the names of certificates, because etcd can use one as a user name.
func Verification(err error, now time.Time) string {
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired && invalid.Cert != nil {
		return whyOutOfDate(invalid.Cert, now)
	}
	text, _, namesACA := strings.Cut(err.Error(), " while trying to verify candidate authority certificate ")
	if namesACA {
		text += ")"
	}
	return OneLine(strings.ReplaceAll(text, "x509: ", ""), 300)
}

// whyOutOfDate also says which certificate of the chain it is about, which the error does not.
func whyOutOfDate(c *x509.Certificate, now time.Time) string {
	from, until := c.NotBefore.UTC().Format(time.RFC3339), c.NotAfter.UTC().Format(time.RFC3339)
	switch isEarly := now.Before(c.NotBefore); {
	case isEarly && c.IsCA:
		return "its CA is not valid before " + from
	case isEarly:
		return "not valid before " + from
	case c.IsCA:
		return "its CA expired at " + until
	}
	return "expired at " + until
}
