package observe

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/observe/credentials"
)

// Certificates describes the certificates that the function uses to connect to the
// members, and the name that it expects in the certificate of the first member.
type Certificates struct {
	ServerName string `json:"serverName"`
	// Object and key, such as "Secret etcd-tls key ca.crt"; empty if not known.
	CA          string `json:"ca,omitempty"`
	Certificate string `json:"certificate,omitempty"`
	Key         string `json:"key,omitempty"`
}

// Certificates says from which Secrets the function reads its certificates, so that a person can check
// this. It returns nil if the members serve plain HTTP.
func (s *Observation) Certificates() *Certificates {
	if !s.Settings.TLS {
		return nil
	}
	c := &Certificates{ServerName: s.Settings.ServerNameOf(s.Object, s.Set.PodName(0))}
	if refs, err := credentials.FindCertificates(s.Settings); err == nil {
		c.CA, c.Certificate, c.Key = refs.CA.String(), refs.Cert.String(), refs.Key.String()
	}
	return c
}

// EtcdContainer returns the container that runs etcd, or nil if the pod template
// does not show which one this is.
func (s *Observation) EtcdContainer() *corev1.Container { return s.Settings.Etcd.Container }

// EtcdSetting returns the value of a flag of etcd, or "" if it is not known. The value may
// also come from an environment variable or from etcd's configuration file.
func (s *Observation) EtcdSetting(flag string) string {
	value, _ := s.Settings.Etcd.Setting(flag)
	return value
}

// KnowsAllEtcdSettings reports whether etcdroll sees every setting of etcd. It does not if the container has its own
// start script, because the script may read files of the image.
func (s *Observation) KnowsAllEtcdSettings() bool {
	return s.Settings.FirstPod.ShowsAllSettings(s.Settings.Etcd)
}

// EtcdFile reads the file that a flag of etcd names, such as cert-file, from its Secret or ConfigMap. It returns nil
// if that is not possible.
func (s *Observation) EtcdFile(ctx context.Context, api API, flag string) []byte {
	return credentials.EtcdFile(ctx, api, s.Object, s.Settings, flag)
}

// ConditionalRisk says which start script removes the member or deletes its data under a condition that etcdroll
// cannot know. This blocks no rollout, so a person must check the condition.
func (s *Observation) ConditionalRisk() string {
	return podspec.ConditionalRisk(s.Object, s.configMaps)
}
