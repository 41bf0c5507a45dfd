package selfsigned

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"testing"
	"time"
)

// WithCA returns the data of a Secret: a CA that is valid between these times, and a certificate of it that is valid
// for a year longer on each side.
func WithCA(t testing.TB, from, until time.Time) map[string][]byte {
	t.Helper()
	encode := func(kind string) func([]byte, error) []byte {
		return func(der []byte, err error) []byte {
			if err != nil {
				t.Fatal(err)
			}
			return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
		}
	}
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	ca := &x509.Certificate{Subject: pkix.Name{CommonName: "ca"}, NotBefore: from, NotAfter: until, IsCA: true, BasicConstraintsValid: true}
	leaf := &x509.Certificate{Subject: pkix.Name{CommonName: "etcd"}, NotBefore: from.AddDate(-1, 0, 0), NotAfter: until.AddDate(1, 0, 0)}
	return map[string][]byte{
		"ca.crt":  encode("CERTIFICATE")(x509.CreateCertificate(rand.Reader, ca, ca, public, private)),
		"tls.crt": encode("CERTIFICATE")(x509.CreateCertificate(rand.Reader, leaf, ca, public, private)),
		"tls.key": encode("PRIVATE KEY")(x509.MarshalPKCS8PrivateKey(private)),
	}
}
