package settings

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

func TestAMistakeCostsADrainOnlyTheKeyThatHasIt(t *testing.T) {
	for name, c := range map[string]struct{ config, want string }{
		"a certificate and its key beside a wrong namespace": {
			config: "namespace: other\ntls: {certFile: /tls/client.crt, keyFile: /tls/client.key}",
			want:   `{"tls.certFile":"/tls/client.crt","tls.keyFile":"/tls/client.key"}`,
		},
		"a good key in the group of a bad one": {
			config: "tls: {caFile: /tls/ca.crt, serverName: '{node}'}",
			want:   `{"tls.caFile":"/tls/ca.crt"}`,
		},
	} {
		if got := ValidKeys(setWithTLS(), c.config, podspec.NoConfigMaps); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
