package settings

import (
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// OfOlderTemplate returns the settings with which a pod of an older template may be reached, the best first. config.yaml
// describes the present template, so the second try ignores its port, scheme and paths. Both obey the rules on where
// the password may go.
func (s *Settings) OfOlderTemplate(older *appsv1.StatefulSet, maps podspec.ConfigMaps) (valid []Settings) {
	pod := podspec.OfTemplate(older, 0, maps)
	etcd := pod.Etcd()
	for _, trustsConfig := range []bool{true, false} {
		own, _ := readConfig(s.configYAML) // Configure has found it valid
		if !trustsConfig {
			own.Port, own.TLS, own.CAFile, own.CertFile, own.KeyFile = podspec.DefaultClientPort, false, "", "", ""
			for _, key := range []string{"clientPort", "tls.enabled", "tls.caFile", "tls.certFile", "tls.keyFile"} {
				delete(own.origins, key)
			}
		}
		own.FirstPod, own.Etcd = pod, etcd
		problem := own.deriveAll(older)
		withOwnPassword := own
		own.AuthSecret, own.PasswordKey = s.AuthSecret, s.PasswordKey // the password belongs to the cluster, not to a pod
		// A default is no statement of the pod: its ConfigMap may have been pruned.
		isGuess := own.origins["tls.enabled"] == "" && s.TLS || own.origins["clientPort"] == "" && own.Port != s.Port
		if problem == nil && !isGuess && own.validate(older) == nil {
			valid = append(valid, own)
			if name := withOwnPassword.AuthSecret; name != "" && name != s.AuthSecret && withOwnPassword.validate(older) == nil {
				valid = append(valid, withOwnPassword) // in case the Secret of the template cannot be read
			}
		}
	}
	return valid
}
