package successor

import (
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"time"
)

// Nine members make hundreds of handshakes with a few certificates. So each is parsed and verified only once.

// once returns the result for the key, and computes it only the first time.
func once[K comparable, V any](results *map[K]V, key K, compute func() V) V {
	if *results == nil {
		*results = map[K]V{}
	}
	if _, has := (*results)[key]; !has {
		(*results)[key] = compute()
	}
	return (*results)[key]
}

// certificatesIn returns a list that the caller must not change.
func (c *Cluster) certificatesIn(f file) []*x509.Certificate {
	return once(&c.parsed, sha256.Sum256(f.data), f.certificates)
}

// verifyChain takes only certificates of certificatesIn.
func (c *Cluster) verifyChain(chain, trusted []*x509.Certificate) error {
	key := fmt.Sprint(chain, trusted) // their addresses; a fingerprint would be the same for a CA and its renewal
	return once(&c.verified, key, func() error {
		_, err := chain[0].Verify(x509.VerifyOptions{
			Roots: pool(trusted), Intermediates: pool(chain[1:]), CurrentTime: c.Now.Add(time.Second), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
		})
		return err
	})
}

func pool(certificates []*x509.Certificate) *x509.CertPool {
	p := x509.NewCertPool()
	for _, c := range certificates {
		p.AddCert(c)
	}
	return p
}
