package reach

import (
	"crypto/tls"
	"fmt"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

func TestAMemberThatDoesNotListenOnLocalhostIsNotBlamedOnTLS(t *testing.T) {
	for _, config := range []*tls.Config{nil, {ServerName: "etcd-0"}} {
		f := &forwardingServer{t: t, refusal: "failed to connect to localhost:2379: dial tcp4 127.0.0.1:2379: connect: connection refused"}
		members := NewConnector(viaPortForward, f.start()).Members(guard.DefaultLimits())
		endpoint := etcd.Endpoint{Address: unreachable, PodName: "etcd-0", TLS: config}
		got := members.Probe(t.Context(), []etcd.Endpoint{endpoint}, etcd.Credentials{}).Members[0]
		if text := fmt.Sprint(got); !strings.Contains(text, "--listen-client-urls") || strings.Contains(text, "TLS") {
			t.Errorf("with TLS %t: %s", config != nil, text)
		}
	}
}
