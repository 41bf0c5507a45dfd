package reach

import (
	"crypto/tls"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

const refusedOnLocalhost = "failed to connect to localhost:2379: dial tcp4 127.0.0.1:2379: connect: connection refused"

func TestTLSIsSuspectedOnlyIfThePortForwardHasReachedTheMember(t *testing.T) {
	for _, c := range []struct {
		runtimeSays, want string
		suspectsTLS       bool
	}{
		{refusedOnLocalhost, "--listen-client-urls", false},
		{`network namespace for sandbox "4f1c" is closed`, `sandbox "4f1c" is closed`, false},
		{"read tcp4 127.0.0.1:40312->127.0.0.1:2379: read: connection reset by peer", "closed the connection", true},
		{"write tcp4 127.0.0.1:40312->127.0.0.1:2379: write: broken pipe", "closed the connection", true},
	} {
		for _, config := range []*tls.Config{nil, {ServerName: "etcd-0"}} {
			f := &forwardingServer{t: t, refusal: c.runtimeSays}
			members := NewConnector(viaPortForward, f.start()).Members(snapshot.DefaultLimits())
			endpoint := etcd.Endpoint{Address: unreachable, PodName: "etcd-0", TLS: config}
			got := fmt.Sprint(members.Probe(t.Context(), []etcd.Endpoint{endpoint}, etcd.Credentials{}).Members[0])
			if !strings.Contains(got, c.want) || strings.Contains(got, "TLS") != c.suspectsTLS {
				t.Errorf("%s, with TLS %t: %s", c.runtimeSays, config != nil, got)
			}
		}
	}
}

// client-go logs a second error if it still has data to send when the port-forward ends. That depends on the order of
// its goroutines, so one connection would not be enough.
func TestDataUnderWayDoesNotHideWhyAPortForwardHasFailed(t *testing.T) {
	for range 50 {
		f := &forwardingServer{t: t, refusal: refusedOnLocalhost}
		conn, err := f.start()(t.Context(), "etcd-0", 2379)
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		for err == nil {
			_, err = conn.Write(make([]byte, 64<<10))
		}
		_, err = conn.Read(make([]byte, 1))
		_ = conn.Close()
		if !strings.Contains(fmt.Sprint(err), "--listen-client-urls") {
			t.Fatal(err)
		}
	}
}
