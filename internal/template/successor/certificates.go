package successor

import (
	"crypto/x509"
	"fmt"
	"time"

	"github.com/etcdroll/etcdroll/internal/template/certificates"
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
	return once(&c.parsed, string(f.data), f.certificates)
}

// verifyChain takes only certificates of certificatesIn.
func (c *Cluster) verifyChain(chain, trusted []*x509.Certificate) error {
	key := fmt.Sprint(chain, trusted) // their addresses; a fingerprint would be the same for a CA and its renewal
	return once(&c.verified, key, func() error {
		return certificates.VerifyChain(chain, certificates.PoolOf(trusted), c.Now.Add(time.Second), x509.ExtKeyUsageAny)
	})
}
