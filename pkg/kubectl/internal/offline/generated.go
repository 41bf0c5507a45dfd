package offline

import (
	"crypto/x509"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/cert"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
)

// oneJob is the longest time between the two renderings of a pipeline.
const oneJob = time.Hour

// hasGeneratedCertificates reports whether the Secret seems to get new certificates at each rendering. Neither side
// then shows what the cluster has, or will have: most charts look up the existing Secret when they are deployed.
func hasGeneratedCertificates(old, next manifest.Objects, namespace, name string) bool {
	before, oldErr := old.Secret(namespace, name)
	after, nextErr := next.Secret(namespace, name)
	if oldErr != nil || nextErr != nil {
		return false
	}
	was, is := certificatesIn(before), certificatesIn(after)
	if len(was) == 0 || len(is) == 0 || slices.EqualFunc(was, is, (*x509.Certificate).Equal) {
		return false
	}
	// A tool such as kustomize drops the marks of Helm.
	return next.IsFromChart(after) || slices.EqualFunc(was, is, areTwins)
}

// areTwins reports whether two certificates were issued for the same names at about the same time.
func areTwins(a, b *x509.Certificate) bool {
	haveSameNames := a.Subject.String() == b.Subject.String() && slices.Equal(a.DNSNames, b.DNSNames)
	return haveSameNames && a.NotBefore.Sub(b.NotBefore).Abs() < oneJob && a.NotAfter.Sub(b.NotAfter).Abs() < oneJob
}

func certificatesIn(secret *corev1.Secret) (all []*x509.Certificate) {
	for _, key := range lookup.SortedKeys(secret.Data) {
		found, _ := cert.ParseCertsPEM(secret.Data[key]) // other keys hold private keys and passwords
		all = append(all, found...)
	}
	return all
}
