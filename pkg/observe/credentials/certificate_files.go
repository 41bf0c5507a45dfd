package credentials

import (
	"context"
	"crypto/x509"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/cert"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// CertificateFiles reads the certificates that the flags of etcd name. It asks only once for each object.
type CertificateFiles struct{ objects objectReader }

// NewCertificateFiles is for one look at one StatefulSet.
func NewCertificateFiles(ctx context.Context, api API) CertificateFiles {
	return CertificateFiles{objectReader{ctx: ctx, api: api, cache: map[string]map[string][]byte{}}}
}

// Of returns the reader for the flags of one pod. A file that cannot be read has no certificates.
func (f CertificateFiles) Of(set *appsv1.StatefulSet, pod *corev1.Pod, maps podspec.ConfigMaps) func(flag string) ([]*x509.Certificate, podspec.KeyRef) {
	f.objects.set = podspec.AsTemplate(set, pod)
	start := podspec.OfPod(pod, maps)
	etcd := start.Etcd()
	return func(flag string) ([]*x509.Certificate, podspec.KeyRef) {
		file, _ := etcd.Setting(flag)
		if file == "" {
			return nil, podspec.KeyRef{}
		}
		source, err := start.SecretOrConfigMapOf(etcd.Container, file)
		if err != nil {
			return nil, podspec.KeyRef{}
		}
		data, _ := f.objects.getAll(source)
		// A refusal is remembered too, so that an audit log shows it once.
		f.objects.cache[source.Object()] = data
		certificates, _ := cert.ParseCertsPEM(data[source.Key])
		return certificates, source
	}
}
