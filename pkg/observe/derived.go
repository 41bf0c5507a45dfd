package observe

import (
	"context"
	"path"

	corev1 "k8s.io/api/core/v1"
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
	c := &Certificates{ServerName: s.Settings.serverName(s.Object, s.Set.PodName(0))}
	if refs, err := findCertificates(s.Settings); err == nil {
		c.CA, c.Certificate, c.Key = refs.ca.String(), refs.cert.String(), refs.key.String()
	}
	return c
}

// EtcdContainer returns the container that runs etcd, or nil if the pod template
// does not show which one this is.
func (s *Observation) EtcdContainer() *corev1.Container { return s.Settings.etcd.container }

// EtcdSetting returns the value of a flag of etcd, or "" if it is not known. The value may
// also come from an environment variable or from etcd's configuration file.
func (s *Observation) EtcdSetting(flag string) string {
	value, _ := s.Settings.etcd.setting(flag)
	return value
}

// KnowsAllEtcdSettings reports whether etcdroll sees every setting of etcd. It does not if the container has its own
// start script, because the script may read files of the image.
func (s *Observation) KnowsAllEtcdSettings() bool {
	etcd, c := s.Settings.etcd, s.EtcdContainer()
	if c == nil {
		return false
	}
	line := commandLine(c)
	if len(line) == 0 && bitnamiImage.MatchString(c.Image) { // this image reads only variables and one file
		_, _, mayHaveFile := mountOf(c, "/opt/bitnami/etcd/conf/etcd.yaml")
		return !mayHaveFile && s.EtcdSetting("config-file") == "" && s.Settings.firstPod.whyVariablesUnknown(c) == ""
	}
	startsDirectly := len(line) == 0 || path.Base(line[0]) == "etcd" // without a command line, the official image starts etcd
	return startsDirectly && etcd.whySettingsIncomplete == ""
}

// EtcdFile reads the file that a flag of etcd names, such as cert-file, from its Secret or ConfigMap. It returns nil
// if that is not possible.
func (s *Observation) EtcdFile(ctx context.Context, api API, flag string) []byte {
	ref, err := s.Settings.certificateRef(flag, s.EtcdSetting(flag))
	if err != nil {
		return nil
	}
	data, _ := objectReader{ctx: ctx, api: api, set: s.Object}.fetch(ref)
	return data[ref.key]
}

// ConditionalRisk says which start script removes the member or deletes its data under a condition that etcdroll
// cannot know. This blocks no rollout, so a person must check the condition.
func (s *Observation) ConditionalRisk() string { return conditionalRisk(s.Object, s.configMaps) }
