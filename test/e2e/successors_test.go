package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/test/e2e/access"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

func (s *testbed) createAccount(name string) {
	s.Helper()
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: name}}
	_, err := shared.Client.CoreV1().ServiceAccounts(s.namespace).Create(s.ctx, account, metav1.CreateOptions{})
	s.must(err)
}

func withAccount(name string) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) { t.Spec.ServiceAccountName = name }
}

// withFlags adds flags of etcd, in place of those with the same names.
func withFlags(flags ...string) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) {
		etcd := &t.Spec.Containers[0]
		for _, flag := range flags {
			name, _, _ := strings.Cut(flag, "=")
			etcd.Args = append(slices.DeleteFunc(etcd.Args, func(old string) bool { return strings.HasPrefix(old, name+"=") }), flag)
		}
	}
}

// mountCertificates gives the pods a Secret with a certificate for all members at /tls.
func (s *testbed) mountCertificates(o *etcdset.Options) {
	authority, err := access.NewAuthority("etcd CA")
	s.must(err)
	o.Namespace = s.namespace
	s.writeSecret("etcd-tls", s.newTLSSecretData(authority, *o))
	o.Modify = etcdset.Template(func(t *corev1.PodTemplateSpec) {
		t.Spec.Volumes = []corev1.Volume{{Name: "tls", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "etcd-tls"}}}}
		t.Spec.Containers[0].VolumeMounts = append(t.Spec.Containers[0].VolumeMounts, corev1.VolumeMount{Name: "tls", MountPath: "/tls"})
	})
}

// Harmful templates cost no restart. Then peer TLS is switched on under writes, as docs/operations.md says.
func TestPeerTLSIsSwitchedOnInTheDocumentedWay(t *testing.T) {
	t.Parallel()
	s, o := emptyTestbed(t), quickOptions()
	s.mountCertificates(&o)
	s.create(o)
	s.waitReady()
	s.startWriter(writesPerSecond)
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	peerURL := func(pod string) string { return fmt.Sprintf("https://%s.etcd.%s.svc:2382", pod, s.namespace) }
	certificates := []string{"--peer-cert-file=/tls/tls.crt", "--peer-key-file=/tls/tls.key", "--peer-trusted-ca-file=/tls/ca.crt", "--peer-skip-client-san-verification=true"}
	onlyTLS := withFlags(append(certificates, "--listen-peer-urls=https://$(POD_IP):2382", "--initial-advertise-peer-urls="+peerURL("$(POD_NAME)"))...)
	sound := s.observer.Set().UpdateRevision
	var template *corev1.PodTemplateSpec
	for value, harmful := range map[string]func(*corev1.PodTemplateSpec){
		"/other": withFlags("--data-dir=/var/lib/etcd/other"), "4096": withFlags("--quota-backend-bytes=4096"), "https://": onlyTLS,
	} {
		s.startRollout(func(t *corev1.PodTemplateSpec) {
			if template == nil {
				template = t.DeepCopy()
			}
			*t = *template.DeepCopy()
			harmful(t)
		})
		s.waitBlockedBy(rollout.ReasonGatesFailed, guard.ChangeSafe, value)
	}
	if current := s.observer.Set().CurrentRevision; current != sound {
		t.Fatalf("the current revision is %s, was %s", current, sound)
	}

	s.startRollout(func(t *corev1.PodTemplateSpec) {
		*t = *template
		withFlags(append(certificates, "--listen-peer-urls=http://$(POD_IP):2380,https://$(POD_IP):2382")...)(t)
	})
	s.waitCleanRollout()
	s.must(s.set.UpdatePeerURLs(s.ctx, peerURL))
	s.moveLeaderTo(1)
	s.startRollout(onlyTLS)
	s.waitCleanRollout()
}
