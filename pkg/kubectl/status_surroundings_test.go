package kubectl

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/selfsigned"
)

func (c *testCluster) wantInStatus(t *testing.T, name, wanted, unwanted string) {
	t.Helper()
	c.out.Reset()
	c.run(t, "status", "etcd")
	if text := c.out.String(); !strings.Contains(text, wanted) || strings.Contains(text, unwanted) {
		t.Errorf("want %q, and not %q:\n%s", wanted, unwanted, text)
	}
	wantOutput(t, name, c.out.String())
}

func TestStatusLeadsToTheRestartThatLoadsARenewedCA(t *testing.T) {
	set := newStatefulSet(markConverged)
	spec := &set.Spec.Template.Spec
	spec.Volumes = []corev1.Volume{{Name: "tls", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "tls"}}}}
	etcd := &spec.Containers[0]
	etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: "tls", MountPath: "/tls"})
	etcd.Args = append(etcd.Args[:1], "--listen-client-urls=https://0.0.0.0:2379",
		"--cert-file=/tls/tls.crt", "--key-file=/tls/tls.key", "--trusted-ca-file=/tls/ca.crt")
	pod := func(i int) *corev1.Pod { return newPod(i, oldRevision, func(p *corev1.Pod) { p.Spec = *spec }) }
	renewed := selfsigned.WithCA(t, noon.Add(-time.Minute), noon.AddDate(1, 0, 0))
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "tls"}, Data: renewed}
	c := newTestCluster(set, pod(0), pod(1), pod(2), secret)
	c.wantInStatus(t, "status-ca-renewed", "kubectl rollout restart statefulset etcd", "delete pod")

	for i := range c.members {
		c.members[i] = snapshot.Member{
			Problem: snapshot.CertificateRefused, Alert: "expired certificate", Detail: "refused our client certificate: expired certificate",
		}
	}
	c.wantInStatus(t, "status-ca-expired", "kubectl -n db delete pod etcd-2", "tls.secretName")
}

func TestStatusNamesThePolicyThatCutsTheNewPodOff(t *testing.T) {
	pod := func(i int, revision, chart string) *corev1.Pod {
		return newPod(i, revision, func(p *corev1.Pod) {
			p.Labels["chart"] = chart
			p.Spec.Containers[0].Args = append(p.Spec.Containers[0].Args, "--listen-peer-urls=http://0.0.0.0:2380")
		})
	}
	ofNewChart := metav1.LabelSelector{MatchLabels: map[string]string{"chart": "v2"}}
	policy := &networkingv1.NetworkPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "chart-peers"}}
	policy.Spec.PodSelector = ofNewChart
	policy.Spec.Ingress = []networkingv1.NetworkPolicyIngressRule{{From: []networkingv1.NetworkPolicyPeer{{PodSelector: &ofNewChart}}}}
	labelled := func(s *appsv1.StatefulSet) { s.Spec.Template.Labels["chart"] = "v2" }
	c := newTestCluster(newStatefulSet(markHalted, labelled), revision(oldRevision, 1), revision(newRevision, 2, labelled),
		pod(0, oldRevision, "v1"), pod(1, oldRevision, "v1"), pod(2, newRevision, "v2"), policy)
	c.members[0].Leader, c.members[1].Leader = memberID(0), memberID(0)
	c.members[2].Leader, c.members[2].Read = 0, snapshot.No
	c.wantInStatus(t, "status-policy", "cause: etcd-2 has no leader, and NetworkPolicy chart-peers", "rollout undo")
}
