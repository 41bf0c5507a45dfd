package credentials_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/test/lib/golden"
	"github.com/etcdroll/etcdroll/test/lib/selfsigned"
)

// Each case mounts the certificates in another way. etcd always finds them as ca.crt, tls.crt and
// tls.key in /etc/etcd/tls.
func TestCertificatesAreFoundThroughTheVolumeMounts(t *testing.T) {
	cert, key := selfsigned.New(t, "etcd", fixture.Noon.Add(time.Hour))
	data := map[string][]byte{"ca.crt": cert, "tls.crt": cert, "tls.key": key, "odd-ca": cert, "odd-cert": cert, "odd-key": key}
	secret := func(items ...corev1.KeyToPath) corev1.VolumeSource {
		return corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "etcd-tls", Items: items}}
	}
	projected := func(sources ...corev1.VolumeProjection) corev1.VolumeSource {
		return corev1.VolumeSource{Projected: &corev1.ProjectedVolumeSource{Sources: sources}}
	}
	wholeSecret := corev1.VolumeProjection{Secret: &corev1.SecretProjection{LocalObjectReference: corev1.LocalObjectReference{Name: "etcd-tls"}}}
	caOfConfigMap := corev1.VolumeProjection{ConfigMap: &corev1.ConfigMapProjection{
		LocalObjectReference: corev1.LocalObjectReference{Name: "trust"}, Items: []corev1.KeyToPath{{Key: "bundle", Path: "ca.crt"}}}}
	token := corev1.VolumeProjection{ServiceAccountToken: &corev1.ServiceAccountTokenProjection{Path: "token"}}
	inDirectory := func(name string) corev1.VolumeSource { // the files have other names than the keys
		return secret(corev1.KeyToPath{Key: "odd-ca", Path: name + "/ca.crt"}, corev1.KeyToPath{Key: "odd-cert", Path: name + "/tls.crt"}, corev1.KeyToPath{Key: "odd-key", Path: name + "/tls.key"})
	}
	for name, c := range map[string]struct {
		volume corev1.VolumeSource
		mounts []corev1.VolumeMount
	}{
		"secret":        {secret(), []corev1.VolumeMount{{MountPath: "/etc/etcd/tls"}}},
		"items":         {inDirectory("deep"), []corev1.VolumeMount{{MountPath: "/etc/etcd/tls", SubPath: "deep"}}},
		"items, deeper": {inDirectory("tls"), []corev1.VolumeMount{{MountPath: "/etc/etcd/"}}},
		"subPathExpr":   {inDirectory("deep"), []corev1.VolumeMount{{MountPath: "/etc/etcd/tls", SubPathExpr: "$(DIRECTORY)"}}},
		"projected":     {projected(token, wholeSecret), []corev1.VolumeMount{{MountPath: "/etc/etcd/tls"}}},
		"projected, and another source names the file ca.crt": {projected(wholeSecret, caOfConfigMap), []corev1.VolumeMount{{MountPath: "/etc/etcd/tls"}}},
		"one file by subPath": {secret(), []corev1.VolumeMount{
			{MountPath: "/etc/etcd/tls/ca.crt", SubPath: "ca.crt"}, {MountPath: "/etc/etcd/tls/tls.crt", SubPath: "tls.crt"}, {MountPath: "/etc/etcd/tls/tls.key", SubPath: "tls.key"},
		}},
	} {
		cluster := newTLSCluster(t)
		cluster.Secrets["etcd-tls"].Data = data
		cluster.ConfigMaps["trust"] = &corev1.ConfigMap{Data: map[string]string{"bundle": string(cert)}}
		spec := &cluster.StatefulSet.Spec.Template.Spec
		spec.Volumes = []corev1.Volume{{Name: "tls", VolumeSource: c.volume}}
		etcd := &spec.Containers[0]
		etcd.Env = append(etcd.Env, corev1.EnvVar{Name: "DIRECTORY", Value: "deep"})
		etcd.VolumeMounts = nil
		for _, mount := range c.mounts {
			mount.Name = "tls"
			etcd.VolumeMounts = append(etcd.VolumeMounts, mount)
		}
		got, problem, err := readConfigured(t, cluster, "")
		if problem != nil || err != nil || got.TLS == nil || len(got.TLS.Certificates) != 1 || got.TLS.RootCAs == nil {
			t.Errorf("%s: %v, %v", name, problem, err)
			continue
		}
		if !golden.Matches(t, name, got.Origins[0]) {
			t.Errorf("%s: %s", name, got.Origins[0])
		}
		if got.TLS.InsecureSkipVerify {
			t.Errorf("%s: verification is switched off", name)
		}
		if n := cluster.Count("get secret etcd-tls"); n != 1 {
			t.Errorf("%s: the Secret was read %d times", name, n)
		}
	}
}
