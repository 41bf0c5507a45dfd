package probe

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/pkg/etcd"
)

const memberDNSName = "etcd-0.etcd.db.svc"

// startHostRecorder returns a server for HTTP/1 and gRPC, and the authority of each request to it.
func startHostRecorder(t *testing.T, config *tls.Config) (address string, hosts <-chan string) {
	t.Helper()
	seen := make(chan string, 10)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		seen <- r.Host
		_, _ = io.WriteString(w, peerMetrics)
	}))
	if config != nil {
		server.TLS, server.EnableHTTP2 = config, true
		server.StartTLS()
	} else {
		server.Config.Protocols = new(http.Protocols)
		server.Config.Protocols.SetHTTP1(true)
		server.Config.Protocols.SetUnencryptedHTTP2(true)
		server.Start()
	}
	t.Cleanup(server.Close)
	return server.Listener.Addr().String(), seen
}

// askHosts makes one gRPC call and one HTTP request, and returns the authorities that arrived.
func askHosts(t *testing.T, e etcd.Endpoint, seen <-chan string) (hosts []string) {
	t.Helper()
	client, failure := newClient(e, etcd.Credentials{}, time.Minute)
	if failure != nil {
		t.Fatal(failure)
	}
	defer client.close()
	_, _ = client.status(t.Context()) // the recorder has no gRPC answer
	readMetrics(t.Context(), e, 0xa1)
	for len(seen) > 0 {
		hosts = append(hosts, <-seen)
	}
	return hosts
}

func TestRequestsNameTheMemberAndGoToItsAddress(t *testing.T) {
	ca := newAuthority(t, "ca")
	plain, seenPlain := startHostRecorder(t, nil)
	secure, seenSecure := startHostRecorder(t, &tls.Config{
		Certificates: []tls.Certificate{ca.issue(t, "member", inOneHour(), "etcd.example")},
	})
	_, port, _ := net.SplitHostPort(plain)
	tunnel := func(ctx context.Context) (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "tcp", plain) }
	expecting := func(name string) *tls.Config { return &tls.Config{RootCAs: ca.pool(), ServerName: name} }
	for name, c := range map[string]struct {
		etcd.Endpoint
		seen <-chan string
		want string
	}{
		"plain":          {etcd.Endpoint{Address: plain, DNSName: memberDNSName}, seenPlain, memberDNSName + ":" + port},
		"a port-forward": {etcd.Endpoint{Address: "[::1]:1", DNSName: memberDNSName, Dial: tunnel}, seenPlain, memberDNSName + ":1"},
		"without a name": {etcd.Endpoint{Address: plain}, seenPlain, plain},
		"TLS":            {etcd.Endpoint{Address: secure, DNSName: memberDNSName, TLS: expecting("etcd.example")}, seenSecure, "etcd.example"},
	} {
		if got := askHosts(t, c.Endpoint, c.seen); len(got) != 2 || got[0] != c.want || got[1] != c.want {
			t.Errorf("%s: authorities %q, want %q twice", name, got, c.want)
		}
	}
	wrong := etcd.Endpoint{Address: secure, DNSName: "etcd.example", TLS: expecting("other.example")}
	if got := askHosts(t, wrong, seenSecure); len(got) > 0 {
		t.Errorf("the DNS name has replaced the name that the certificate must contain: %q", got)
	}
}

// The whitelists of the three members have the name, the address, and neither. They do not apply to gRPC.
func TestRealMembersAnswerWithAHostWhitelist(t *testing.T) {
	versions, paths := etcdBinaries(t)
	var secondAddresses []string // of each subnet that startCluster may choose
	for subnet := range 256 {
		secondAddresses = append(secondAddresses, fmt.Sprintf("127.77.%d.2", subnet))
	}
	whitelists := []string{memberDNSName, strings.Join(secondAddresses, ","), "other.example"}
	for _, version := range versions {
		t.Run(version, func(t *testing.T) {
			c := startCluster(t, threeTimes(paths[version]), func(i int) []string { return []string{"--host-whitelist", whitelists[i]} })
			for i, m := range c.members {
				c.endpoints[i].DNSName = m.name + ".etcd.db.svc"
			}
			c.waitUntilHealthy(t, etcd.Credentials{})
			for i, m := range c.probe(t, etcd.Credentials{}).Members {
				peers := readMetrics(t.Context(), c.endpoints[i], m.ID).activePeers // a probe gives this only a second
				if wantMetrics := i < 2; !m.Reached || (peers != nil) != wantMetrics {
					t.Errorf("member %d: reached %t, active peers %v", i, m.Reached, peers)
				}
			}
		})
	}
}
