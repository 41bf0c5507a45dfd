package observe

import (
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

// setWithTLS is a set whose etcd serves TLS from a Secret.
func setWithTLS() *appsv1.StatefulSet {
	set := etcdSet(3)
	spec := &set.Spec.Template.Spec
	c := &spec.Containers[0]
	c.Args = []string{"--data-dir=/var/lib/etcd/data", "--listen-client-urls=http://127.0.0.1:2379,https://$(POD_IP):3379",
		"--cert-file=/etc/etcd/tls/tls.crt", "--key-file=/etc/etcd/tls/tls.key"}
	c.Env = []corev1.EnvVar{{Name: "ETCD_TRUSTED_CA_FILE", Value: "/etc/etcd/tls/ca.crt"}}
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: "tls", MountPath: "/etc/etcd/tls"})
	spec.Volumes = []corev1.Volume{{Name: "tls", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "etcd-tls"}}}}
	return set
}
